#pragma once
// While an operator watches messages, each shard has a tap, and shows it every step of every
// message. Otherwise QueueHost::tap() is null, and testing that is all that a message pays.
//
// A step is shown where it is decided: publishes and deliveries on the client's shard, and all
// others on the shard of the queue, or of its leader.

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "broker/base/ids.h"
#include "broker/model/message/message.h"

namespace coney {

// The views live as long as the call of MessageTap::see().
struct MessageStep {
  enum class Kind : std::uint8_t {
    kPublished,
    kReleased,  // A delaying or deduplicating exchange routes what it has held.
    kDelivered,
    kAcknowledged,
    kRequeued,
    kRejected,
    kExpired,
    kDropped,
    kRefused,
    kDeadLettered,
  };
  struct Client {
    std::string_view user, protocol, connection;
    std::string_view name{};  // The name that the client gives itself.
    ChannelNumber channel = 0;
    std::string_view consumer{};
  };
  static constexpr std::string_view kDirectReply = "direct_reply";

  Kind kind{};
  std::string_view vhost{}, queue{};
  std::string_view reason{};  // docs/watch.md lists the words.
  std::optional<Client> client{};
  // Is set if the message's exchange has routed it. An invalid id stands for unreachable queues.
  std::optional<std::span<const QueueId>> targets{};
  // Is set if the step counts only once, although a new leader or a retry may repeat it.
  std::optional<QueuePosition> position{};
  bool redelivered = false, no_ack = false;
};

// Is used by one thread. It changes nothing, and does not call back.
class MessageTap {
 public:
  virtual ~MessageTap() = default;
  // A message may be a StreamRun of the step's queue.
  virtual void see(const MessageStep& step, std::span<const MessageRef> messages) = 0;
  // The step's message is only on disk, and is not read just to be shown.
  virtual void miss(const MessageStep& step) = 0;
};

}  // namespace coney
