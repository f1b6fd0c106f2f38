#include "mgmt-ui/features/findings/of_backups.h"

#include <fmt/format.h>

#include <set>

namespace coney::management::findings {
namespace {

// A later backup of the same scope makes up for a failure. Nobody may repeat a command, so its
// failure counts for two days, which outlasts the interval of a daily job.
const backup::Run* open_backup_failure(const backup::StatusView& status, double now) {
  constexpr double kTwoDays = 172'800'000;
  const auto& scheduled = status.last_scheduled;
  if (status.schedule && scheduled && !scheduled->is_complete()) return &*scheduled;
  std::set<std::string> covered;
  for (const backup::Run& run : status.runs) {
    if (static_cast<double>(run.finished) < now - kTwoDays) break;
    if (run.is_complete()) {
      if (run.is_of_cluster) break;
      covered.insert(run.node);
    } else if (!run.is_scheduled && (run.is_of_cluster || !covered.contains(run.node))) {
      return &run;
    }
  }
  return nullptr;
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

Finding failed_backup(const backup::Run& run) {
  const bool is_written = run.error.empty();
  Finding finding =
      about_backups("backup_failed", 520,
                    is_written ? "The last backup is incomplete" : "The last backup has failed",
                    fmt::format("The backup of {} to {} {}.",
                                run.is_of_cluster ? "the cluster" : run.node, run.directory,
                                is_written ? "may lack messages" : "was not written: " + run.error),
                    run.is_scheduled ? "Remove the cause. The backup ran on " + run.node +
                                           ". Choose Back up now, or wait for the next attempt."
                                     : "Remove the cause, and take the backup again.");
  finding.details = run.gaps;
  return finding;
}

void check_backup_age(const backup::Schedule& schedule, const std::optional<backup::Run>& last,
                      double now, Findings& found) {
  const double age = now - static_cast<double>(last ? last->started : schedule.since);
  const double limit = 1000 * static_cast<double>(schedule.max_age);
  if (age <= limit) return;
  found.push_back(about_backups(
      "backup_old", 600,
      last ? "The last complete backup is " + duration(age) + " old"
           : "The cluster has no complete backup",
      "The schedule expects a complete backup that is at most " + duration(limit) + " old.",
      "See why the latest backups have failed or not finished, and choose Back up now."));
}

}  // namespace

void check_backups(const backup::StatusView& status, double now, Findings& found) {
  if (status.schedule_error) {
    found.push_back(about_backups("backup_failed", 600, "The backup schedule is invalid",
                                  "No backups are taken: " + *status.schedule_error + ".",
                                  "Set the schedule again."));
  } else if (const backup::Run* run = open_backup_failure(status, now)) {
    found.push_back(failed_backup(*run));
  }
  if (status.schedule) check_backup_age(*status.schedule, status.last_complete, now, found);
}

}  // namespace coney::management::findings
