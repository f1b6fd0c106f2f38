#pragma once
// The reasons for which a queue's core delivers nothing for now: a HoldCall, and records that are
// not stored yet. Releasing a hold may deliver messages at once. Times are milliseconds of
// QueueHost::uptime(). Used on the queue's shard.

#include <cassert>
#include <cstdint>

#include "broker/queue/core/queue_core.h"
#include "broker/queue/interfaces/queue_call.h"
#include "broker/queue/interfaces/queue_host.h"

namespace coney {

class DeliveryHolds {
 public:
  // ---- the hold of a HoldCall ----
  bool has_call() const { return has_call_; }
  // Returns the number of the hold. REQUIRES: !has_call()
  std::uint64_t begin_call(QueueCore& core, QueueHost& host) {
    assert(!has_call_);
    has_call_ = true;
    apply_to(core);
    call_ends_at_ = host.uptime() + HoldCall::kLongest;
    return ++last_call_;
  }
  bool is_current(std::uint64_t number) const { return has_call_ && number == last_call_; }
  // REQUIRES: has_call()
  std::uint64_t call_ends_at() const {
    assert(has_call_);
    return call_ends_at_;
  }
  // REQUIRES: has_call()
  void end_call(QueueCore& core) {
    assert(has_call_);
    has_call_ = false;
    apply_to(core);
  }

  // ---- see MessageQueue::hold_until_stored() ----
  void begin_unstored(QueueCore& core) {
    ++unstored_;
    apply_to(core);
  }
  void end_unstored(QueueCore& core) {
    --unstored_;
    apply_to(core);
  }
  void forget_unstored(QueueCore& core) {
    unstored_ = 0;
    apply_to(core);
  }

 private:
  void apply_to(QueueCore& core) const { core.hold(has_call_ || unstored_ != 0); }

  std::uint64_t call_ends_at_ = 0;
  std::uint64_t last_call_ = 0;
  std::uint32_t unstored_ = 0;
  bool has_call_ = false;
};

}  // namespace coney
