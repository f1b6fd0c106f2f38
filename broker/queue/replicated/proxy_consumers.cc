#include "broker/queue/replicated/proxy_consumers.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "broker/queue/interfaces/consumer_gate.h"
#include "broker/queue/wire/call_coding.h"

namespace coney {
namespace {

bool follows(const DeliveryNotice& next, const DeliverMail& batch) {
  return next.position == batch.position + batch.messages.size() &&
         next.redelivered == batch.redelivered && next.counts == batch.counts;
}

}  // namespace

void ProxyConsumers::take_over(const QueueClients& clients) {
  assert(consumers_.empty() && numbers_.empty());
  for (const QueueCore::Subscription& each : clients.consumers) {
    consumers_.emplace(++last_consumer_, Consumer{.key = each.key,
                                                  .options = each.options,
                                                  .is_known = true,
                                                  .has_begun = each.has_room,
                                                  .reading = each.reading,
                                                  .unsettled = each.unsettled,
                                                  .link = each.link});
    numbers_[each.key] = last_consumer_;
    note_node(last_consumer_, each.key);
  }
  std::map<ConsumerKey, ProxyConsumer> holders = numbers_;
  for (const auto& [position, key] : clients.held) {
    if (key && !holders.contains(*key)) note_node(holders[*key] = ++last_consumer_, *key);
    session_.take(position, key ? holders.at(*key) : ProxyConsumer{0});
  }
}

void ProxyConsumers::note_node(ProxyConsumer number, const ConsumerKey& key) {
  const NodeNumber node = node_of(key.connection.shard);
  if (node != NodeNumber{}) of_other_nodes_.emplace(node, number);
}

// ---- subscribing and cancelling ----

ProxyConsumer ProxyConsumers::add(const SubscribeCall& call) {
  const ProxyConsumer number = ++last_consumer_;
  Consumer consumer{.key = call.key, .options = call.options, .link = call.link};
  if (call.reading) consumer.reading = *call.reading;
  consumers_.emplace(number, std::move(consumer));
  numbers_[call.key] = number;
  note_node(number, call.key);
  return number;
}

Payload ProxyConsumers::subscription(ProxyConsumer number) const {
  const Consumer& consumer = consumers_.at(number);
  SubscribeCall call{{.number = number}, consumer.options, nullptr, consumer.key, consumer.link};
  if (consumer.reading) {
    call.options.prefetch = 0;
    call.reading = std::make_unique<const StreamReading>(*consumer.reading);
  }
  return encode_call(QueueCall(std::move(call)));
}

std::vector<Payload> ProxyConsumers::subscriptions() const {
  std::vector<Payload> known;
  for (const auto& [number, consumer] : consumers_) {
    if (consumer.is_known) known.push_back(subscription(number));
  }
  return known;
}

void ProxyConsumers::subscribed(ProxyConsumer number, const QueueAnswer& answer) {
  const auto consumer = consumers_.find(number);
  if (consumer == consumers_.end()) return;
  consumer->second.is_known = answer.status == QueueStatus::kOk;
  auto& reading = consumer->second.reading;
  if (reading && answer.messages != SubscribeCall::kNotPlaced) {
    reading->start = {StreamStart::Kind::kOffset, answer.messages};
  }
  // The subscription that this leader has got may be older than the last grant.
  if (consumer->second.is_known && consumer->second.options.has_link_credit)
    credit_of(number).grant.emplace();
  if (consumer->second.is_known) return;
  owed_.forget(number);
  numbers_.erase(consumer->second.key);
  consumers_.erase(consumer);
}

ProxyConsumer ProxyConsumers::begin_cancel(const ConsumerKey& key, Outstanding held) {
  const auto number = numbers_.extract(key);
  if (!number) return 0;
  Consumer& consumer = consumers_.at(number.mapped());
  consumer.is_known = false;
  consumer.keeps_rest =
      held == Outstanding::kKept && !consumer.reading && !consumer.options.gate->limit->active();
  if (!consumer.is_owed_all()) remove(number.mapped());
  return number.mapped();
}

std::optional<ConsumerKey> ProxyConsumers::key_of(ProxyConsumer number) const {
  const auto consumer = consumers_.find(number);
  return consumer == consumers_.end() ? std::nullopt : std::optional(consumer->second.key);
}

// Waiting deliveries return to the queue if possible. Otherwise the consumer gets them although it
// has no room.
void ProxyConsumers::remove(ProxyConsumer number) {
  send_gathered();
  const auto removed = consumers_.extract(number);
  if (!removed) return;
  owed_.forget(number);
  Consumer& consumer = removed.mapped();
  while (consumer.is_owed_all() && !consumer.waiting.empty()) {
    proxy_.send(next_mail(consumer, 0), consumer.options);
  }
  for (const DeliveryNotice& delivery : consumer.waiting) {
    session_.settle(delivery.position, 1, Settlement::kReturnUnseen);
  }
}

// A consumer whose subscription is still unanswered starts with the new leader.
void ProxyConsumers::cancel_on_failover() {
  for (auto next = numbers_.begin(); next != numbers_.end();) {
    const ProxyConsumer number = next++->second;
    if (consumers_.at(number).options.cancel_on_failover) cancel(number);
  }
}

void ProxyConsumers::cancel(ProxyConsumer number) {
  const auto consumer = consumers_.find(number);
  if (consumer == consumers_.end() || !consumer->second.is_known) return;
  const ConsumerKey key = consumer->second.key;
  numbers_.erase(key);
  remove(number);
  proxy_.host().cancel_consumer(key);
}

void ProxyConsumers::cancel_all() {
  for (const auto& [key, number] : std::exchange(numbers_, {})) proxy_.host().cancel_consumer(key);
}

void ProxyConsumers::cancel_links() {
  for (auto next = numbers_.begin(); next != numbers_.end();) {
    const ProxyConsumer number = next++->second;
    const Consumer& consumer = consumers_.at(number);
    if (!consumer.options.has_link_credit || !consumer.is_known) continue;
    session_.call(encode_call(QueueCall(CancelCall{{.number = number}})));
    cancel(number);
  }
}

void ProxyConsumers::node_lost(NodeNumber node) {
  send_gathered();
  const auto [first, end] = of_other_nodes_.equal_range(node);
  for (auto each = first; each != end; ++each)
    session_.settle_all(each->second, Settlement::kRequeue);
  of_other_nodes_.erase(node);
  proxy_.request_end_turn();
}

// ---- deliveries ----

void ProxyConsumers::deliver(const DeliveryNotice& delivery) {
  const auto consumer = consumers_.find(delivery.consumer);
  if (consumer == consumers_.end()) {
    session_.settle(delivery.position, 1, Settlement::kReturnUnseen);
    return;
  }
  if (consumer->second.takes(delivery.position)) {
    if (gathers_ != delivery.consumer) send_gathered();
    gathers_ = delivery.consumer;
    consumer->second.waiting.push_back(delivery);
    ++consumer->second.link.sent;
  } else {
    credit_of(consumer->first).bytes += delivery.message->size();
  }
}

// A repeated subscription makes a stream deliver the same offsets twice.
bool ProxyConsumers::Consumer::takes(QueuePosition position) {
  if (!reading) return true;
  StreamStart& start = reading->start;
  if (start.kind == StreamStart::Kind::kOffset && position < start.value) return false;
  start = {StreamStart::Kind::kOffset, position + 1};
  return true;
}

void ProxyConsumers::send_gathered() {
  const auto consumer = consumers_.find(std::exchange(gathers_, 0));
  if (consumer != consumers_.end()) serve(consumer->first, consumer->second);
}

void ProxyConsumers::resume(const ConsumerKey& key) {
  const auto number = numbers_.find(key);
  if (number == numbers_.end()) return;
  Consumer& consumer = consumers_.at(number->second);
  consumer.has_begun = true;
  serve(number->second, consumer);
}

void ProxyConsumers::credit(const ConsumerKey& key, std::uint64_t count) {
  const auto number = numbers_.find(key);
  if (number == numbers_.end()) return;
  Consumer& consumer = consumers_.at(number->second);
  consumer.unsettled -= std::min(count, consumer.unsettled);
  credit_of(number->second).settled += count;
  if (!consumer.options.has_link_credit) serve(number->second, consumer);
}

void ProxyConsumers::serve(ProxyConsumer number, Consumer& consumer) {
  while (consumer.has_begun && !consumer.waiting.empty() && consumer.has_room() &&
         proxy_.admits(consumer.options)) {
    const bool takes_batches = !consumer.reading || consumer.options.has_link_credit;
    DeliverMail mail = next_mail(consumer, takes_batches ? proxy_.room_of(consumer.options) : 0);
    credit_of(number).bytes += mail.messages.bytes();
    ++consumer.unsettled;
    proxy_.send(std::move(mail), consumer.options);
  }
  if (!consumer.notices.empty()) send_notices(consumer);
}

// Takes the next message, and consecutive ones until the batch has `room` bytes.
DeliverMail ProxyConsumers::next_mail(Consumer& consumer, std::uint64_t room) {
  assert(!consumer.waiting.empty());
  auto& waiting = consumer.waiting;
  DeliveryNotice& next = waiting.front();
  DeliverMail mail{.consumer = consumer.key,
                   .queue = {},
                   .position = next.position,
                   .redelivered = next.redelivered,
                   .counts = next.counts,
                   .messages = std::move(next.message)};
  waiting.pop_front();
  for (; !waiting.empty() && mail.messages.bytes() < room && follows(waiting.front(), mail);
       waiting.pop_front()) {
    mail.messages.add(std::move(waiting.front().message));
  }
  return mail;
}

CreditRequest& ProxyConsumers::credit_of(ProxyConsumer number) {
  if (owed_.empty()) proxy_.request_end_turn();
  return owed_.of(number);
}

void ProxyConsumers::give_credit() {
  owed_.give_back([this](ProxyConsumer number, const CreditRequest& credit) {
    CreditRequest request{number, credit.bytes, credit.settled};
    if (credit.grant) request.grant = consumers_.at(number).link.grant;
    session_.give_credit(request);
  });
}

// ---- link credit ----

// The grants of a turn travel as one. But a grant that takes credit away goes at once, or a
// settlement could overtake it and bring its message straight back to this consumer.
void ProxyConsumers::grant(const ConsumerKey& key, const LinkGrant& grant) {
  const auto number = numbers_.find(key);
  if (number == numbers_.end()) return;
  Consumer& consumer = consumers_.at(number->second);
  if (!consumer.options.has_link_credit) return;
  const LinkGrant before = consumer.link.grant;
  consumer.link.take(grant);
  const LinkGrant& now = consumer.link.grant;
  if (now.limit < before.limit || now.is_suspended != before.is_suspended) {
    session_.give_credit({.consumer = number->second, .grant = now});
    proxy_.request_end_turn();
  } else if (consumer.is_known) {
    credit_of(number->second).grant.emplace();
  }
}

void ProxyConsumers::notified(const ConsumerNotice& notice) {
  const auto found = consumers_.find(notice.consumer);
  if (found == consumers_.end()) return;
  Consumer& consumer = found->second;
  const bool is_answer = notice.notice.kind == LinkNotice::Kind::kAvailable;
  if (is_answer && !consumer.link.take(notice.notice)) return;
  // Only the latest activity matters to a consumer that does not read.
  if (!is_answer) {
    std::erase_if(consumer.notices, [](const auto& each) {
      return each.second.kind != LinkNotice::Kind::kAvailable;
    });
  }
  consumer.notices.emplace_back(consumer.link.sent, notice.notice);
  serve(notice.consumer, consumer);
}

void ProxyConsumers::send_notices(Consumer& consumer) {
  const std::uint64_t passed = consumer.link.sent - consumer.waiting.size();
  std::erase_if(consumer.notices, [&](const auto& each) {
    if (each.first > passed) return false;
    proxy_.host().notify(consumer.key, each.second);
    return true;
  });
}

}  // namespace coney
