#include "broker/protocols/amqp10/consumer_link.h"

#include <algorithm>

#include "broker/protocols/amqp10/amqp10_session.h"

namespace coney {

// RabbitMQ tells every consumer of a quorum queue whether it is active.
ConsumerLink::ConsumerLink(Amqp10Session& session, LinkTerms terms, const Consumer& consumer,
                           const QueueSettings& settings, std::string filters)
    : OutgoingLink(session, std::move(terms)),
      consumer_(consumer.number),
      tag_(consumer.tag),
      filters_(std::move(filters)),
      type_(settings.type) {
  if (type_ == QueueType::kQuorum && !settings.single_active_consumer) untold_activity_ = true;
}

Consumers& ConsumerLink::consumers() {
  return session_.subscriptions().consumers();
}

LinkState ConsumerLink::describe() const {
  LinkState state = AttachedLink::describe();
  state.filters = filters_;
  state.consumer = consumer_;
  state.has_timed_out = has_timed_out_;
  return state;
}

void ConsumerLink::go_on() {
  if (is_closing_) return;
  acknowledge_finished();
  send_held();
  use_answer();
  update_limit();
  announce_activity();
  ask_queue();
}

// ---- deliveries ----

void ConsumerLink::deliver(DeliveryTag first, DeliverMail& mail) {
  DeliveryFacts facts{.first_acquirer = !mail.redelivered,
                      .delivery_count = mail.counts.returned,
                      .acquired_count = type_ == QueueType::kQuorum ? mail.counts.acquired : 0};
  DeliveryTag tag = first;
  for (MessageRef& message : mail.messages.all()) {
    if (type_ == QueueType::kStream) facts.stream_offset = mail.position + (tag - first);
    if (!held_.empty() || !send_one(message, tag, facts))
      held_.push_back({std::move(message), tag, facts});
    ++tag;
  }
  received_ += tag - first;
  if (!held_.empty() && allowed_ > received_ && !is_closing_) allow(received_);
  session_.links().wake(*this);
}

// Returns false if the message has to wait.
bool ConsumerLink::send_one(const MessageRef& message, DeliveryTag tag,
                            const DeliveryFacts& facts) {
  if (is_closing_ || !may_send() || !send(message, facts)) return false;
  if (!sends_settled()) {
    session_.deliveries().await_outcome(tag, handle());
    return true;
  }
  if (unfinished_) session_.deliveries().acknowledge(*unfinished_);  // The wire was free again.
  unfinished_ = tag;
  acknowledge_finished();
  return true;
}

void ConsumerLink::acknowledge_finished() {
  if (!unfinished_) return;
  if (session_.wire().has_rest_of(handle())) return session_.links().wake_with_window(*this);
  session_.deliveries().acknowledge(*std::exchange(unfinished_, std::nullopt));
}

// A queue whose node was lost has given its messages to others.
void ConsumerLink::send_held() {
  for (; !held_.empty(); held_.pop_front()) {
    const Held& next = held_.front();
    const Unacked* unacked = session_.subscriptions().unacked().find(next.tag);
    if (unacked && unacked->is_lost() && type_ != QueueType::kStream) {
      session_.deliveries().acknowledge(next.tag);  // This only takes it out of the window.
    } else if (!send_one(next.message, next.tag, next.facts)) {
      return;
    }
  }
}

bool ConsumerLink::take_timeout(DeliveryTag tag) {
  const auto held = std::ranges::lower_bound(held_, tag, {}, &Held::tag);
  if (held == held_.end() || held->tag != tag) {
    has_timed_out_ = true;
    return false;
  }
  held_.erase(held);
  session_.links().wake(*this);
  return true;
}

// ---- credit ----

void ConsumerLink::update_limit() {
  std::uint32_t ahead = 0;
  if (held_.empty() && may_send()) {
    ahead = std::min({credit_, kMostAhead, session_.wire().remote_window()});
    if (ahead < std::min(credit_, kMostAhead)) session_.links().wake_with_window(*this);
  }
  const std::uint64_t limit = received_ + ahead;
  const std::uint64_t unused = allowed_ - std::min(allowed_, received_);
  if (ahead < unused) return allow(limit);
  // The answer to a drain would be about an older limit.
  if (ahead == unused || (question_ && question_->drains)) return;
  if (ahead == credit_ || unused <= ahead / 2 || drains()) allow(limit);
}

void ConsumerLink::allow(std::uint64_t limit) {
  if (question_) question_->limit = 0;
  allowed_ = limit;
  consumers().allow(consumer_, limit);
}

// ---- drain and echo ----

// A drain takes several questions if the credit is more than the queue is allowed at once. Without
// a window it asks once whether the queue is empty, and otherwise waits.
void ConsumerLink::ask_queue() {
  if (!owes_answer() || question_) return;
  const bool lacks_window = drains() && credit_ != 0 && allowed_ <= received_;
  if (lacks_window && std::exchange(asked_without_window_, questions()) == questions()) return;
  question_ = Question{questions(), drains(), allowed_};
  consumers().ask_available(consumer_, drains());
}

void ConsumerLink::take_available(std::uint64_t messages) {
  assert(question_);
  question_->available = messages;
  question_->is_exhausted = question_->drains && (received_ < question_->limit || messages == 0);
  if (question_->drains) allowed_ = received_;
  session_.links().wake(*this);
}

void ConsumerLink::use_answer() {
  if (!question_ || !question_->available || !may_answer()) return;
  const Question question = *std::exchange(question_, std::nullopt);
  if (question.number != questions()) return;
  if (!drains() || credit_ == 0 || (question.is_exhausted && held_.empty()))
    answer(question.available.value_or(0) + held_.size());
}

// ---- the single active consumer ----

// As in RabbitMQ, the notice does not wait for credit. Its Python client expects it with the
// attach.
void ConsumerLink::take_activity(bool is_active) {
  untold_activity_ = is_active;
  may_announce_ = true;
  announce_activity();
}

// In a queue without a single active consumer, the notice follows the first credit.
void ConsumerLink::on_credit() {
  may_announce_ = true;
  announce_activity();
}

void ConsumerLink::announce_activity() {
  if (!untold_activity_ || !may_announce_ || session_.is_ending()) return;
  std::string properties;
  amqp10::Writer to(properties);
  const amqp10::Writer::Mark map = to.begin();
  to.symbol("rabbitmq:active");
  to.boolean(*std::exchange(untold_activity_, std::nullopt));
  to.end_map(map);
  announce(properties);
}

// ---- the end ----

// The consumer ends first, because the messages that go back are not for it.
void ConsumerLink::close(const std::function<void()>& then) {
  is_closing_ = true;
  acknowledge_finished();
  session_.wire().drop_rest_of(handle());
  const auto cancelled = [this, then] {
    if (!session_.closing()) give_back();
    then();
  };
  consumers().cancel(tag_, cancelled, Outstanding::kReturned);
}

void ConsumerLink::give_up(const Amqp10Error& error) {
  if (std::exchange(is_closing_, true)) return;
  acknowledge_finished();
  session_.detacher().detach_later(*this, error);
}

void ConsumerLink::abandon() {
  if (!std::exchange(is_closing_, true)) acknowledge_finished();
  // The release of the session requeues the rest.
  session_.is_ending() ? return_unseen() : give_back();
}

void ConsumerLink::return_unseen() {
  SessionDeliveries& deliveries = session_.deliveries();
  if (unfinished_) deliveries.return_unseen(*std::exchange(unfinished_, std::nullopt));
  for (const Held& held : std::exchange(held_, {})) deliveries.return_unseen(held.tag);
}

// As in RabbitMQ, a detach counts as a failed delivery only in classic queues.
void ConsumerLink::give_back() {
  SessionDeliveries& deliveries = session_.deliveries();
  deliveries.settle_all_of(
      handle(), type_ == QueueType::kQuorum ? Settlement::kGiveBack : Settlement::kRequeue);
  return_unseen();
  deliveries.tell_queues();
}

}  // namespace coney
