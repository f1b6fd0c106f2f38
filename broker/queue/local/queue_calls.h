#pragma once
// Answers the calls to a classic or quorum queue, and keeps those that have to wait. Used on the
// queue's shard.

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/interfaces/queue_call.h"

namespace coney {

class MessageQueue;

class QueueCalls {
 public:
  // Milliseconds for which a call waits for messages to become dead letters.
  static constexpr std::uint64_t kPatience = 10'000;

  // The queue outlives this object.
  explicit QueueCalls(MessageQueue& queue) : queue_(queue) {}

  // See Queue::call(). `proxy` is the node that has forwarded the call, or 0.
  std::optional<QueueAnswer> take(NodeNumber proxy, const QueueCall& call, QueueCaller&& caller);
  // Unlike take(), this leaves MessageQueue::changed() to the caller.
  QueueAnswer answer(const SubscribeCall& call);
  // Returns true if `caller` will get `answer` once the queue's decisions so far are stored.
  // Otherwise there is nothing to wait for, and both arguments are unchanged.
  // With `tells_failure`, a failed write makes the answer kNotStored.
  bool defers_removal(QueueCaller& caller, QueueAnswer& answer, bool tells_failure = false);

  bool has_waiting() const { return !waiting_.empty(); }
  // Answers the calls that need not wait any longer.
  void serve();
  // These two methods forget waiting calls without answering them.
  void drop_from(NodeNumber proxy);
  void drop_all() { waiting_.clear(); }
  // Tells the waiting callers that the queue is gone.
  void retire();

 private:
  // A call about messages waits for the messages that were published before it.
  using MessageCall = std::variant<CountCall, GetCall, PurgeCall, DeleteCall>;
  struct WaitingCall {
    MessageCall call;
    QueueCaller caller;
    std::uint64_t behind = 0;  // The group has to commit so many publishes first.
    NodeNumber proxy{};        // The node that has forwarded the call, in a replicated queue.
    // The uptime at which a basic.get stops waiting for expired messages to leave.
    std::uint64_t patient_until = UINT64_MAX;
  };

  bool is_closing() const;
  QueueAnswer counts() const;
  QueueAnswer answer(const CountCall&);
  QueueAnswer answer(const GetCall& call);
  QueueAnswer answer(const CancelCall& call);
  QueueAnswer answer(const PurgeCall&);
  QueueAnswer answer(const DeleteCall& call);
  QueueAnswer answer(const PauseCall& call);
  QueueAnswer answer(const RemoveCall& call);
  QueueAnswer answer(const HoldCall&);
  QueueAnswer answer(const LetGoCall& call);
  QueueAnswer answer(const StatusCall&);
  QueueAnswer answer(const TransferCall& call);
  QueueAnswer answer(const FlushCall&) { return counts(); }
  QueueAnswer answer(const StreamCall&) { return {.status = QueueStatus::kGone}; }
  void log_earlier_removals(const RemoveCall& call);
  static std::optional<MessageCall> message_call(const QueueCall& call);
  bool must_wait(const WaitingCall& call);
  bool is_removal(const MessageCall& call, const QueueAnswer& answer) const;

  MessageQueue& queue_;
  std::vector<WaitingCall> waiting_;  // The oldest call is first.
};

}  // namespace coney
