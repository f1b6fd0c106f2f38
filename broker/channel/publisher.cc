#include "broker/channel/publisher.h"

#include "broker/channel/channel_trace.h"
#include "broker/channel/client_checks.h"
#include "broker/channel/content_frames.h"
#include "broker/login/claimed_user.h"
#include "broker/message/cc_header.h"
#include "broker/message/expiration.h"
#include "broker/shard/peer_links.h"
#include "broker/shard/server_context.h"
#include "broker/storage/shard_storage.h"

namespace coney {

namespace {

// `bytes`: of one message for all its queues. A batch stays in the processor's cache, and does not
// go far beyond the connection's credit: for queues of other nodes it is copied.
std::size_t longest_batch(std::size_t bytes) {
  constexpr std::size_t kMessages = 256, kBytes = std::size_t{1} << 20;
  return bytes * kMessages <= kBytes ? kMessages : kBytes / bytes + 1;
}

// Frames that are the same as `frames`, the last message's, but for the bytes of the body need no
// second look. Adds such messages from the beginning of `bytes`, and drops them there.
void take_twins(std::string_view frames, std::string_view& bytes, MessageBatch& batch,
                std::size_t most) {
  const Message& last = *batch.all().back();
  const std::size_t size = last.body().size();
  const std::string_view front = frames.substr(0, frames.size() - size - 1);
  while (batch.size() < most && bytes.size() >= frames.size() &&
         bytes[frames.size() - 1] == frames.back() && bytes.starts_with(front)) {
    batch.add(MessageBuilder::like(last, {bytes.data() + front.size(), size}));
    bytes.remove_prefix(frames.size());
  }
}

}  // namespace

std::size_t Publisher::take_batch(std::string_view bytes, std::uint32_t max_payload) {
  const IncomingMessage::Rules rules{client_.shard().config().max_message_size,
                                     direct_replies_.address()};
  std::string_view left = bytes;
  // Empty: another frame is next.
  const auto next = [&left, max_payload, channel = client_.channel() ](amqp::FrameType type)
      __attribute__((always_inline)) {
    const amqp::FrameRead read = amqp::read_frame(left, max_payload);
    if (read.status != amqp::FrameStatus::kFrame || read.frame.channel != channel ||
        read.frame.type != static_cast<std::uint8_t>(type))
      return std::string_view();
    left.remove_prefix(read.consumed);
    return read.frame.payload;
  };
  std::size_t taken = 0;
  MessageBatch batch;
  while (!client_.closing() && client_.connection().takes_messages()) {
    const std::string_view method = next(amqp::FrameType::kMethod);
    if (method.empty()) break;
    const std::string_view header = next(amqp::FrameType::kHeader);
    const std::string_view body = next(amqp::FrameType::kBody);
    if (!IncomingMessage::is_whole(header, body, rules)) break;
    const bool is_repeated = incoming_.begin_again(method);
    if (!is_repeated && !begin_another(method)) break;
    incoming_.take_whole(header, body, rules);
    const std::string_view frames = bytes.substr(taken, bytes.size() - left.size() - taken);
    const bool is_routed = goes_the_same_way() || route_permitted(batch);
    if (is_routed && !route_.queues.empty() && !uncommitted_.transactional) {
      if (!batch.empty() && batch.front()->persistent() != incoming_.persistent()) end_batch(batch);
      const std::size_t before = batch.size(),
                        most = longest_batch(frames.size() * route_.queues.size());
      // A batch that stays at one message needs no memory.
      if (before == (is_repeated ? 0 : 1))
        batch.reserve(std::min(most, before + 1 + left.size() / frames.size()));
      batch.add(incoming_.take());
      if (is_repeated && route_.version != 0) take_twins(frames, left, batch, most);
      client_.shard().counters().count_messages(incoming_.body_size(), batch.size() - before);
      if (batch.size() >= most) end_batch(batch);
    } else {
      end_batch(batch);
      is_routed ? dispatch(incoming_.take(), {}) : check_and_route();
      if (client_.rights().has_questions()) return bytes.size() - left.size();
    }
    taken = bytes.size() - left.size();
  }
  end_batch(batch);
  return taken;
}

// Returns false, and does nothing, unless the payload is a well-formed basic.publish.
bool Publisher::begin_another(std::string_view method) {
  amqp::Decoder decoder(method);
  if (decoder.u32() != amqp::BasicPublish::kMethod.id.packed()) return false;
  const auto publish = amqp::decode_arguments<amqp::BasicPublish>(decoder.rest());
  if (publish) begin(method, *publish);
  return publish.has_value();
}

// ---- where it goes ----

void Publisher::take_message() {
  MessageBatch none;
  if (!goes_the_same_way() && !route_permitted(none)) return check_and_route();
  dispatch(incoming_.take(), {});
}

// Whether check_and_route() has passed a message that differed from this one only in ways that no
// check looks at.
bool Publisher::is_permitted() {
  if (permitted_.version != client_.catalog().version() || !incoming_.is_plain() ||
      incoming_.oversized() || incoming_.immediate() ||
      incoming_.exchange() != permitted_.exchange->record->name)
    return false;
  if (permitted_.checks_keys) {
    return client_.rights().find(topic_question(client_, Access::kWrite, incoming_.exchange(),
                                                incoming_.routing_key())) == true;
  }
  return !permitted_.exchange->is_default() ||
         !parse_direct_reply_token(incoming_.routing_key(), client_.shard().server().cluster.self);
}

// Routes a message that needs no checks, and returns false for any other. `batch` holds the
// messages before it, and is sent first if they go elsewhere.
bool Publisher::route_permitted(MessageBatch& batch) {
  if (!is_permitted()) return false;
  const std::string_view key = incoming_.routing_key();
  const bool by_keys = find_queues(*permitted_.vhost, *permitted_.exchange, {&key, 1});
  const std::shared_ptr<ExchangeCounters>& counters = permitted_.exchange->counters;
  if (counters != route_.exchange || routed_ != route_.queues) {
    end_batch(batch);
    take_route(counters);
  }
  route_.version = by_keys ? permitted_.version : 0;
  return true;
}

// Fills routed_. Returns whether the keys alone have decided.
bool Publisher::find_queues(const Vhost& vhost, const Exchange& exchange,
                            std::span<const std::string_view> keys) {
  const amqp::PropertyList& list = incoming_.properties();
  Catalog& catalog = client_.catalog();
  const bool by_keys = catalog.route(
      vhost, exchange,
      {.keys = keys, .headers = list.headers.value_or(std::string_view{}), .properties = &list},
      routed_);
  // A queue whose node is away refuses the message, which is neither confirmed nor unroutable.
  if (!catalog.last_missed().empty()) routed_.emplace_back();
  return by_keys;
}

void Publisher::check_and_route() {
  client_.handles(amqp::BasicPublish::kMethod.id);
  if (incoming_.immediate()) {
    return client_.fail(connection_error(ReplyCode::kNotImplemented, "immediate=true"));
  }
  if (incoming_.oversized()) {
    return client_.fail(
        channel_error(ReplyCode::kPreconditionFailed,
                      "message size " + std::to_string(incoming_.body_size()) +
                          " is larger than configured max size " +
                          std::to_string(client_.shard().config().max_message_size)));
  }
  if (Exchange* exchange = find_exchange()) route(*exchange);
}

// Null: failed.
Exchange* Publisher::find_exchange() {
  const std::string_view name = incoming_.exchange();
  if (!check_access(client_, Access::kWrite, "exchange", name)) return nullptr;
  Exchange* exchange = lookup_exchange(client_, name);
  if (!exchange || !exchange->record->internal) return exchange;
  client_.fail(channel_error(ReplyCode::kAccessRefused, "cannot publish to internal exchange '" +
                                                            std::string(name) + "' in vhost '" +
                                                            client_.vhost_name() + "'"));
  return nullptr;
}

// Adds the keys of CC and BCC. False: failed.
bool Publisher::check_properties(const amqp::PropertyList& list,
                                 std::vector<std::string_view>& keys) {
  if (list.reply_to == kDirectReplyQueue && direct_replies_.address().empty()) {
    client_.fail(
        channel_error(ReplyCode::kPreconditionFailed, "fast reply consumer does not exist"));
    return false;
  }
  if (list.expiration) {
    if (auto expiration = parse_expiration(*list.expiration); !expiration) {
      client_.fail(expiration.error());
      return false;
    }
  }
  if (list.headers) {
    auto copies = read_carbon_copies(*list.headers);
    if (!copies) {
      client_.fail(copies.error());
      return false;
    }
    keys.insert(keys.end(), copies->routing_keys.begin(), copies->routing_keys.end());
  }
  return true;
}

// False: failed.
bool Publisher::check_rights(const Exchange& exchange, const amqp::PropertyList& list,
                             std::span<const std::string_view> keys) {
  if (client_.connection().identity().is_broker()) return true;
  for (const std::string_view key :
       keys.first(exchange.record->type == "topic" ? keys.size() : 0)) {
    // All keys that a backend has to be asked about are noted in one pass.
    const Question question = topic_question(client_, Access::kWrite, exchange.record->name, key);
    if (!check_access(client_, question) && client_.closing()) return false;
  }
  if (client_.rights().has_questions()) return false;
  auto refused = check_claimed_user(client_.catalog(), client_.principal(), list);
  if (refused) client_.fail(std::move(*refused));
  return !refused;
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

void Publisher::route(Exchange& exchange) {
  if (incoming_.malformed()) return client_.fail_connection(ReplyCode::kInternalError, "");
  const amqp::PropertyList& list = incoming_.properties();
  std::vector<std::string_view> keys{incoming_.routing_key()};
  if (!check_properties(list, keys) || !check_rights(exchange, list, keys)) return;
  std::vector<DirectReplyAddress> requesters;
  if (exchange.is_default())
    requesters = requesters_among(keys, client_.shard().server().cluster.self);
  Catalog& catalog = client_.catalog();
  const Vhost& vhost = client_.vhost();
  const bool by_keys = find_queues(vhost, exchange, keys);
  take_route(counters_of(exchange));
  // Only what depends on exchange and key alone may be kept.
  const bool tracing = catalog.tracing() && vhost.tracing;
  const bool stays = by_keys && requesters.empty() && incoming_.is_plain() && !tracing;
  route_.version = stays ? catalog.version() : 0;
  if (!tracing && (permitted_.version != catalog.version() || permitted_.exchange != &exchange)) {
    permitted_ = {catalog.version(), &vhost, &exchange, restricts_keys(client_, *exchange.record)};
  }
  MessageRef message = incoming_.take();
  if (tracing) trace_published(client_, *message, keys);
  dispatch(std::move(message), requesters);
}

// The next messages go to this exchange, and from there to the queues in routed_.
void Publisher::take_route(const std::shared_ptr<ExchangeCounters>& exchange) {
  if (exchange == route_.exchange && routed_ == route_.queues) return;
  stats_.published_by(route_.exchange, route_.queues);
  route_.exchange = exchange;
  route_.queues.swap(routed_);
}

// ---- on its way ----

// The connection reads more slowly when queues or the disk cannot keep up.
void Publisher::send(MessageBatch&& messages, const std::vector<QueueId>& queues) {
  ChannelHost& connection = client_.connection();
  Shard& shard = connection.shard();
  const std::uint32_t count = messages.size();
  for (const QueueId queue : queues) connection.affinity().note(queue.shard, count);
  const PublishId id{connection.id(), client_.channel(), wants_answers() ? last_sequence() + 1 : 0};
  const PublishProgress progress =
      shard.publish(queues, std::move(messages), id, client_.vhost_name());
  if (progress.mailed != 0) connection.mailed_publish(progress.mailed);
  if (progress.pace != Pace::kFree) connection.keep_pace(progress.pace);
  if (shard.storage().was_congested()) connection.wait_for_storage();
  if (confirm_mode_) await_confirms(progress.answers, count);
  if (uncommitted_.transactional) {
    committed_ += count;
    awaited_ += std::uint64_t{progress.answers} * count;
  }
  for (const ConfirmMail& confirm : progress.at_once) settle(confirm);
}

void Publisher::end_batch(MessageBatch& batch) {
  if (batch.empty()) return;
  stats_.published(route_.exchange, route_.queues.size(), batch.size());
  send(std::exchange(batch, {}), route_.queues);
}

void Publisher::dispatch(MessageRef&& message, Requesters requesters) {
  stats_.published(route_.exchange, route_.queues.size(), 1);
  client_.shard().counters().count_messages(message->body().size(), 1);
  if (uncommitted_.transactional) {
    uncommitted_.publishes.push_back({std::move(message),
                                      route_.queues,
                                      {requesters.begin(), requesters.end()},
                                      incoming_.mandatory()});
    return;
  }
  if (!requesters.empty()) send_direct_replies(message, requesters);
  if (!route_.queues.empty()) return send(std::move(message), route_.queues);
  send_to_no_queue(message, requesters, incoming_.mandatory());
}

void Publisher::publish(Uncommitted::Publish& work) {
  send_direct_replies(work.message, work.requesters);
  if (!work.queues.empty()) return send(std::move(work.message), work.queues);
  send_to_no_queue(work.message, work.requesters, work.mandatory);
}

void Publisher::await_confirms(std::uint32_t answers, std::uint32_t count) {
  const PublishSequence sequence = confirms_.publish(answers, count);
  if (watched_ == 0) {
    watched_ = sequence;
    watched_since_ = client_.shard().now();
  }
}

void Publisher::send_to_no_queue(const MessageRef& message, Requesters requesters, bool mandatory) {
  if (requesters.empty()) {
    // The cluster may have a queue for it that this node has not heard of.
    const PeerLinks* links = client_.shard().server().cluster.links;
    if (links && !links->has_current_definitions()) return send(MessageRef(message), {QueueId{}});
    stats_.unroutable(*message, mandatory);
    if (mandatory) return_unroutable(message);
  }
  if (confirm_mode_) confirms_.publish(0);
}

void Publisher::send_direct_replies(const MessageRef& message, Requesters requesters) {
  Shard& shard = client_.shard();
  for (const DirectReplyAddress& to : requesters) {
    if (!shard.exists(to.connection.shard)) continue;
    shard.post(to.connection.shard, DirectReplyMail{to.connection, to.channel, to.key, message});
  }
}

void Publisher::return_unroutable(const MessageRef& message) {
  std::string method;
  amqp::encode_method(method, amqp::BasicReturn{.reply_code = 312,
                                                .reply_text = "NO_ROUTE",
                                                .exchange = message->exchange(),
                                                .routing_key = message->routing_key()});
  send_content(client_, method, message);
}

// ---- confirms ----

void Publisher::on(const amqp::ConfirmSelect& select) {
  if (uncommitted_.transactional) {
    return client_.fail(
        channel_error(ReplyCode::kPreconditionFailed, "cannot switch from tx to confirm mode"));
  }
  confirm_mode_ = true;
  if (!select.nowait) client_.send(amqp::ConfirmSelectOk{});
}

void Publisher::settle(const ConfirmMail& mail) {
  const PublishSequence end = mail.first.sequence + mail.count;
  const PublishSequence first = std::max(mail.first.sequence, before_ + 1);
  if (first >= end) return;
  if (uncommitted_.transactional) {
    awaited_ -= end - first;
    has_refusal_ = has_refusal_ || !mail.accepted;
  } else {
    confirms_.settle(first - before_, end - before_, mail.accepted);
  }
}

void Publisher::send_confirms() {
  if (watched_ != 0 && confirms_.is_settled(watched_)) measure_latency();
  confirms_.flush(
      [this](PublishSequence sequence, bool multiple) {
        client_.send(amqp::BasicAck{.delivery_tag = sequence, .multiple = multiple});
      },
      [this](PublishSequence sequence, bool multiple) {
        client_.send(
            amqp::BasicNack{.delivery_tag = sequence, .multiple = multiple, .requeue = true});
      });
}

void Publisher::measure_latency() {
  Shard& shard = client_.shard();
  shard.counters().confirm_latency.add(shard.now() - watched_since_);
  watched_ = 0;
}

// ---- statistics ----

void Publisher::measure(ChannelGauges& gauges) const {
  gauges.messages_unconfirmed = confirms_.open_count();
  gauges.confirm = confirm_mode_;
}

void Publisher::count() {
  stats_.published_by(route_.exchange, route_.queues);
  stats_.confirmed(confirms_.accepted());
}

}  // namespace coney
