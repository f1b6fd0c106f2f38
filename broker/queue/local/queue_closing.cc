#include "broker/queue/local/queue_closing.h"

#include <cassert>
#include <utility>

namespace coney {
namespace {

constexpr std::uint64_t kPublishersWait = 5000, kBetweenRequests = 1000;  // Milliseconds.
// Consecutive publishes of a channel count as one.
constexpr std::size_t kMostHeld = (std::size_t{1} << 20) / sizeof(ConfirmMail);

}  // namespace

QueueClosing::QueueClosing(Queue& queue, std::string_view reason, bool lets_publishers_wait)
    : queue_(queue),
      reason_(reason),
      refuses_at_(queue.host().uptime() + (lets_publishers_wait ? kPublishersWait : 0)) {}

// Without a reason, a client has caused the end, and its node asks first, in that user's name.
void QueueClosing::committed() {
  reason_.empty() ? ask_later() : ask_for_deletion();
}

void QueueClosing::on_time() {
  if (refuses_messages()) answer_publishers(QueueRefusal::kUnavailable);
  if (queue_.host().uptime() >= asks_at_) ask_for_deletion();
}

bool QueueClosing::refuses_messages() const {
  return queue_.host().uptime() >= refuses_at_;
}

PublishOutcome QueueClosing::hold(const PublishId& id) {
  assert(id.sequence != 0);
  if (refuses_messages() || held_.size() == kMostHeld) return PublishOutcome::kRefused;
  if (held_.empty() || !held_.back().join({id})) held_.push_back({id});
  return PublishOutcome::kLater;
}

void QueueClosing::ask_for_deletion() {
  ask_later();
  queue_.host().delete_queue(queue_.id(), reason_);
}

void QueueClosing::ask_later() {
  asks_at_ = queue_.host().uptime() + kBetweenRequests;
  queue_.host().wake_queue_at_uptime(queue_.id(), asks_at_);
}

void QueueClosing::answer_publishers(QueueRefusal refusal) {
  for (const ConfirmMail& held : std::exchange(held_, {}))
    queue_.host().confirm({held.first, held.count, false, refusal, queue_.id()});
}

}  // namespace coney
