// Publishes and deliveries of whole batches of messages.

#include "broker/queue/local/message_queue.h"
#include "broker/queue/local/queue_storage.h"

namespace coney {

// Returns how many of the leading messages can be published as one batch.
std::uint32_t MessageQueue::batchable_count(std::span<const MessageRef> messages) {
  if (messages.size() == 1 || relay_ || duplicates_ || closing_ || !core_.takes_batches()) return 0;
  const bool persistent = messages.front()->persistent();
  // If they are published one by one, the messages may be delivered before they are logged.
  if (logs() && keeps(*messages.front()) && core_.gives_away()) return 0;
  const QueueLevel level = core_.level_for(*messages.front());
  const bool names_priority = has_priority(*messages.front());
  const auto other = std::ranges::find_if(messages, [&](const MessageRef& message) {
    return message->persistent() != persistent || has_expiration(*message) ||
           core_.choice().may_wait(*message) ||
           ((names_priority || has_priority(*message)) && core_.level_for(*message) != level);
  });
  return static_cast<std::uint32_t>(other - messages.begin());
}

Published MessageQueue::publish_some(std::span<MessageRef> messages, const PublishId& id,
                                     BodyId body) {
  host_.check_thread();
  const std::uint32_t count = batchable_count(messages);
  if (count == 0) return {1, publish(std::move(messages.front()), id, body, {})};
  QueueStorage* storage = logs() && keeps(*messages.front())
                              ? &lanes_.storage_of(core_.level_for(*messages.front()))
                              : nullptr;
  if (storage) storage->will_append(messages.first(count), body);
  const QueuePosition first = core_.publish_batch(messages.first(count), storage != nullptr);
  constexpr QueuePosition kWatchedOf = WaitSampler::kWatchedOf;
  for (auto at = first; at < first + count; at += kWatchedOf - at % kWatchedOf) note_arrival(at);
  changed();
  if (!storage || id.sequence == 0 || storage->durability() == Durability::kNone)
    return {count, PublishOutcome::kTaken};
  journal_.confirm_when(storage->durability(), {id, count});
  return {count, PublishOutcome::kLater};
}

std::uint64_t MessageQueue::room_for_batch(const ConsumerOptions& consumer) {
  return replication_ ? 0 : room_of(consumer);
}

void MessageQueue::deliver_batch(const ConsumerKey& key, const ConsumerOptions& consumer,
                                 QueuePosition first, MessageBatch&& messages) {
  sampler_.delivered(first, messages.size(), host_);
  send({.consumer = key, .position = first, .messages = std::move(messages)}, consumer);
}

}  // namespace coney
