#include "broker/client/router.h"

#include "broker/access/rules/access_rules.h"
#include "broker/access/rules/publish_rules.h"
#include "broker/client/channel_trace.h"
#include "broker/client/client_tap.h"
#include "broker/model/arguments/queue_traits.h"
#include "broker/model/message/expiration.h"
#include "broker/model/message/trailer_fields.h"
#include "broker/queue/storage/shard_storage.h"
#include "broker/shard/peer_links.h"
#include "broker/shard/server_context.h"

namespace coney {

// ---- where it goes ----

// Whether publish() has passed a message that differed from this plain one only in ways that no
// check looks at.
inline bool Router::is_permitted(const Envelope& envelope) {
  if (permitted_.version != client_.catalog().version() ||
      envelope.exchange != permitted_.exchange->record->name)
    return false;
  if (permitted_.checks_keys) {
    if (envelope.path.size() > envelope.routing_key.size()) return false;
    return client_.rights().find(topic_question(client_, client_.vhost_name(), Access::kWrite,
                                                envelope.exchange, envelope.routing_key)) == true;
  }
  return !permitted_.exchange->is_default() ||
         !parse_direct_reply_token(envelope.routing_key, client_.shard().server().cluster.self);
}

bool Router::route_permitted(const Envelope& envelope) {
  if (!is_permitted(envelope)) return false;
  const bool by_keys =
      find_queues(*permitted_.vhost, *permitted_.exchange, {&envelope.routing_key, 1}, envelope);
  const std::shared_ptr<ExchangeCounters>& counters = permitted_.counters;
  if (counters != route_.exchange || routed_ != route_.queues) {
    end_batch();
    take_route(counters);
  }
  route_.version = by_keys ? permitted_.version : 0;
  return true;
}

// Fills routed_. Returns whether the keys alone have decided.
bool Router::find_queues(const Vhost& vhost, const Exchange& exchange,
                         std::span<const std::string_view> keys, const Envelope& envelope) {
  const amqp::PropertyList& properties = *envelope.properties;
  RoutingCatalog& catalog = client_.catalog();
  const bool by_keys = catalog.route(vhost, exchange,
                                     {.keys = keys,
                                      .headers = properties.headers.value_or(std::string_view{}),
                                      .properties = &properties,
                                      .path = envelope.path},
                                     routed_);
  // A queue whose node is away refuses the message, which is neither confirmed nor unroutable.
  route_.has_absent_queues = !catalog.last_missed().empty();
  if (route_.has_absent_queues && catalog.has_missed_owed_queue()) routed_.emplace_back();
  return by_keys;
}

MaybeError Router::check(const Envelope& envelope) {
  std::vector<std::string_view> keys{envelope.routing_key};
  return check(envelope, client_.vhost().find_exchange(envelope.exchange), keys);
}

// Adds the keys of CC and BCC.
MaybeError Router::check(const Envelope& envelope, const Exchange* exchange,
                         std::vector<std::string_view>& keys) {
  if (auto error = check_message_size(client_.config(), envelope.body_size)) return error;
  const ExchangeRecord* record = exchange ? exchange->record.get() : nullptr;
  if (auto error = check_publish_to(client_, client_.vhost_name(), envelope.exchange, record))
    return error;
  if (!envelope.properties) return connection_error(ReplyCode::kInternalError, "");
  if (envelope.properties->reply_to == kDirectReplyQueue && reply_address().empty())
    return channel_error(ReplyCode::kPreconditionFailed, "fast reply consumer does not exist");
  if (auto error = check_message(client_, *record, *envelope.properties, keys)) return error;
  const std::string uncut = uncut_key(envelope.routing_key, envelope.path);
  if (uncut.empty()) return std::nullopt;
  return check_routing_keys(client_, *record, std::array<std::string_view, 1>{uncut});
}

namespace {

std::vector<DirectReplyAddress> requesters_among(std::span<const std::string_view> keys,
                                                 NodeNumber self) {
  std::vector<DirectReplyAddress> requesters;
  for (const std::string_view key : keys) {
    if (const auto address = parse_direct_reply_token(key, self)) requesters.push_back(*address);
  }
  return requesters;
}

}  // namespace

void Router::publish(const Envelope& envelope, const std::function<MessageRef()>& take_message) {
  end_batch();
  std::vector<std::string_view> keys{envelope.routing_key};
  const Exchange* const found = client_.vhost().find_exchange(envelope.exchange);
  if (!client_.passes(check(envelope, found, keys))) return;
  const Exchange& exchange = *found;
  std::vector<DirectReplyAddress> requesters;
  if (exchange.is_default())
    requesters = requesters_among(keys, client_.shard().server().cluster.self);
  RoutingCatalog& catalog = client_.catalog();
  const Vhost& vhost = client_.vhost();
  const bool by_keys = find_queues(vhost, exchange, keys, envelope);
  take_route(route_.exchange && route_.exchange->record == exchange.record
                 ? route_.exchange
                 : catalog.counters_of(exchange));
  // Only what depends on exchange and key alone may be kept.
  const bool tracing = catalog.tracing() && vhost.tracing;
  const bool stays = by_keys && requesters.empty() && envelope.is_plain && !tracing;
  route_.version = stays ? catalog.version() : 0;
  if (!tracing && (permitted_.version != catalog.version() || permitted_.exchange != &exchange)) {
    permitted_ = {catalog.version(), &vhost, &exchange, restricts_keys(client_, *exchange.record),
                  route_.exchange};
  }
  MessageRef message = take_message();
  if (const auto& expiration = envelope.properties->expiration)
    message = with_expiry_time(std::move(message), *expiration);
  if (tracing) trace_published(client_, *message, keys);
  dispatch(std::move(message), envelope.mandatory, requesters);
}

// Some consumers are told how long a message has left, which only its queue would know otherwise.
MessageRef Router::with_expiry_time(MessageRef message, std::string_view expiration) {
  const auto tells_expiry = [](const CatalogQueue* to) {
    return traits_of(*to->record).tells_expiry;
  };
  if (!message->trailer().empty() ||
      std::ranges::none_of(client_.catalog().last_routed(), tells_expiry))
    return message;
  const auto milliseconds = static_cast<std::uint64_t>(parse_expiration(expiration)->count());
  return expiring_at(*message, client_.shard().wall_time() + milliseconds);
}

// The next messages go to this exchange, and from there to the queues in routed_.
void Router::take_route(const std::shared_ptr<ExchangeCounters>& exchange) {
  if (exchange == route_.exchange && routed_ == route_.queues) return;
  assert(batch_.empty());
  stats_.published_by(route_.exchange, route_.queues);
  route_.exchange = exchange;
  route_.queues.swap(routed_);
  const std::size_t queues = route_.queues.size();
  const auto lasts = [](const CatalogQueue* to) {
    return to->record->durable && !to->record->exclusive;
  };
  // The link to an older node carries a copy for each queue.
  const bool links_share =
      queues > 1 &&
      versions_of(client_.shard().server().cluster.links).all_have(link_version::kPieces);
  const auto copies = [links_share](const CatalogQueue* to) {
    return !links_share || !to->members.empty() || to->settings->type != QueueType::kClassic;
  };
  const auto count = [this](const auto& holds) {
    return static_cast<std::size_t>(std::ranges::count_if(client_.catalog().last_routed(), holds));
  };
  route_.has_lasting_queues = queues > 1 && count(lasts) > 1;
  route_.batch_limit = queues > 1 ? BatchLimit(queues, count(copies)) : BatchLimit();
  if (const std::int64_t rate = client_.connection().quota().publish_rate; rate > 0)
    route_.batch_limit.fit_to_rate(static_cast<std::size_t>(rate));
}

// ---- on its way ----

// The connection reads more slowly when queues or the disk cannot keep up.
inline PublishProgress Router::pass_on(MessageBatch&& messages, std::span<const QueueId> queues,
                                       PublishSequence first, bool may_share_body) {
  ClientConnection& connection = client_.connection();
  Shard& shard = connection.shard();
  for (const QueueId queue : queues) connection.affinity().note(queue.shard, messages.size());
  const PublishId id{connection.id(), client_.channel(), first};
  PublishProgress progress =
      shard.routes().publish(queues, std::move(messages), id, client_.vhost_name(), may_share_body);
  FlowControl& flow = connection.flow();
  flow.mailed(progress.mailed);
  if (progress.pace != Pace::kFree) flow.keep_pace(progress.pace);
  if (shard.storage().was_congested() && flow.wait_for_storage())
    shard.connections().wait_for_storage(connection.id());
  return progress;
}

void Router::send(MessageBatch&& messages, const std::vector<QueueId>& queues) {
  if (client_.shard().tap()) [[unlikely]]
    tap_published(client_, messages.all(), queues);
  const std::uint32_t count = messages.size();
  const PublishProgress progress =
      pass_on(std::move(messages), queues, wants_answers() ? last_sequence() + 1 : 0,
              route_.has_lasting_queues || &queues != &route_.queues);
  if (tracks_confirms()) await_confirms(progress.answers, count);
  if (uncommitted_.transactional) {
    committed_ += count;
    awaited_ += std::uint64_t{progress.answers} * count;
  }
  if (queues.size() != 1) last_fanned_out_ = last_sequence();
  for (const ConfirmMail& confirm : progress.at_once) settle(confirm);
}

void Router::send_batch() {
  client_.connection().count_published(batch_.size());
  stats_.published(route_.exchange, route_.queues.size(), batch_.size());
  send(std::exchange(batch_, {}), route_.queues);
}

void Router::dispatch(MessageRef&& message, bool mandatory, Requesters requesters) {
  mandatory = mandatory && !route_.has_absent_queues;
  client_.connection().count_published(1);
  stats_.published(route_.exchange, route_.queues.size(), 1);
  client_.shard().counters().count_messages(protocol_, message->body().size(), 1);
  if (uncommitted_.transactional) {
    const std::size_t size =
        message->size() + sizeof(Uncommitted::Publish) + route_.queues.size() * sizeof(QueueId);
    if (!client_.keep(uncommitted_.share, size)) return;
    uncommitted_.publishes.push_back(
        {std::move(message), route_.queues, {requesters.begin(), requesters.end()}, mandatory});
    return;
  }
  if (!requesters.empty()) send_direct_replies(message, requesters);
  if (!route_.queues.empty()) return send(std::move(message), route_.queues);
  send_to_no_queue(message, requesters, mandatory);
}

void Router::publish(Uncommitted::Publish& work) {
  end_batch();
  send_direct_replies(work.message, work.requesters);
  if (!work.queues.empty()) return send(std::move(work.message), work.queues);
  send_to_no_queue(work.message, work.requesters, work.mandatory);
}

// The confirm is awaited first, because a stream may confirm a duplicate while it takes the run.
PublishSequence Router::publish_run(QueueId stream, MessageRef run, std::uint32_t messages) {
  assert(tracks_confirms() && messages != 0);
  stats_.published_to(stream, messages);
  client_.connection().count_published(messages);
  client_.connection().affinity().note(stream.shard, messages - 1);
  further_unconfirmed_ += messages - 1;
  await_confirms(1, 1);
  const PublishSequence sequence = last_sequence();
  const PublishProgress progress = pass_on(std::move(run), {&stream, 1}, sequence, false);
  if (progress.answers == 0) confirms_.settle(sequence - before_, true);
  for (const ConfirmMail& confirm : progress.at_once) settle(confirm);
  return sequence - before_;
}

void Router::await_confirms(std::uint32_t answers, std::uint32_t count) {
  const PublishSequence sequence = confirms_.publish(answers, count);
  if (watched_ == 0) {
    watched_ = sequence;
    watched_since_ = client_.shard().now();
  }
}

void Router::send_to_no_queue(const MessageRef& message, Requesters requesters, bool mandatory) {
  if (requesters.empty()) {
    // The cluster may have a queue for it that this node has not heard of.
    const PeerLinks* links = client_.shard().server().cluster.links;
    if (links && !links->has_current_definitions()) return send(MessageRef(message), {QueueId{}});
    stats_.unroutable(*message, mandatory);
    if (client_.shard().tap())
      tap_published(client_, {&message, 1}, {}, mandatory ? "returned" : "");
    if (mandatory) output_.send_return(message);
  } else if (client_.shard().tap()) {
    tap_published(client_, {&message, 1}, {}, MessageStep::kDirectReply);
  }
  if (tracks_confirms()) confirms_.publish(0);
}

void Router::send_direct_replies(const MessageRef& message, Requesters requesters) {
  Shard& shard = client_.shard();
  for (const DirectReplyAddress& to : requesters) {
    if (!shard.exists(to.connection.shard)) continue;
    shard.post(to.connection.shard, DirectReplyMail{to.connection, to.channel, to.key, message});
  }
}

// ---- confirms ----

bool Router::select_confirms() {
  end_batch();
  if (!uncommitted_.transactional) return confirm_mode_ = true;
  client_.fail(
      channel_error(ReplyCode::kPreconditionFailed, "cannot switch from tx to confirm mode"));
  return false;
}

// As in RabbitMQ, a queue that is deleted while a message is on its way confirms that message. A
// shovel would lose it, and therefore asks for a nack. A message that may have gone to other queues
// too gets none, because those would receive it twice.
bool Router::counts_as_stored(const ConfirmMail& mail) const {
  if (!mail.is_of_deleted_queue()) return mail.accepted;
  return !client_.connection().identity().nack_for_deleted_queue ||
         mail.first.sequence <= last_fanned_out_;
}

void Router::settle(const ConfirmMail& mail) {
  const PublishSequence end = mail.first.sequence + mail.count;
  const PublishSequence first = std::max(mail.first.sequence, before_ + 1);
  if (first >= end) return;
  const bool is_stored = counts_as_stored(mail);
  if (uncommitted_.transactional) {
    awaited_ -= end - first;
    has_refusal_ = has_refusal_ || !is_stored;
  } else {
    if (!is_stored) [[unlikely]]
      output_.note_refusal(first - before_, static_cast<std::uint32_t>(end - first),
                           mail.refused_by, mail.refusal);
    confirms_.settle(first - before_, end - before_, is_stored);
  }
}

void Router::send_confirms() {
  if (watched_ != 0 && confirms_.is_settled(watched_)) measure_latency();
  confirms_.flush(
      [this](PublishSequence last, bool multiple) { output_.send_confirm(last, multiple, true); },
      [this](PublishSequence last, bool multiple) { output_.send_confirm(last, multiple, false); });
}

void Router::measure_latency() {
  Shard& shard = client_.shard();
  shard.counters().confirm_latency.add(shard.now() - watched_since_);
  watched_ = 0;
}

// ---- statistics ----

void Router::measure(ChannelGauges& gauges) const {
  gauges.messages_unconfirmed = confirms_.open_count() + further_unconfirmed_;
  gauges.confirm = confirm_mode_;
}

void Router::count() {
  stats_.published_by(route_.exchange, route_.queues);
  stats_.confirmed(confirms_.accepted() + further_confirmed_);
}

}  // namespace coney
