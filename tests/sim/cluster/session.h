#pragma once
// A client's connection in any protocol, as Publisher and Consumer use it. Client implements it for
// AMQP 0-9-1, and protocols/ for the others. A session belongs to one simulated thread, and has
// at most one subscription.
//
// Unless a method says that it waits, it only buffers its request, and serve() sends it. A method
// that waits checks that the node answers (guarantee 6), and throws Closed if the session ends.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "tests/sim/cluster/node.h"

namespace coney::sim::cluster {

struct Closed {
  int code = 0;  // The broker's reply code for the error; 0 if only the socket has ended.
  std::string text;
};

// The views have to live only until Session::publish() returns.
struct Outgoing {
  std::string_view exchange, key, body;
  bool is_persistent = true;
  bool is_mandatory = true;  // The broker returns the message if no queue takes it.
  int priority = 0;          // With 0, the message has no priority.
  std::optional<std::int64_t> time_to_live_ms{}, delay_ms{};
  std::optional<std::string> filter_value{}, deduplication_key{};
  std::vector<std::pair<std::string, std::string>> labels{};  // Headers for groups and times.
  std::optional<std::int64_t> delivery_time{};                // Only AMQP 0-9-1 sends it.
};

// A message that was delivered or returned.
struct Received {
  std::uint64_t tag = 0;  // It identifies a delivery within the session.
  bool redelivered = false;
  std::string body;
  std::optional<std::int64_t> offset{};  // Only the subscription to a stream has offsets.
};

struct StreamStart {
  enum class Kind : std::uint8_t { kFirst, kLast, kNext, kOffset, kAge, kTime };

  Kind kind = Kind::kFirst;
  std::int64_t value = 0;  // An offset, an age in seconds, or seconds since 1970.
};

struct Subscription {
  std::string_view queue;
  bool is_presettled = false;  // Its deliveries need no settlement.
  bool is_exclusive = false;
  bool ends_at_failover = false;
  std::optional<int> priority{};
  std::optional<StreamStart> start{};  // A stream needs it, and no other queue has it.
  std::optional<std::string> filter{};
};

// kRequeue and kFail both put the message back, but only kFail counts as a failed delivery.
enum class Verdict : std::uint8_t { kAck, kRequeue, kFail, kReject };

class Session {
 public:
  // Handlers run while the session waits. They may settle and publish, but must not wait.
  using MessageHandler = std::function<void(const Received&)>;
  // With `includes_earlier`, the answer also holds for all unanswered publishes before `number`.
  using ConfirmHandler =
      std::function<void(std::uint64_t number, bool includes_earlier, bool is_accepted)>;

  Session() = default;
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;
  virtual ~Session() = default;

  virtual Node& node() const = 0;
  // Waits until the deadline, or until `is_done` holds. Returns whether it does.
  virtual bool serve(Time deadline, const std::function<bool()>& is_done = {}) = 0;
  // Waits until the broker has completed an orderly close.
  virtual void close() = 0;

  // These wait. From begin_transactions() on, publishes and settlements take effect at a commit.
  virtual void begin_transactions() = 0;
  virtual void commit() = 0;
  virtual void roll_back() = 0;

  virtual bool sends_headers() const { return true; }
  // Waits until the broker confirms every later publish.
  virtual void begin_confirms() = 0;
  virtual void listen_to_publishes(ConfirmHandler confirmed, MessageHandler returned) = 0;
  // Returns the number that the message's confirm will have. The numbers rise.
  virtual std::uint64_t publish(const Outgoing& message) = 0;

  // Waits until the limit on unsettled deliveries holds; 0 means no limit. A shared limit belongs
  // to the session rather than to the subscription.
  virtual void limit_unsettled(std::uint16_t most, bool is_shared) = 0;
  // These two wait. Deliveries can arrive before either has returned.
  virtual void subscribe(const Subscription& subscription, MessageHandler delivered) = 0;
  virtual void unsubscribe() = 0;
  // Whether the broker has ended the subscription.
  virtual bool has_lost_subscription() const = 0;
  // Drops the subscription's handler, so that the session can outlive its consumer.
  virtual void ignore_deliveries() = 0;
  virtual void settle(std::uint64_t tag, Verdict verdict) = 0;
  // Acknowledges this delivery and all earlier ones that are unsettled.
  virtual void ack_up_to(std::uint64_t tag) = 0;
};

}  // namespace coney::sim::cluster
