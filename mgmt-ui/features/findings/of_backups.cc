#include "mgmt-ui/features/findings/of_backups.h"

#include <fmt/format.h>

#include <set>

namespace coney::management::findings {
namespace {

// A later backup of the same scope makes up for a failure. Nobody may repeat a command, so its
// failure counts for two days, which outlasts the interval of a daily job.
Row open_backup_failure(Row status, double now) {
  constexpr double kTwoDays = 172'800'000;
  const Row scheduled = status["last_scheduled"];
  if (status["schedule"].exists() && scheduled.exists() &&
      scheduled["result"].text() != "completed")
    return scheduled;
  std::set<std::string> covered;
  for (const Row& run : status["runs"].items()) {
    const bool is_of_cluster = run["scope"].text() == "cluster";
    if (run["finished"].number() < now - kTwoDays) break;
    if (run["result"].text() == "completed") {
      if (is_of_cluster) break;
      covered.insert(run["node"].text());
    } else if (!run["scheduled"].is(true) &&
               (is_of_cluster || !covered.contains(run["node"].text()))) {
      return run;
    }
  }
  return {};
}

Finding about_backups(std::string_view kind, int weight, std::string title, std::string reason,
                      std::string fix) {
  return {.kind = kind,
          .weight = weight,
          .title = std::move(title),
          .reason = std::move(reason),
          .fix = std::move(fix),
          .page = {"backups"}};
}

Finding failed_backup(Row run) {
  const bool is_written = run["result"].text() == "incomplete";
  Finding finding = about_backups(
      "backup_failed", 520,
      is_written ? "The last backup is incomplete" : "The last backup has failed",
      fmt::format("The backup of {} to {} {}.",
                  run["scope"].text() == "cluster" ? "the cluster" : run["node"].text(),
                  run["directory"].text(),
                  is_written ? "may lack messages" : "was not written: " + run["error"].text()),
      run["scheduled"].is(true) ? "Remove the cause. The backup ran on " + run["node"].text() +
                                      ". Choose Back up now, or wait for the next attempt."
                                : "Remove the cause, and take the backup again.");
  for (const Row& gap : run["gaps"].items()) finding.details.push_back(gap.text());
  return finding;
}

void check_backup_age(Row schedule, Row last, double now, Findings& found) {
  const double age = now - last["started"].number(schedule["since"].number());
  const double limit = 1000 * schedule["max_age"].number();
  if (age <= limit) return;
  found.push_back(about_backups(
      "backup_old", 600,
      last.exists() ? "The last complete backup is " + duration(age) + " old"
                    : "The cluster has no complete backup",
      "The schedule expects a complete backup that is at most " + duration(limit) + " old.",
      "See why the latest backups have failed or not finished, and choose Back up now."));
}

}  // namespace

void check_backups(Row status, double now, Findings& found) {
  if (status["schedule_error"].exists()) {
    found.push_back(about_backups("backup_failed", 600, "The backup schedule is invalid",
                                  "No backups are taken: " + status["schedule_error"].text() + ".",
                                  "Set the schedule again."));
  } else if (const Row run = open_backup_failure(status, now); run.exists()) {
    found.push_back(failed_backup(run));
  }
  if (status["schedule"].exists())
    check_backup_age(status["schedule"], status["last_complete"], now, found);
}

}  // namespace coney::management::findings
