#include "broker/shard/shard_requests.h"

#include <cassert>
#include <utility>

#include "broker/queue/storage/shard_storage.h"
#include "broker/shard/shard.h"
#include "broker/shard/shard_queues.h"

namespace coney {

void ShardRequests::handle_request(PublishRequestMail& mail) {
  ShardQueues& queues = shard_.queues();
  const QueueId target = mail.queue;
  Queue* queue = queues.find(target);
  if (queues.waiting_mail().must_wait(queue, target))
    return queues.waiting_mail().hold(target, std::move(mail));
  OpenRequest request{.answer = {.gone = !queue && queues.was_deleted(mail.queue)},
                      .then = std::move(mail.then)};
  const PublishId id{.sequence = ++last_request_};
  for (MessageRef& message : mail.messages) {
    if (!queue) break;
    queue->count_publish();
    const PublishOutcome outcome = queue->publish(std::move(message), id);
    if (outcome == PublishOutcome::kRefused) break;
    ++request.answer.taken;
    request.open += outcome == PublishOutcome::kLater ? 1 : 0;
  }
  if (request.open == 0) return request.then(request.answer);
  requests_.emplace(id.sequence, std::move(request));
}

// On a single node the target's records reach the log before the answer leaves, so that what the
// source logs because of it comes behind them. In a cluster the source may have another log, and a
// letter that must arrive is answered only when it is stored.
void ShardRequests::handle_letter(DeadLetterMail& mail) {
  ShardQueues& queues = shard_.queues();
  const QueueId target = mail.queue;
  Queue* queue = queues.find(target);
  if (queues.waiting_mail().must_wait(queue, target))
    return queues.waiting_mail().hold(target, std::move(mail));
  if (queue && queue->take_dead_letter(mail)) return;
  const bool awaits_disk = mail.must_arrive && mail.source.valid() && shard_.is_in_cluster();
  const PublishId id{.sequence = awaits_disk ? ++last_request_ : 0};
  const PublishOutcome outcome = queue ? queue->publish(std::move(mail.message), id, {}, mail.facts)
                                       : PublishOutcome::kRefused;
  if (queue && outcome == PublishOutcome::kRefused && mail.must_arrive) {
    queue->turned_away(mail.source);
  }
  if (!mail.source.valid()) return;
  if (outcome == PublishOutcome::kTaken && shard_.storage().congested())
    return answers_for_storage_.push_back({mail.source, mail.position, mail.queue, true});
  if (outcome != PublishOutcome::kLater) {
    return shard_.answer_dead_letter(mail.source, mail.position, mail.queue,
                                     outcome == PublishOutcome::kTaken);
  }
  const auto then = [this, source = mail.source, position = mail.position,
                     target](PublishAnswer stored) {
    shard_.answer_dead_letter(source, position, target, stored.taken != 0);
  };
  requests_.emplace(id.sequence, OpenRequest{.answer = {.taken = 1}, .open = 1, .then = then});
}

void ShardRequests::confirm(const ConfirmMail& confirm) {
  for (std::uint32_t n = 0; n != confirm.count; ++n) {
    const auto at = requests_.find(confirm.first.sequence + n);
    assert(at != requests_.end());
    OpenRequest& request = at->second;
    if (!confirm.accepted) request.answer.taken = 0;
    if (--request.open != 0) continue;
    request.then(request.answer);
    requests_.erase(at);
  }
}

void ShardRequests::on_storage_ready() {
  for (const DeadLetterArrivedMail& answer : std::exchange(answers_for_storage_, {}))
    shard_.post(answer.source.shard, answer);
}

}  // namespace coney
