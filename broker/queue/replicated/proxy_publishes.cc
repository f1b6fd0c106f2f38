#include "broker/queue/replicated/proxy_publishes.h"

#include <cassert>
#include <utility>

namespace coney {

void ProxyPublishes::send(MessageRef message, const MessageFacts& facts,
                          const Publisher& publisher) {
  const Sequence sequence = session_.publish(std::move(message), facts);
  if (publishers_.empty()) first_ = sequence;
  assert(sequence == first_ + publishers_.size());
  publishers_.emplace_back(publisher);
}

void ProxyPublishes::answered(Sequence sequence, bool stored, QueueRefusal refusal) {
  if (sequence - first_ >= publishers_.size()) return;  // The queue is deleted.
  const Publisher publisher = *std::exchange(publishers_[sequence - first_], std::nullopt);
  for (; !publishers_.empty() && !publishers_.front(); ++first_) publishers_.pop_front();
  if (const auto* letter = std::get_if<DeadLetter>(&publisher)) {
    if (!letter->source.valid()) return;
    return proxy_.host().answer_dead_letter(letter->source, letter->position, proxy_.id(), stored);
  }
  const ConfirmMail next{std::get<PublishId>(publisher), 1, stored, refusal, proxy_.id()};
  if (next.first.sequence == 0) return;
  if (confirms_.empty() || !confirms_.back().join(next)) confirms_.push_back(next);
}

void ProxyPublishes::send_confirms() {
  for (const ConfirmMail& confirm : std::exchange(confirms_, {})) proxy_.host().confirm(confirm);
}

void ProxyPublishes::queue_deleted() {
  while (!publishers_.empty()) answered(first_, false, QueueRefusal::kDeleted);
  send_confirms();
}

}  // namespace coney
