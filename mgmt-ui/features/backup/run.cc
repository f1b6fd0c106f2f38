#include "mgmt-ui/features/backup/run.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "broker/topology/definitions/argument_json.h"

namespace coney::management::backup {
namespace {

// They fit into an entry of the audit log. Shortening them again changes nothing.
std::vector<std::string> first_gaps(const Run& run) {
  constexpr std::size_t kMostGaps = 6, kLongestGap = 400;
  std::vector<std::string> gaps(std::min(run.gaps.size(), kMostGaps));
  for (std::size_t at = 0; at != gaps.size(); ++at)
    gaps[at] = json_text(run.gaps[at].substr(0, kLongestGap));
  if (run.gaps.size() > kMostGaps)
    gaps.back() = fmt::format("and {} more", run.gaps.size() - kMostGaps + 1);
  return gaps;
}

}  // namespace

boost::json::object run_row(const Run& run) {
  const std::vector<std::string> gaps = first_gaps(run);
  return {{"result", run.result()},
          {"directory", json_text(run.directory)},
          {"node", run.node},
          {"scope", run.is_of_cluster ? "cluster" : "node"},
          {"scheduled", run.is_scheduled},
          {"deleted", run.is_deleted},
          {"started", run.started},
          {"finished", run.finished},
          {"schedule_since", run.schedule_since},
          {"files", run.files},
          {"bytes", run.bytes},
          {"queues", run.queues},
          {"messages", run.messages},
          {"error", json_text(run.error)},
          {"gaps", boost::json::array(gaps.begin(), gaps.end())}};
}

Run run_of(findings::Row row) {
  const auto count = [row](std::string_view key) {
    return static_cast<std::uint64_t>(std::clamp(row[key].number(), 0.0, 1e18));
  };
  Run run{.directory = row["directory"].text(),
          .node = row["node"].text(),
          .is_of_cluster = row["scope"].text() == "cluster",
          .is_scheduled = row["scheduled"].is(true),
          .started = static_cast<std::int64_t>(count("started")),
          .finished = static_cast<std::int64_t>(count("finished")),
          .schedule_since = static_cast<std::int64_t>(count("schedule_since")),
          .files = count("files"),
          .bytes = count("bytes"),
          .queues = count("queues"),
          .messages = count("messages"),
          .error = row["error"].text()};
  for (const findings::Row& gap : row["gaps"].items()) run.gaps.push_back(gap.text());
  // The audit log replaces a list that is too long.
  if (run.gaps.empty() && row["result"].text() == "incomplete")
    run.gaps = {"see the backup's manifest"};
  return run;
}

AuditEvent run_event(const Run& run, ActorPtr actor) {
  boost::json::object row = run_row(run);
  if (!run.is_of_cluster || !run.error.empty()) row.erase("messages");  // Nobody has counted them.
  return {
      .actor = std::move(actor),
      .kind = "backup",
      .action = run.result(),
      .name = run.directory,
      .related = run.is_of_cluster ? "cluster" : run.node,
      .reason = run.error.empty() ? fmt::to_string(fmt::join(first_gaps(run), "; ")) : run.error,
      .add_details = [row](boost::json::object& details) { details = row; }};
}

}  // namespace coney::management::backup
