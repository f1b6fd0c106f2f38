#pragma once
// Where a bridge goes on reading a stream. A stream does not remember acknowledgements, so the
// place is a hidden global parameter. Deliveries with an offset show that the source is a stream.
// Pure.
//
// The bridge resumes with a message that it has had. If that does not come, the stream has been
// replaced or restored, and the bridge reads it from its beginning.

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "broker/bridge/bridge_plan.h"
#include "broker/model/message/message.h"

namespace coney {

class StreamPlace {
 public:
  using Time = std::chrono::steady_clock::time_point;
  enum class Verdict : std::uint8_t { kForward, kHasArrived, kIsOfOtherHistory, kBeginsEarlier };

  static std::string parameter_of(const BridgePlan& plan, const Config& config);

  // `date` is in seconds since 1970.
  StreamPlace(const BridgePlan& plan, std::uint64_t date);

  // The value of x-stream-offset, if it is to replace the user's.
  std::optional<amqp::Value> start() const;
  // The next consumer begins at start(), and its tags may count from 1 again.
  void end_consumer();
  // The source has refused the argument, so the offsets were headers of an ordinary queue's
  // messages.
  void note_no_stream();

  // See BridgePlan::local_stream.
  Verdict take(DeliveryTag tag, const Message& message, StoredQueueId stream);
  void note_arrived(DeliveryTag up_to);
  // Is called while the consumer could get messages. Returns true if it has to begin anew.
  bool has_waited_in_vain(Time now);

  const std::string& stored() const { return stored_; }
  // Returns the parameter's value if it is time to store another.
  std::optional<std::string> take_change(Time now, bool is_last);

 private:
  struct Mark {
    std::uint64_t date = 0;  // Without an offset: when the bridge first began, or 0.
    std::optional<std::uint64_t> offset{};
    std::uint32_t checksum = 0;
    bool has_arrived = false;
    DeliveryTag tag = 0;
    std::uint64_t stream = 0;  // See BridgePlan::local_stream.
  };

  const std::uint32_t source_;  // A checksum of the settings that the place belongs to.
  std::optional<Mark> place_;
  std::deque<Mark> open_;
  std::string stored_;
  Time next_store_{};
  std::optional<Time> waits_since_;
  bool is_first_ = true;  // The consumer has had no delivery.
  bool is_new_ = false;   // The bridge has not run before, so the user's start is exact.
  bool may_be_stream_ = true;
  bool is_stream_ = false;
};

}  // namespace coney
