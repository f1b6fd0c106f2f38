// The consumers of a channel that have link credit, or direct replies of their own.

#include "broker/client/consumers.h"
#include "broker/shard/server_context.h"

namespace coney {

// The channel's global prefetch does not apply, so the consumer has a gate without that limit.
ConsumerOptions Consumers::link_options(ConsumerOptions options) {
  options.gate = std::make_shared<ConsumerGate>(
      ConsumerGate{client_.connection().delivery_window(), std::make_shared<ChannelLimit>()});
  options.no_ack = false;
  options.prefetch = 0;
  options.has_link_credit = true;
  return options;
}

Consumer* Consumers::find_link(ConsumerNumber number) const {
  Consumer* const consumer = find(number);
  return consumer && consumer->link ? consumer : nullptr;
}

void Consumers::send_grant(const Consumer& consumer) {
  client_.shard().routes().grant({consumer.queue, consumer.key, consumer.link->credit.grant});
}

void Consumers::allow(ConsumerNumber number, std::uint64_t limit) {
  const Consumer* const consumer = find_link(number);
  if (consumer && std::exchange(consumer->link->credit.grant.limit, limit) != limit)
    send_grant(*consumer);
}

void Consumers::ask_available(ConsumerNumber number, bool drain) {
  const Consumer* const consumer = find_link(number);
  if (!consumer) return;
  LinkCredit& credit = consumer->link->credit;
  assert(!credit.is_asked());
  credit.grant.question = credit.answered + 1;
  credit.grant.drain = drain;
  send_grant(*consumer);
}

void Consumers::notified(ConsumerNumber number, const LinkNotice& notice) {
  const Consumer* const consumer = find_link(number);
  if (!consumer) return;
  Consumer::Link& link = *consumer->link;
  if (notice.kind == LinkNotice::Kind::kMoved) return send_grant(*consumer);
  if (notice.kind == LinkNotice::Kind::kAvailable) {
    if (link.credit.take(notice)) output_.send_available(*consumer, notice.available);
    return;
  }
  const bool is_active = notice.kind == LinkNotice::Kind::kActive;
  // A notice may overtake the answer to the subscription, and is then passed on by subscribed().
  const bool is_news = std::exchange(link.is_active, is_active) != is_active || link.takes_turns;
  if (link.takes_turns) link.credit.grant.turn = notice.question;
  if (is_news && !consumer->is_asked_for) tell_activity(*consumer, is_active);
}

void Consumers::tell_activity(const Consumer& consumer, bool is_active) {
  if (consumer.link->takes_turns) return output_.send_turn(consumer, is_active);
  output_.send_activity(consumer, is_active);
}

// ---- readers of streams ----

void Consumers::report_turn(ConsumerNumber number, bool holds, bool is_silent) {
  const Consumer* const consumer = find_link(number);
  if (!consumer) return;
  consumer->link->credit.grant.holds_turn = holds;
  consumer->link->credit.grant.is_suspended = is_silent;
  send_grant(*consumer);
}

void Consumers::count_read(ConsumerNumber number, std::uint64_t messages) {
  if (const Consumer* const consumer = find_link(number))
    client_.shard().routes().give_credit({consumer->queue, consumer->key, messages});
}

void Consumers::cancel_reader(ConsumerNumber number) {
  const Consumer* const consumer = find_link(number);
  if (!consumer) return;
  client_.shard().routes().tell(consumer->queue, CancelCall{consumer->key});
  remove(number);
}

// ---- the consumer timeout ----

void Consumers::time_out(Consumer& consumer, DeliveryTag tag) {
  timed_out_.emplace(tag, consumer.number);
  if (consumer.link->timed_out++ != 0) return;
  consumer.link->credit.grant.is_suspended = true;
  send_grant(consumer);
}

void Consumers::settled_late(DeliveryTag first, DeliveryTag last) {
  for (auto at = timed_out_.lower_bound(first); at != timed_out_.end() && at->first <= last;) {
    const Consumer* const consumer = find_link(at->second);
    at = timed_out_.erase(at);
    if (!consumer || --consumer->link->timed_out != 0) continue;
    consumer->link->credit.grant.is_suspended = false;
    send_grant(*consumer);
  }
}

// ---- direct replies ----

const Consumer* Consumers::consume_replies(std::string_view tag) {
  if (!check_new(tag)) return nullptr;
  Consumer consumer = make({.tag = tag, .no_ack = true});
  const ConsumerNumber number = consumer.number;
  consumer.direct_reply = true;
  consumer.reply_key = random_key();
  consumer.queue_name =
      direct_reply_token({client_.id().connection, client_.channel(), consumer.reply_key},
                         client_.shard().server().cluster.self);
  reply_keys_.emplace(consumer.reply_key, number);
  add(std::move(consumer));
  return find(number);
}

const Consumer* Consumers::of_direct_replies(std::uint64_t key) const {
  if (direct_replies_.is_addressed_by(key)) return find(direct_replies_.number());
  const auto own = reply_keys_.find(key);
  return own == reply_keys_.end() ? nullptr : find(own->second);
}

}  // namespace coney
