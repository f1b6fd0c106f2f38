#include "mgmt-ui/features/backup/status.h"

#include "mgmt-ui/base/body/field_list.h"

namespace coney::management::backup {

boost::json::object status_row(const StatusView& status) {
  using boost::json::value;
  const auto run = [](const std::optional<Run>& one) {
    return one ? value(run_row(*one)) : value();
  };
  boost::json::array runs;
  for (const Run& one : status.runs) runs.emplace_back(run_row(one));
  return {{"schedule", status.schedule ? value(schedule_row(*status.schedule)) : value()},
          {"schedule_error", status.schedule_error ? value(*status.schedule_error) : value()},
          {"next", status.next ? value(*status.next) : value()},
          {"may_run", status.may_run},
          {"running", run(status.running)},
          {"last_scheduled", run(status.last_scheduled)},
          {"last_complete", run(status.last_complete)},
          {"runs", std::move(runs)}};
}

StatusView read_status(const boost::json::value& answer) {
  const findings::Row row(answer);
  const JsonFieldReader field{row};
  const auto run = [](findings::Row one) {
    return one.exists() ? std::optional(run_of(one)) : std::nullopt;
  };
  StatusView status;
  Faults ignored;  // Only a valid schedule is written.
  if (row["schedule"].exists()) status.schedule = read_schedule(answer.at("schedule"), ignored);
  field("schedule_error", status.schedule_error);
  field("next", status.next);
  field("may_run", status.may_run);
  status.running = run(row["running"]);
  status.last_scheduled = run(row["last_scheduled"]);
  status.last_complete = run(row["last_complete"]);
  for (const findings::Row& one : row["runs"].items()) status.runs.push_back(run_of(one));
  return status;
}

}  // namespace coney::management::backup
