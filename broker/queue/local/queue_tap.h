#pragma once
// Shows the shard's MessageTap what a queue decides. Used on the queue's shard, before the decision
// is carried out. REQUIRES: the shard has a tap.

#include "broker/model/trace/message_tap.h"
#include "broker/queue/local/message_queue.h"

namespace coney {

// Rejected messages are left to tap_death().
[[gnu::cold]] void tap_settled(MessageQueue& queue, QueuePosition first, std::uint64_t count,
                               Settlement how);
[[gnu::cold]] void tap_death(MessageQueue& queue, QueuePosition position, const MessageRef& message,
                             DeathReason reason);
[[gnu::cold]] void tap_refused(MessageQueue& queue, const MessageRef& message);
[[gnu::cold]] void tap_duplicate(MessageQueue& queue, const MessageRef& message);
[[gnu::cold]] void tap_released(MessageQueue& queue, const MessageRef& message,
                                std::span<const CatalogQueue* const> targets);
// These two show only the messages that are in memory.
[[gnu::cold]] void tap_purged(MessageQueue& queue);
[[gnu::cold]] void tap_removed(MessageQueue& queue, const RemoveCall& call);

}  // namespace coney
