#pragma once
// Audit events on their way to the disk. Each category has an allowance, so a flood costs little
// time and memory. Beyond it, the events of those who flood are only counted. Any thread may call
// it.

#include <array>
#include <deque>
#include <mutex>

#include "broker/model/trace/audit_event.h"
#include "persistence/history/audit_shares.h"

namespace coney::management {

class AuditInbox final : public AuditReceiver {
 public:
  struct Timed {
    std::int64_t time = 0;  // Milliseconds since 1970.
    AuditEvent event;
  };

  void record(AuditEvent event) override;
  // Is called once a second. Records how many events were left out, and adds to the allowances.
  void tick();
  bool is_empty();
  std::vector<Timed> take(std::size_t most);

 private:
  struct Counts {
    std::uint64_t spent = 0, waiting = 0, omitted = 0;
    std::map<AuditShare, std::uint64_t> spent_by;
  };
  void push(AuditEvent event);

  std::mutex mutex_;
  std::deque<Timed> events_;
  std::array<Counts, kAuditCategories> counts_{};
};

}  // namespace coney::management
