#include "broker/client/consumers.h"

#include <algorithm>

#include "broker/access/rules/access_rules.h"
#include "broker/access/rules/declared_name.h"
#include "broker/client/client_events.h"
#include "broker/model/arguments/consumer_arguments.h"
#include "broker/model/arguments/resource_text.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard_stats.h"

namespace coney {

// ---- the list ----

Consumer* Consumers::find_tag(std::string_view tag) const {
  const auto found = tags_.find(tag);
  return found == tags_.end() ? nullptr : found->second;
}

void Consumers::add(Consumer added) {
  const ConsumerNumber number = added.number;
  Consumer& consumer = consumers_.add(number, std::make_unique<Consumer>(std::move(added)));
  tags_.emplace(consumer.tag, &consumer);
  has_new_holder_ = true;
}

void Consumers::announce_end(const Consumer& consumer) {
  if (consumer.is_announced)
    announce_consumer_deleted(client_.connection(), client_.channel(), consumer.tag,
                              consumer.queue_name);
}

void Consumers::remove(ConsumerNumber number) {
  const Consumer* consumer = find(number);
  if (!consumer) return;
  if (ShardStats* stats = client_.shard().stats()) stats->tell(ConsumerClosed{consumer->key});
  announce_end(*consumer);
  tags_.erase(consumer->tag);
  reply_keys_.erase(consumer->reply_key);
  if (consumer->link && consumer->link->timed_out != 0)
    std::erase_if(timed_out_, [number](const auto& each) { return each.second == number; });
  if (!consumer->no_ack) add_other_holder(consumer->queue, consumer->queue_name);
  consumers_.erase(number);
  if (!held_.empty()) go_on_();
}

// ---- consume ----

// False: failed.
bool Consumers::check_new(std::string_view tag) {
  if (!tag.empty() && find_tag(tag)) {
    client_.fail(connection_error(ReplyCode::kNotAllowed,
                                  "attempt to reuse consumer tag '" + std::string(tag) + "'"));
    return false;
  }
  const auto most = client_.shard().config().consumer_max_per_channel;
  if (!most || size() < *most) return true;
  client_.fail(
      connection_error(ReplyCode::kNotAllowed,
                       "reached maximum (" + std::to_string(*most) + ") of consumers per channel"));
  return false;
}

Consumer Consumers::make(const SubscribeRequest& request) {
  Consumer consumer;
  consumer.number = ++last_number_;
  consumer.tag = request.tag.empty() ? "amq.ctag-" + random_name() : std::string(request.tag);
  consumer.no_ack = request.no_ack && !request.has_link_credit;
  if (request.has_link_credit) {
    consumer.link = std::make_unique<Consumer::Link>();
    consumer.link->is_settled_by_protocol = request.no_ack;
    consumer.link->takes_turns = request.reader && !request.reader->group.empty();
  }
  consumer.prefix = output_.delivery_prefix(consumer.tag);
  consumer.key = {client_.id().connection, client_.channel(), consumer.number};
  return consumer;
}

namespace {

void note_beginning(const Consumer& consumer, const QueueAnswer& answer) {
  if (consumer.elsewhere) consumer.elsewhere->has_begun = true;
  if (answer.messages != SubscribeCall::kNotPlaced) consumer.reads_on_at(answer.messages);
}

// A link needs no prefetch. As in RabbitMQ, a stream ignores a link's priority and timeout, because
// each of its consumers gets every message.
auto check_arguments(ClientScope& client, SubscribeRequest& request, QueueType type,
                     std::uint32_t prefetch) {
  const bool is_link = request.has_link_credit;
  if (is_link && type == QueueType::kStream) {
    request.arguments.erase("x-priority");
    request.arguments.erase("x-consumer-timeout");
  }
  auto checked = check_consumer_arguments({client.vhost_name(), request.queue, type,
                                           request.no_ack && !is_link, is_link ? 1 : prefetch,
                                           request.arguments, client.shard().wall_time()});
  if (!checked || !is_link) return checked;
  checked->reading.expression = std::move(request.filter);
  checked->reading.reader = request.reader;
  const amqp::Value* const time = request.arguments.find("x-stream-offset-ms");
  if (const auto milliseconds = time ? time->as_integer() : std::nullopt) {
    checked->reading.start = {StreamStart::Kind::kTime,
                              static_cast<std::uint64_t>(std::max<std::int64_t>(*milliseconds, 0))};
  }
  return checked;
}

// For the management. Null: nobody wants to know.
std::shared_ptr<const ConsumerFacts> facts_of(ClientScope& client, const Consumer& consumer,
                                              SubscribeRequest& request, std::uint32_t prefetch) {
  if (!client.shard().stats()) return nullptr;
  auto facts = std::make_shared<ConsumerFacts>();
  facts->tag = consumer.tag;
  facts->queue = consumer.queue;
  facts->queue_name = consumer.queue_name;
  facts->vhost = client.vhost_name();
  facts->arguments = std::move(request.arguments);
  facts->prefetch_count = prefetch;
  facts->ack_required = !request.no_ack;
  facts->exclusive = request.exclusive;
  facts->timeout = consumer.timeout;
  return facts;
}

}  // namespace

Consumers::Consumers(ClientScope& client, ChannelOutput& output,
                     DirectReplyConsumer& direct_replies)
    : client_(client), output_(output), direct_replies_(direct_replies) {
  const Config& config = client.shard().config();
  if (config.default_prefetch_is_global) {
    limit_->set(config.default_prefetch);
  } else {
    prefetch_ = config.default_prefetch;
  }
}

void Consumers::subscribe(SubscribeRequest request, Subscribed then) {
  if (!check_new(request.tag) || !client_.keep(request.arguments)) return;
  if (request.queue == kDirectReplyQueue && !request.has_link_credit)
    return consume_direct_replies(request, then);
  const CatalogQueue* queue = client_.find_readable_queue(request.queue);
  if (!queue) return;
  auto checked = check_arguments(
      client_, request, parse_queue_type(queue->record->type).value_or(QueueType::kClassic),
      prefetch_);
  if (!checked) return client_.fail(checked.error());
  Consumer consumer = make(request);
  consumer.timeout = checked->timeout;
  consumer.queue = queue->id;
  consumer.queue_name = std::move(request.queue);
  consumer.stream = queue->settings->type == QueueType::kStream;
  const std::int64_t priority = std::clamp<std::int64_t>(checked->priority, INT32_MIN, INT32_MAX);
  SubscribeCall call{
      consumer.key,
      {gate(), request.no_ack, request.exclusive, static_cast<std::int32_t>(priority),
       request.no_ack ? 0u : prefetch_, checked->cancel_on_failover},
      nullptr};
  if (consumer.link) call.options = link_options(std::move(call.options));
  if (consumer.stream) {
    call.reading = std::make_unique<const StreamReading>(std::move(checked->reading));
  }
  if (node_of(queue->id.shard) != NodeNumber{}) {
    consumer.elsewhere = std::make_unique<Consumer::Subscription>(
        Consumer::Subscription{queue->stored_id, call.options, {}});
    if (call.reading) consumer.elsewhere->reading = *call.reading;
  }
  auto facts = facts_of(client_, consumer, request, consumer.link ? 0 : prefetch_);
  ask_queue(std::move(consumer), std::move(call), std::move(then), std::move(facts));
}

void Consumers::ask_queue(Consumer consumer, SubscribeCall call, Subscribed then,
                          std::shared_ptr<const ConsumerFacts> facts) {
  const ConsumerNumber number = consumer.number;
  const QueueId queue = consumer.queue;
  std::string name = consumer.queue_name;
  consumer.is_asked_for = true;
  add(std::move(consumer));
  client_.ask_named(
      std::move(name), queue, std::move(call),
      [this, number, then = std::move(then), facts = std::move(facts)](QueueAnswer& answer) {
        Consumer* started = find(number);
        if (started && answer.status == QueueStatus::kOk) note_beginning(*started, answer);
        if (started) subscribed(*started, answer.status, then, facts);
      });
}

void Consumers::subscribed(Consumer& consumer, QueueStatus status, const Subscribed& then,
                           const std::shared_ptr<const ConsumerFacts>& facts) {
  if (status != QueueStatus::kOk) {
    const std::string name = consumer.queue_name;
    remove(consumer.number);
    if (status == QueueStatus::kNoLeader) return client_.fail_without_leader(name);
    if (status != QueueStatus::kExclusiveUse) return client_.fail_without_queue(name);
    return client_.fail(channel_error(
        ReplyCode::kAccessRefused, queue_text(name, client_.vhost_name()) + " in exclusive use"));
  }
  if (facts) {
    client_.shard().stats()->tell(ConsumerOpened{consumer.key, facts});
    announce_consumer_created(client_.connection(), client_.channel(), *facts);
    consumer.is_announced = true;
  }
  then(consumer);
  consumer.is_asked_for = false;
  if (consumer.link && consumer.link->is_active) tell_activity(consumer, *consumer.link->is_active);
  consumer.is_cancelled ? cancelled_by_queue(consumer.number) : resume(consumer);
}

void Consumers::consume_direct_replies(const SubscribeRequest& request, const Subscribed& then) {
  if (!request.no_ack) {
    return client_.fail(
        channel_error(ReplyCode::kPreconditionFailed, "reply consumer cannot acknowledge"));
  }
  if (find(direct_replies_.number())) {
    return client_.fail(
        channel_error(ReplyCode::kPreconditionFailed, "reply consumer already set"));
  }
  Consumer consumer = make(request);
  consumer.direct_reply = true;
  direct_replies_.start(client_.id(), consumer.number, client_.shard().server().cluster.self);
  then(consumer);
  add(std::move(consumer));
}

// ---- cancel ----

void Consumers::cancel(std::string_view tag, const std::function<void()>& then, Outstanding held) {
  Consumer* consumer = find_tag(tag);
  if (!consumer) return then();
  const ConsumerNumber number = consumer->number;
  if (consumer->direct_reply) {
    remove(number);
    return then();
  }
  consumer->elsewhere.reset();  // It must not subscribe again if the queue's node is lost now.
  // What is on its way from the queue still reaches the client, in front of the answer.
  client_.ask(consumer->queue, CancelCall{consumer->key, held},
              [this, then, number, queue = consumer->queue, name = consumer->queue_name,
               asked_at = ChangeLog::Clock::now()](QueueAnswer& result) {
                remove(number);
                if (!result.delete_now) return then();
                client_.delete_unused_queue(queue, name, asked_at, then);
              });
}

// A client that waits for the answer to its subscription gets that first.
void Consumers::cancelled_by_queue(ConsumerNumber number) {
  Consumer* consumer = find(number);
  if (!consumer) return;
  consumer->is_cancelled = true;
  if (consumer->is_asked_for) return;
  if (client_.connection().identity().consumer_cancel_notify) output_.send_cancel(*consumer);
  remove(number);
}

void Consumers::cancel_forbidden() {
  std::vector<ConsumerNumber> forbidden;
  consumers_.visit([&](const Consumer& consumer) {
    const Question reads = queue_question(client_.vhost_name(), Access::kRead, consumer.queue_name);
    if (!consumer.direct_reply && client_.rights().find(reads) != true)
      forbidden.push_back(consumer.number);
  });
  for (const ConsumerNumber number : forbidden) {
    const Consumer& consumer = *find(number);
    client_.shard().routes().tell(consumer.queue, CancelCall{consumer.key});
    cancelled_by_queue(number);
  }
}

void Consumers::node_lost(NodeNumber node) {
  std::vector<ConsumerNumber> lost;
  consumers_.visit([&](const Consumer& consumer) {
    if (node_of(consumer.queue.shard) == node) lost.push_back(consumer.number);
  });
  for (const ConsumerNumber number : lost) {
    if (!subscribe_again(*find(number))) cancelled_by_queue(number);
  }
}

// The queue has got mirrors since. What the consumer had is delivered again. False: it has none.
bool Consumers::subscribe_again(Consumer& consumer) {
  const auto before = std::move(consumer.elsewhere);
  const Vhost* vhost = client_.catalog().find_vhost(client_.vhost_name());
  const CatalogQueue* queue = vhost ? vhost->find_queue(consumer.queue_name) : nullptr;
  if (!before || !queue || queue->stored_id != before->queue || queue->members.size() < 2)
    return false;
  if (!before->has_begun || before->options.cancel_on_failover) return false;
  const auto is_its = [&consumer](const DeliverMail& mail) {
    return mail.consumer == consumer.key;
  };
  held_.erase(std::remove_if(held_.begin(), held_.end(), is_its), held_.end());
  consumer.queue = queue->id;
  SubscribeCall call{consumer.key, before->options, nullptr};
  if (before->reading) call.reading = std::make_unique<const StreamReading>(*before->reading);
  // Grants do not wait with the subscription for a leader, so the credit is given afterwards.
  if (consumer.link) call.link.sent = consumer.link->credit.sent;
  // The client has asked nothing, so its connection does not wait; this runs on the queue's shard.
  Shard* const there = client_.shard().server().shards[index_of(queue->id.shard)];
  const auto then = [there, is_link = consumer.link != nullptr,
                     turn = ConsumerTurn{queue->id, consumer.key}](const QueueAnswer& answer) {
    if (answer.status != QueueStatus::kOk) return there->cancel_consumer(turn.consumer);
    there->post(turn.queue.shard, ResumeMail{{turn}});
    if (is_link) there->notify(turn.consumer, {.kind = LinkNotice::Kind::kMoved});
  };
  client_.shard().routes().tell(queue->id, std::move(call), {.then = then});
  return true;
}

std::function<void()> Consumers::cancel_all(std::function<void()> then) {
  const bool waits = static_cast<bool>(then);
  auto left = std::make_shared<std::size_t>(1);
  std::function<void()> done = [left, then = std::move(then)] {
    if (--*left == 0 && then) then();
  };
  tags_.clear();
  timed_out_.clear();
  reply_keys_.clear();
  const auto consumers = std::exchange(consumers_, {});
  consumers.visit([&](const Consumer& consumer) {
    announce_end(consumer);
    if (consumer.direct_reply) return;
    const CancelCall call{consumer.key, Outstanding::kReturned};
    if (!waits) return client_.shard().routes().tell(consumer.queue, call);
    ++*left;
    client_.ask(consumer.queue, call,
                [this, done, queue = consumer.queue, name = consumer.queue_name,
                 asked_at = ChangeLog::Clock::now()](QueueAnswer& answer) {
                  if (!answer.delete_now) return done();
                  client_.delete_unused_queue(queue, name, asked_at, done);
                });
  });
  return done;
}

// ---- room for deliveries ----

const std::shared_ptr<ConsumerGate>& Consumers::gate() {
  if (!gate_) {
    gate_ = std::make_shared<ConsumerGate>(
        ConsumerGate{client_.connection().delivery_window(), limit_});
  }
  return gate_;
}

void Consumers::resume(const Consumer& consumer) {
  if (!consumer.direct_reply) client_.shard().routes().resume({consumer.queue, consumer.key});
}

// Another one first each time: there may be room for one only. Under a global prefetch none may
// overtake those before it, wherever their queues live; otherwise the shards need not wait for each
// other.
void Consumers::resume_all() {
  if (!held_.empty()) go_on_();
  const std::size_t first = next_resumed_++;
  if (!limit_->active()) {
    return consumers_.visit_from(first, [this](const Consumer& consumer) { resume(consumer); });
  }
  std::vector<ConsumerTurn> turns;
  turns.reserve(consumers_.size());
  consumers_.visit_from(first, [&turns](const Consumer& consumer) {
    if (!consumer.direct_reply) turns.push_back({consumer.queue, consumer.key});
  });
  std::ranges::reverse(turns);
  client_.shard().routes().resume(std::move(turns));
}

bool Consumers::hold_back(const Consumer& consumer, DeliverMail& mail) {
  if (consumer.no_ack || consumer.stream || !limit_->active()) return false;
  assert(mail.messages.size() == 1);
  if (mail.limited) return false;
  mail.limited = held_.empty() && limit_->take();
  if (mail.limited) return false;
  held_.push_back(std::move(mail));
  return true;
}

std::optional<DeliverMail> Consumers::next_held() {
  auto next = std::ranges::find_if(
      held_, [this](const DeliverMail& mail) { return !find(mail.consumer.number); });
  if (next == held_.end()) {
    next = held_.begin();
    if (next == held_.end()) return std::nullopt;
    if (limit_->active() && !limit_->take()) return std::nullopt;
    next->limited = limit_->active();
  }
  DeliverMail mail = std::move(*next);
  held_.erase(next);
  return mail;
}

// ---- who has deliveries ----

Consumers::Holder Consumers::find_holder(ConsumerNumber number, QueueId queue) {
  if (Consumer* consumer = find(number)) return {&consumer->allowance, consumer};
  const auto other = other_holders_.find(queue);
  return {other == other_holders_.end() ? nullptr : &other->second.allowance, nullptr};
}

void Consumers::add_other_holder(QueueId queue, std::string_view queue_name) {
  const auto [holder, is_new] = other_holders_.try_emplace(queue);
  if (!is_new) return;
  holder->second.queue_name = queue_name;
  has_new_holder_ = true;
}

void Consumers::measure(ChannelGauges& gauges) const {
  gauges.consumers = static_cast<std::uint32_t>(consumers_.size());
  gauges.prefetch_count = prefetch_;
  gauges.global_prefetch_count = static_cast<std::uint32_t>(limit_->limit());
}

}  // namespace coney
