#pragma once
// The part of an exchange's own queue that passes messages on when their time has come: delayed
// messages, and those that have passed deduplication. A message stays until each of its target
// queues has stored it, so that a crash may repeat it and cannot lose it. Used on the queue's
// shard.

#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>

#include "broker/queue/interfaces/lifetime.h"
#include "broker/queue/interfaces/queue.h"

namespace coney {

class MessageQueue;

class MessageRelay {
 public:
  explicit MessageRelay(MessageQueue& queue) : queue_(queue) {}

  // Puts a message that is published to the exchange into the queue.
  PublishOutcome publish(const Message& message, const PublishId& id, bool is_transferred);
  // The time at which pass_on_due() next has work, in milliseconds since 1970.
  std::optional<std::uint64_t> next_due();
  void pass_on_due();
  // Another replica leads now, and passes on the messages that have not left the queue.
  void start_over();

 private:
  struct Sent {
    QueueDelivery waiting;
    std::size_t answers = 0;  // The number of answers that are missing.
    std::uint64_t bytes = 0;  // Each target may need its own copy.
  };

  void let_wait(const MessageRef& waiting, std::uint64_t since);
  bool has_room() const;
  bool is_paused(std::uint64_t now) const;
  void pass_on(const Exchange& exchange, const QueueDelivery& due);
  void passed_on(std::uint64_t number, const std::string& target, bool is_taken);

  MessageQueue& queue_;
  std::unordered_map<std::uint64_t, Sent> sent_;
  std::uint64_t last_sent_ = 0;  // The numbers of sent_ do not repeat after a change of leader.
  std::uint64_t sent_bytes_ = 0;
  std::uint64_t paused_until_ = 0;  // Milliseconds since 1970.
  bool misses_exchange_ = false;
  Lifetime lifetime_;
};

}  // namespace coney
