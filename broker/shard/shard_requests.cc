#include "broker/shard/shard_requests.h"

#include <algorithm>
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
  if (queues.waiting_mail().must_message_wait(queue, target))
    return queues.waiting_mail().hold_message(target, std::move(mail));
  OpenRequest request{.queue = target, .then = std::move(mail.then)};
  const PublishSequence first = last_sequence_ + 1;
  last_sequence_ += mail.messages.size();
  for (std::size_t n = 0; queue && n != mail.messages.size(); ++n) {
    const MessageFacts facts{.redelivered = mail.transfer && n < mail.transfer->redelivered,
                             .is_transferred = mail.transfer.has_value()};
    queue->count_publish();
    const PublishOutcome outcome =
        queue->publish(std::move(mail.messages[n]), {.sequence = first + n}, {}, facts);
    if (outcome == PublishOutcome::kRefused) break;
    request.is_stored.push_back(outcome == PublishOutcome::kTaken);
    request.open += outcome == PublishOutcome::kLater ? 1 : 0;
  }
  if (request.open == 0) return answer(request);
  requests_.emplace(first, std::move(request));
}

void ShardRequests::answer(const OpenRequest& request) {
  ShardQueues& queues = shard_.queues();
  const bool is_nothing_stored = !std::ranges::contains(request.is_stored, true);
  const bool is_gone = request.has_met_deletion ||
                       (!queues.find(request.queue) && queues.was_deleted(request.queue));
  PublishAnswer answer{.gone = is_nothing_stored && is_gone};
  for (std::uint64_t n = 0; n != request.is_stored.size(); ++n) {
    if (request.is_stored[n])
      n == answer.taken ? void(++answer.taken) : answer.also_taken.push_back(n);
  }
  request.then(std::move(answer));
}

// On a single node the target's records reach the log before the answer leaves, so that what the
// source logs because of it comes behind them. In a cluster the source may have another log, and a
// letter that must arrive is answered only when it is stored.
void ShardRequests::handle_letter(DeadLetterMail& mail) {
  ShardQueues& queues = shard_.queues();
  const QueueId target = mail.queue;
  Queue* queue = queues.find(target);
  if (queues.waiting_mail().must_message_wait(queue, target))
    return queues.waiting_mail().hold_message(target, std::move(mail));
  if (queue && queue->take_dead_letter(mail)) return;
  // On a single node the target shares its log with the source, but it may be closed.
  const bool awaits_confirm = mail.must_arrive && mail.source.valid() &&
                              (shard_.is_in_cluster() || (queue && queue->is_being_deleted()));
  const PublishId id{.sequence = awaits_confirm ? ++last_sequence_ : 0};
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
                     target](const PublishAnswer& stored) {
    shard_.answer_dead_letter(source, position, target, stored.taken != 0);
  };
  requests_.emplace(id.sequence, OpenRequest{target, {false}, 1, then});
}

void ShardRequests::confirm(const ConfirmMail& confirm) {
  for (std::uint32_t n = 0; n != confirm.count; ++n) {
    const PublishSequence sequence = confirm.first.sequence + n;
    assert(!requests_.empty() && requests_.begin()->first <= sequence);
    const auto at = std::prev(requests_.upper_bound(sequence));
    at->second.is_stored.at(sequence - at->first) = confirm.accepted;
    if (confirm.is_of_deleted_queue()) at->second.has_met_deletion = true;
    if (--at->second.open == 0) answer(requests_.extract(at).mapped());
  }
}

void ShardRequests::on_storage_ready() {
  for (const DeadLetterArrivedMail& answer : std::exchange(answers_for_storage_, {}))
    shard_.post(answer.source.shard, answer);
}

}  // namespace coney
