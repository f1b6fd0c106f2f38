#include "broker/shard/ended_queues.h"

#include "broker/base/log/log.h"
#include "broker/queue/local/message_queue.h"
#include "broker/shard/shard.h"

namespace coney {

bool EndedQueues::needs_time(Queue& queue) const {
  auto* const local = dynamic_cast<MessageQueue*>(&queue);
  if (!local || !local->ends_with_client()) return false;
  const DeadLetterPublisher* const letters = local->lanes().find_dead_letters();
  return (local->has_unsent_letters() || local->core().defers_deaths() ||
          (letters && letters->awaits_answers())) &&
         shard_.catalog().find_vhost(queue.record().vhost);
}

void EndedQueues::keep(std::unique_ptr<Queue> queue) {
  const QueueId id = queue->id();
  dynamic_cast<MessageQueue&>(*queue).dismiss_clients();
  queues_.emplace(id, std::move(queue));
  look_later(id, shard_.uptime() + QueueCalls::kPatience);
}

Queue* EndedQueues::find(QueueId id) const {
  const auto found = queues_.find(id);
  return found == queues_.end() ? nullptr : found->second.get();
}

void EndedQueues::clear() {
  for (const auto& [id, queue] : queues_) report_loss(*queue);
  queues_.clear();
}

void EndedQueues::report_loss(Queue& queue) const {
  if (!needs_time(queue)) return;
  log::warning(log::Category::kDefault,
               "deleted queue '{}' in vhost '{}' drops the dead letters that their targets have "
               "not taken in time",
               queue.record().name, queue.record().vhost);
}

void EndedQueues::look_later(QueueId id, std::uint64_t deadline) {
  shard_.run_after(std::chrono::milliseconds(10), [this, id, deadline] {
    auto& queue = dynamic_cast<MessageQueue&>(*queues_.at(id));
    queue.core().resume_deaths();
    queue.core().expire();
    queue.changed();
    if (needs_time(queue) && shard_.uptime() < deadline) return look_later(id, deadline);
    report_loss(queue);
    queue.retire();
    queues_.erase(id);
  });
}

}  // namespace coney
