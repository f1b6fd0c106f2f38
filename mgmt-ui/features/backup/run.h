#pragma once
// How one backup went. The audit log keeps the runs, so all nodes know them without a majority.
// Pure.

#include <boost/json/object.hpp>
#include <string>
#include <vector>

#include "broker/model/trace/audit_event.h"
#include "mgmt-ui/base/body/row.h"

namespace coney::management::backup {

struct Run {
  std::string directory{};
  std::string node{};  // It has written the backup, or coneyctl has asked it.
  bool is_of_cluster = true, is_scheduled = false;
  bool is_deleted = false;                 // By retention.
  std::int64_t started = 0, finished = 0;  // Milliseconds since 1970.
  std::int64_t schedule_since = 0;  // Identifies its schedule, so that no clocks are compared.
  std::uint64_t files = 0, bytes = 0, queues = 0, messages = 0;
  std::string error{};              // Why there is no backup.
  std::vector<std::string> gaps{};  // What the backup may lack, and why.

  bool is_complete() const { return error.empty() && gaps.empty(); }
  // "completed", "incomplete" or "failed"
  std::string_view result() const {
    return is_complete() ? "completed" : error.empty() ? "incomplete" : "failed";
  }
};

// The row names only the first few gaps.
boost::json::object run_row(const Run& run);
Run run_of(findings::Row row);
// Its details are the run's row.
AuditEvent run_event(const Run& run, ActorPtr actor);

}  // namespace coney::management::backup
