#pragma once
// The deliveries of one session that the client has not settled, by delivery-id. It turns the
// client's outcomes into settlements for the queues. Lives in its session, and is used only on the
// connection's shard.

#include <cstdint>
#include <optional>
#include <set>

#include "broker/client/subscriptions.h"
#include "broker/protocols/amqp10/amqp10_error.h"
#include "broker/protocols/amqp10/session_wire.h"
#include "broker/queue/core/sparse_window.h"

namespace coney {

class SessionDeliveries {
 public:
  // Both outlive it.
  SessionDeliveries(SessionWire& wire, Subscriptions& subscriptions)
      : wire_(wire), subscriptions_(subscriptions) {}

  std::size_t size() const { return unsettled_.size(); }
  // The wire has just begun this delivery.
  void await_outcome(DeliveryTag tag, std::uint32_t handle);
  // Returns the error that ends the session, if there is one.
  std::optional<Amqp10Error> take(const amqp10::Disposition& disposition);
  // The link has ended.
  void settle_all_of(std::uint32_t handle, Settlement settlement);

  // These two, and the outcome `accepted`, take effect with tell_queues(). A queue may be on the
  // stack.
  void acknowledge(DeliveryTag tag) { subscriptions_.settlements().acknowledge_later(tag); }
  void return_unseen(DeliveryTag tag) { collect(tag, unseen_); }
  // Queues may deliver at once.
  void tell_queues();

  // The consumer timeout has taken the delivery back. The client learns that in tell_timeouts().
  void note_timeout(DeliveryTag tag) { timed_out_.insert(tag); }
  void tell_timeouts();

 private:
  struct Unsettled {
    DeliveryTag tag = 0;
    std::uint32_t handle = 0;
    bool present() const { return tag != 0; }
  };
  struct Range {
    DeliveryNumber first = 0, end = 0;
  };
  struct Verdict {
    Settlement settlement{};
    std::string annotations{};  // An encoded map, or empty.
  };

  static std::optional<Amqp10Error> read_outcome(const amqp10::Value& state, Verdict& verdict);
  Range range_of(const amqp10::Disposition& disposition) const;
  std::optional<Amqp10Error> check_repetition(Range range, std::size_t size);
  void settle(Range range, const Verdict& verdict);
  void collect(DeliveryTag tag, UnackedRuns& runs);

  SessionWire& wire_;
  Subscriptions& subscriptions_;
  SparseWindow<Unsettled, 128> unsettled_;  // The position is the DeliveryNumber.
  UnackedRuns unseen_;
  std::set<DeliveryTag> timed_out_;
};

}  // namespace coney
