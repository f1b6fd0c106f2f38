#include "broker/protocols/stream/readers.h"

#include <algorithm>

#include "broker/access/rules/super_streams.h"
#include "broker/base/log/log.h"
#include "broker/config/config.h"
#include "broker/protocols/stream/stream_lookup.h"

namespace coney::stream_protocol {

// ---- subscribing ----

void Readers::subscribe(const Subscribe& request) {
  const CatalogQueue* stream = find_permitted_stream(client_, request.stream, Access::kRead);
  if (!stream) return;
  if (has(request.subscription)) return wire().reply(Code::kSubscriptionExists);
  std::optional<SubscriptionOptions> options = SubscriptionOptions::of(request.properties);
  if (!options || request.start.kind == OffsetSpec::Kind::kNone)
    return wire().reply(Code::kPreconditionFailed);
  Checked checked{request, std::move(*options), stream->id};
  if (!checked.options.group.empty()) return join_group(std::move(checked));
  ask_stream(client_, *stream, {FindStart{start_of(request.start)}},
             [this, checked](const StreamAnswer& start) { consume(checked, start); });
}

// As in RabbitMQ, the members of a group have to agree on the stream's place in a super stream.
void Readers::join_group(Checked checked) {
  if (const auto super_stream = checked.options.super_stream)
    checked.partition = partition_index(client_.vhost(), *super_stream, checked.request.stream);
  client_.ask(
      checked.stream, StreamCall{InspectStream{}}, [this, checked](const QueueAnswer& answer) {
        const auto disagrees = [&checked](const GroupMember& member) {
          return member.group == checked.options.group && member.partition != checked.partition;
        };
        if (answer.stream && std::ranges::any_of(answer.stream->members, disagrees))
          return wire().reply(Code::kPreconditionFailed);
        consume(checked, {});
      });
}

void Readers::consume(const Checked& checked, const StreamAnswer& start) {
  client_.authorise([this, checked, start] {
    const Subscribe& request = checked.request;
    const CatalogQueue* stream = find_stream(client_.vhost(), request.stream);
    if (!stream) return wire().reply(Code::kStreamDoesNotExist);
    if (stream->id != checked.stream) return wire().reply(Code::kStreamNotAvailable);
    // The arguments only describe the consumer, and those with "x-" would have a meaning.
    Properties shown = request.properties;
    std::erase_if(shown, [](const Property& each) { return each.key.starts_with("x-"); });
    const std::string tag = "stream.subid-" + std::to_string(request.subscription);
    consumers_.subscribe({.queue = stream->record->name,
                          .tag = tag,
                          .no_ack = true,
                          .arguments = table_of(shown),
                          .has_link_credit = true,
                          .reader = StreamReader{std::string(checked.options.group),
                                                 checked.partition, client_.shard().wall_time()}},
                         [this, checked, start, stream = *stream](const Consumer& consumer) {
                           Subscription& added = add(checked, stream, consumer.number);
                           wire().reply(Code::kOk);
                           if (!added.turn) added.feed->begin(start);
                         });
  });
}

Readers::Subscription& Readers::add(const Checked& checked, const CatalogQueue& stream,
                                    ConsumerNumber consumer) {
  const Subscribe& request = checked.request;
  StreamUse& use = uses_.of(stream);
  if (use.subscriptions++ == 0 || !use.has_replica)
    use.has_replica = has_replica_here(stream, client_.shard());
  Subscription& added = subscriptions_[request.subscription] = {
      {.id = request.subscription, .stream = use.name, .consumer = consumer},
      &use,
      start_of(request.start),
      std::make_unique<StreamFeed>(context_, request.subscription, stream.id, use,
                                   checked.options.filter)};
  for (const auto& [key, value] : request.properties)
    added.facts.properties.emplace_back(key, value);
  if (!checked.options.group.empty()) added.turn.emplace();
  added.feed->add_credit(request.credit);
  return added;
}

// Version 2 of Deliver is the only choice that the broker has.
void Readers::agree_on_versions(const CommandVersions& request) {
  for (const VersionRange& range : request.versions) {
    if (range.key == Key::kDeliver) context_.deliver_version = range.highest >= 2 ? 2 : 1;
  }
}

// ---- messages ----

// As in RabbitMQ, a consumer that is not active gets an error, and keeps the credit.
void Readers::add_credit(const Credit& credit) {
  const auto subscription = subscriptions_.find(credit.subscription);
  if (subscription == subscriptions_.end())
    return wire().send(CreditAnswer{Code::kSubscriptionDoesNotExist, credit.subscription});
  StreamFeed& feed = *subscription->second.feed;
  if (!feed.has_begun()) wire().send(CreditAnswer{Code::kPreconditionFailed, credit.subscription});
  feed.add_credit(credit.credit);
}

// The subscriptions take turns with one chunk each.
void Readers::deliver() {
  auto next = subscriptions_.upper_bound(last_served_);
  for (std::size_t idle = 0; idle != subscriptions_.size(); ++next) {
    if (next == subscriptions_.end()) next = subscriptions_.begin();
    const bool has_delivered = next->second.feed->deliver_chunk();
    idle = has_delivered ? 0 : idle + 1;
    if (has_delivered) last_served_ = next->first;
  }
  for (auto& [id, subscription] : subscriptions_) subscription.feed->ask();
}

void Readers::report_count(Subscription& subscription) {
  if (const std::uint64_t messages = subscription.feed->take_count())
    consumers_.count_read(subscription.facts.consumer, messages);
}

// ---- groups ----

Readers::Subscription* Readers::find(ConsumerNumber consumer) {
  for (auto& [id, subscription] : subscriptions_) {
    if (subscription.facts.consumer == consumer) return &subscription;
  }
  return nullptr;
}

// The next member begins at the stored offset, which therefore has to reach the stream first.
void Readers::report_turn(const Subscription& subscription) {
  const GroupTurn& turn = subscription.turn.value();
  if (!turn.holds()) offsets_.send_all_of(subscription.stream->name);
  consumers_.report_turn(subscription.facts.consumer, turn.holds(), turn.is_silent());
}

void Readers::change_turn(ConsumerNumber consumer, bool is_active) {
  Subscription* const subscription = find(consumer);
  if (!subscription || !subscription->turn) return;
  if (subscription->turn->is_active() != is_active) {
    subscription->feed->stop();
    subscription->turn->change(++last_correlation_, client_.shard().now());
    wire().send(ConsumerUpdate{last_correlation_, subscription->facts.id, is_active});
  }
  report_turn(*subscription);
}

// As in RabbitMQ, the answer's code has no effect.
void Readers::take(const ConsumerUpdateAnswer& answer) {
  for (auto& [id, subscription] : subscriptions_) {
    if (!subscription.turn || !subscription.turn->take_answer(answer.correlation)) continue;
    const bool has_start = answer.start.kind != OffsetSpec::Kind::kNone;
    if (subscription.turn->is_active())
      subscription.feed->begin(has_start ? start_of(answer.start) : subscription.start);
    return report_turn(subscription);
  }
}

void Readers::tick() {
  const auto patience = client_.config().stream.hand_over_timeout;
  for (auto& [id, subscription] : subscriptions_) {
    subscription.feed->tick();
    report_count(subscription);
    if (!subscription.turn ||
        !subscription.turn->fall_silent_after(patience, client_.shard().now()))
      continue;
    log::warning(log::Category::kConnection,
                 "connection {}: subscription {} to stream '{}' has not answered a consumer "
                 "update, so its group goes on without it",
                 client_.connection().identity().title(), id, subscription.stream->name);
    report_turn(subscription);
  }
}

bool Readers::is_overdue() const {
  return std::ranges::any_of(subscriptions_, [this](const auto& each) {
    const std::optional<GroupTurn>& turn = each.second.turn;
    return turn && turn->has_waited(client_.config().stream.request_timeout, client_.shard().now());
  });
}

// ---- the end ----

// As in RabbitMQ, an active consumer is not told to stop, and its group goes on at once.
Readers::ById::iterator Readers::end(ById::iterator subscription) {
  Subscription& ending = subscription->second;
  report_count(ending);
  offsets_.send_all_of(ending.stream->name);
  consumers_.cancel_reader(ending.facts.consumer);
  --ending.stream->subscriptions;
  return subscriptions_.erase(subscription);
}

void Readers::unsubscribe(const Unsubscribe& request) {
  const auto subscription = subscriptions_.find(request.subscription);
  if (subscription == subscriptions_.end()) return wire().reply(Code::kSubscriptionDoesNotExist);
  end(subscription);
  wire().reply(Code::kOk);
}

// The subscription stays until the StreamWatch tells the client.
void Readers::cancelled(ConsumerNumber consumer) {
  Subscription* const subscription = find(consumer);
  if (!subscription) return;
  subscription->feed->stop();
  uses_.end_now(*subscription->stream);
}

void Readers::end_all_of(const StreamUse& stream) {
  for (auto each = subscriptions_.begin(); each != subscriptions_.end();)
    each = each->second.stream == &stream ? end(each) : std::next(each);
}

void Readers::clear() {
  for (auto& [id, subscription] : subscriptions_) {
    report_count(subscription);
    --subscription.stream->subscriptions;
  }
  subscriptions_.clear();
}

std::vector<StreamSubscriptionState> Readers::states() const {
  std::vector<StreamSubscriptionState> states;
  states.reserve(subscriptions_.size());
  for (const auto& [id, subscription] : subscriptions_) {
    StreamSubscriptionState& state = states.emplace_back(subscription.facts);
    subscription.feed->describe(state);
    if (const std::optional<GroupTurn>& turn = subscription.turn)
      state.activity = turn->is_active() ? StreamActivity::kSingleActive : StreamActivity::kWaiting;
  }
  return states;
}

}  // namespace coney::stream_protocol
