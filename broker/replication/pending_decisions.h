#pragma once
// The decisions of a leader that are in no Raft entry yet. Most are due at the end of the turn.
// Acks may wait briefly to share an entry with the next publish, because an entry costs a round
// trip and a sync on every replica. Pure.

#include <cstdint>
#include <vector>

#include "broker/replication/raft_group.h"
#include "persistence/groups/queue_operations.h"

namespace coney {

class PendingDecisions {
 public:
  // These bound the acks that a crash can lose because they were deferred.
  static constexpr Milliseconds kLongestWait = 20;
  static constexpr std::uint64_t kMostWaiting = 64;

  bool empty() const { return operations_.empty(); }
  void add(const QueueOperation& operation) {
    if (const auto* publish = std::get_if<PublishOperation>(&operation)) {
      if (bytes_ >= kFullEntry) full_.push_back(close_entry());
      bytes_ += publish->data.size();
    }
    operations_.add(operation);
    const auto* settle = defers_ ? std::get_if<SettleOperation>(&operation) : nullptr;
    if (settle) waiting_ += settle->count;
    if (!settle || waiting_ > kMostWaiting) is_urgent_ = true;
  }
  // While this is set, the settle operations that are added may wait.
  void set_deferring(bool defers) { defers_ = defers; }
  // Makes the decisions that were added so far due.
  void hurry() { is_urgent_ = !empty(); }

  // Starts or continues the wait, and returns false if the decisions are due instead. The waits of
  // all queues end at the same times, so that they share a sync.
  bool wait(Milliseconds now) {
    if (empty() || is_urgent_) return false;
    if (due_at_ == UINT64_MAX) due_at_ = (now / kLongestWait + 1) * kLongestWait;
    is_urgent_ = now >= due_at_;
    return !is_urgent_;
  }
  // The end of the wait, or UINT64_MAX if nothing waits.
  Milliseconds due_at() const { return is_urgent_ ? UINT64_MAX : due_at_; }

  // Returns the next entry. Only a very large transaction needs several.
  Payload take() {
    if (!full_.empty()) {
      Payload entry = std::move(full_.front());
      full_.erase(full_.begin());
      return entry;
    }
    is_urgent_ = false;
    waiting_ = 0;
    due_at_ = UINT64_MAX;
    return close_entry();
  }

 private:
  static constexpr std::size_t kFullEntry = std::size_t{256} << 20;

  Payload close_entry() {
    bytes_ = 0;
    return operations_.take();
  }

  std::vector<Payload> full_;
  OperationWriter operations_;
  std::size_t bytes_ = 0;  // Of the messages in operations_.
  bool defers_ = false, is_urgent_ = false;
  std::uint64_t waiting_ = 0;  // messages
  Milliseconds due_at_ = UINT64_MAX;
};

}  // namespace coney
