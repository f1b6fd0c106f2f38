#include "broker/base/log/log.h"
#include "broker/model/message/waiting_message.h"
#include "broker/queue/core/duplicate_cache.h"
#include "broker/queue/core/queued_twins.h"
#include "broker/queue/local/message_queue.h"

// Queues with the argument x-message-deduplication.

namespace coney {

std::unique_ptr<DuplicateFilter> MessageQueue::make_duplicate_filter() {
  const auto& rules = core_.settings().deduplication;
  if (!rules) return nullptr;
  if (core_.settings().purpose != QueuePurpose::kClients) {
    return std::make_unique<DuplicateCache>(*rules);
  }
  if (queue_deduplication_of(host_.config()) == QueueDeduplication::kStillQueued) {
    return std::make_unique<QueuedTwins>(
        rules->header, [this](QueuePosition position) { return lanes_.is_queued(position); });
  }
  if (!record_->arguments.find("x-cache-size") && !rules->cache_ttl) {
    log::warning(
        log::Category::kQueue,
        "queue '{}' in vhost '{}' has x-message-deduplication without x-cache-size or "
        "x-cache-ttl: it drops a message whose header matches any of the last {}, even if that "
        "message was consumed. For the behaviour of RabbitMQ's plugin, set "
        "queue_deduplication = still_queued",
        record_->name, record_->vhost, rules->cache_size);
  }
  return std::make_unique<DuplicateCache>(*rules);
}

// A message that waits in an exchange's queue for a retry has already passed the filter.
bool MessageQueue::is_duplicate(const Message& message, QueueLevel level) {
  return duplicates_ && !(relay_ && wait_of(message).queue) &&
         duplicates_->is_duplicate(message, at_level(level, core_.lanes().at(level).end()),
                                   host_.uptime());
}

}  // namespace coney
