#include "broker/protocols/mqtt/mqtt_publisher.h"

#include <algorithm>
#include <utility>

#include "broker/access/rules/access_rules.h"
#include "broker/access/rules/publish_rules.h"
#include "broker/model/message/message_draft.h"
#include "broker/protocols/mqtt/mqtt_session.h"
#include "broker/protocols/mqtt/state/retained_store.h"
#include "broker/protocols/mqtt/state/session_queues.h"
#include "broker/shard/peer_links.h"
#include "broker/shard/server_context.h"
#include "protocols/mqtt/broker_packets.h"
#include "protocols/mqtt/topic.h"

namespace coney {
namespace {

// A client that has lost its state may use a stored packet id for another message. The hash is
// FNV-1a, because it has to be the same on all nodes.
std::uint64_t token_of(std::uint64_t seed, const mqtt::Publish& publish) {
  constexpr std::uint64_t kPrime = 0x100000001B3;
  std::uint64_t hash = seed;
  for (const std::string_view part : {publish.topic, publish.payload}) {
    for (const char byte : part) hash = (hash ^ static_cast<std::uint8_t>(byte)) * kPrime;
  }
  return (seed % 2 == 0 ? lineage_of(seed) | ((hash ^ hash >> 32) & UINT32_MAX) : hash) | 1;
}

// Mosquitto lets only its bridges' reports through.
bool is_reserved_in_mosquitto(std::string_view topic) {
  return topic.starts_with("$share") ||
         (topic.starts_with("$SYS") && !mqtt::matches("$SYS/broker/connection/+/state", topic));
}

std::uint64_t credit_for_holding(const Message& message) {
  constexpr std::uint64_t kOverhead = 512;
  return message.size() + kOverhead;
}

}  // namespace

// ---- the packet ids of QoS 2 ----

std::vector<IncomingQos2>::iterator MqttPublisher::place_of_id(mqtt::PacketId id) {
  return std::ranges::lower_bound(session_.hold().record().incoming, id, {}, &IncomingQos2::id);
}

IncomingQos2* MqttPublisher::find_id(mqtt::PacketId id) {
  const auto place = place_of_id(id);
  return place != session_.hold().record().incoming.end() && place->id == id ? &*place : nullptr;
}

IncomingQos2& MqttPublisher::reserve(mqtt::PacketId id) {
  if (IncomingQos2* known = find_id(id)) return *known;
  const bool has_lineage =
      versions_of(session_.scope().shard().server().cluster.links).all_have(link_version::kEpochs);
  return *session_.hold().record().incoming.insert(
      place_of_id(id),
      {.id = id, .seed = random_number() - (has_lineage ? 1 : 0), .is_untried = true});
}

void MqttPublisher::forget_id(mqtt::PacketId id) {
  if (find_id(id)) session_.hold().record().incoming.erase(place_of_id(id));
}

bool MqttPublisher::has_reserved(const mqtt::Packet& packet, std::string_view bytes) {
  const mqtt::PacketId id = mqtt::id_of_qos2(packet);
  constexpr std::uint8_t kDupFlag = 8;
  if (const IncomingQos2* known = find_id(id);
      known && known->is_doubtful && (packet.first & kDupFlag) == 0)
    forget_id(id);
  if (id == 0 || !session_.hold().lasts() || bytes.empty() || find_id(id)) return true;
  for (mqtt::PacketRead next = mqtt::read_packet(bytes, bytes.size()); next.packet.first != 0;
       next = mqtt::read_packet(bytes, bytes.size())) {
    if (const mqtt::PacketId later = mqtt::id_of_qos2(next.packet)) reserve(later);
    bytes.remove_prefix(next.size);
  }
  session_.hold().save(session_.await<>([] {}));
  return false;
}

// The client may use the id again as soon as it has PUBCOMP. An unknown id is no error, because
// the client repeats PUBREL if PUBCOMP was lost.
void MqttPublisher::release(mqtt::PacketId id) {
  forget_id(id);
  session_.hold().save_if_lasting([this, id] {
    session_.connection().send(mqtt::acknowledgement(mqtt::Kind::kPubcomp, session_.version(), id));
  });
}

// ---- publishing ----

// Returns false if the connection is closed.
bool MqttPublisher::resolve_alias(mqtt::Publish& publish) {
  const std::uint16_t alias = *publish.properties.topic_alias;
  if (alias == 0 || alias > session_.config().topic_alias_maximum) {
    session_.connection().disconnect(mqtt::Reason::kTopicAliasInvalid,
                                     "a topic alias is out of range");
    return false;
  }
  std::string& topic = aliases_[alias];
  if (!publish.topic.empty()) topic = publish.topic;
  publish.topic = topic;
  if (topic.empty())
    session_.connection().disconnect(mqtt::Reason::kProtocolError, "a topic alias is unknown");
  return !topic.empty();
}

void MqttPublisher::publish(mqtt::Publish& publish) {
  if (publish.properties.topic_alias && !resolve_alias(publish)) return;
  if (unanswered_.size() == UINT16_MAX && publish.qos != 0) {
    return session_.connection().disconnect(mqtt::Reason::kReceiveMaximumExceeded,
                                            "too many messages await an answer");
  }
  if (session_.hold().record().follows_mosquitto && is_reserved_in_mosquitto(publish.topic))
    return discard(publish, channel_error(ReplyCode::kAccessRefused, "the topic is reserved"));
  ConvertedPublish::Origin origin{session_.client_id(), session_.filters().has_no_local()};
  if (publish.qos == 2) {
    IncomingQos2& incoming = reserve(publish.id);
    origin.token = token_of(incoming.seed, publish);
    if (incoming.is_doubtful && incoming.token != 0 && incoming.token != origin.token)
      incoming.is_routed = false;
    if (incoming.is_routed || incoming.is_routing) {
      unanswered_.push_back(
          {.sequence = last_sequence_, .id = publish.id, .qos = 2, .is_repeated = true});
      return send_answers();
    }
  }
  if (publish.properties.message_expiry) origin.now = session_.scope().shard().wall_time();
  const ConvertedPublish converted(session_.config(), publish, origin);
  const bool is_known = publish.payload.size() <= session_.scope().config().max_message_size &&
                        finds_known_route(converted.envelope());
  if (MaybeError error = is_known ? std::nullopt : session_.router().check(converted.envelope()))
    return refuse(publish, std::move(*error));
  if (publish.qos != 0) note_unanswered(publish, origin.token);
  if (publish.retain || !held_.empty()) return hold(publish, converted);
  route(converted.envelope(), converted.message(), is_known);
}

void MqttPublisher::note_routing(IncomingQos2& incoming, std::uint64_t token) {
  constexpr std::size_t kLeastRepeated = 64;
  incoming.is_routing = true;
  incoming.token = token;
  if (std::exchange(incoming.is_untried, false)) return;
  SessionRecord& record = session_.hold().record();
  if (record.repeated.size() >= kLeastRepeated + record.incoming.size())
    record.repeated.erase(record.repeated.begin());
  record.repeated.push_back(incoming.seed);
}

void MqttPublisher::note_unanswered(const mqtt::Publish& publish, std::uint64_t token) {
  if (publish.qos == 2) note_routing(reserve(publish.id), token);
  unanswered_.push_back({.sequence = ++last_sequence_,
                         .id = publish.id,
                         .qos = publish.qos,
                         .awaits_queues = true,
                         .token = token});
}

void MqttPublisher::refuse(const mqtt::Publish& publish, ProtocolError error) {
  session_.end_publishing();
  if (session_.scope().rights().has_questions()) return;
  if (publish.payload.size() > session_.scope().config().max_message_size)
    return session_.connection().disconnect(mqtt::Reason::kPacketTooLarge, error.text);
  if (error.code != ReplyCode::kAccessRefused || session_.config().disconnect_on_unauthorized)
    return session_.scope().fail(std::move(error));
  discard(publish, error);
}

void MqttPublisher::discard(const mqtt::Publish& publish, const ProtocolError& error) {
  if (publish.qos == 2) forget_id(publish.id);
  session_.record_refusal(error);
  if (publish.qos == 0) return;
  unanswered_.push_back({last_sequence_, publish.id, publish.qos, mqtt::Reason::kNotAuthorized});
  send_answers();
}

// ---- routing: the messages with QoS 1 and 2 are mandatory and persistent ----

bool MqttPublisher::finds_known_route(const Envelope& envelope) {
  Router& router = session_.router();
  router.skip_confirms(!envelope.mandatory);
  router.destination_changes();
  return router.finds_known_route(envelope);
}

void MqttPublisher::route(const Envelope& envelope, MessageRef message, bool is_known) {
  Router& router = session_.router();
  if (envelope.mandatory) ++routed_;
  is_known ? router.add(std::move(message), envelope.mandatory)
           : router.publish(envelope, [&message] { return std::move(message); });
}

// ---- held messages ----

bool MqttPublisher::has_room_for(const mqtt::Packet& packet) {
  constexpr std::uint8_t kRetainFlag = 1;
  constexpr std::chrono::milliseconds kNextLook{100};
  if ((packet.first & kRetainFlag) == 0 || !session_.hold().is_retained_store_full()) return true;
  session_.scope().requests().pause(kNextLook, [] {});
  return false;
}

void MqttPublisher::hold(const mqtt::Publish& publish, const ConvertedPublish& converted) {
  Held& held = held_.emplace_back(Held{converted.message(), publish.retain});
  session_.connection().flow().mailed(credit_for_holding(*held.message));
  if (!publish.retain) return;
  const auto stored = session_.later<bool>([this, &held](bool has_won) {
    if (!has_won && MqttTrailer::of(*held.message).qos != 0) {
      return session_.connection().disconnect(
          mqtt::Reason::kServerUnavailable,
          "a retained message was held up, and another has overtaken it");
    }
    held.awaits_store = false;
    route_stored();
  });
  std::string topic = converted.topic();
  const auto came_at = session_.connection().arrival_of_publish(publish.qos, topic);
  session_.hold().with_retained(
      [topic = std::move(topic), message = held.message, stored, came_at](RetainedStore& store) {
        store.put(topic, message, stored, came_at);
      });
}

void MqttPublisher::route_stored() {
  std::uint64_t credit = 0;
  while (!held_.empty() && !held_.front().awaits_store) {
    const MessageRef message = std::move(held_.front().message);
    held_.pop_front();
    credit += credit_for_holding(*message);
    route_held(message);
  }
  session_.end_publishing();
  session_.connection().on_publish_credit({session_.connection().id(), credit});
}

// The message was permitted when it came, and no login backend can be asked between packets.
void MqttPublisher::route_held(const MessageRef& message) {
  const amqp::PropertyList properties = property_list_of(*message);
  const MqttTrailer trailer = MqttTrailer::of(*message);
  const Envelope envelope{.exchange = message->exchange(),
                          .routing_key = message->routing_key(),
                          .properties = &properties,
                          .body_size = message->body().size(),
                          .mandatory = trailer.qos != 0,
                          .is_plain = !properties.expiration,
                          .path = trailer.topic};
  const bool is_known = finds_known_route(envelope);
  if (is_known || is_still_permitted(envelope)) return route(envelope, message, is_known);
  if (envelope.mandatory) ++routed_;
  Uncommitted::Publish unchecked{.message = message, .mandatory = envelope.mandatory};
  ClientScope& scope = session_.scope();
  for (const CatalogQueue* queue : queues_of_message(scope.shard(), scope.vhost_name(), *message))
    unchecked.queues.push_back(queue->id);
  session_.router().publish(unchecked);
}

bool MqttPublisher::is_still_permitted(const Envelope& envelope) {
  const bool is_permitted = !session_.router().check(envelope);
  session_.scope().rights().drop_questions();
  return is_permitted;
}

void MqttPublisher::after_own_messages(std::function<void()> then) {
  held_.empty() ? then() : after_retained_messages(std::move(then));
}

void MqttPublisher::after_retained_messages(std::function<void()> then) {
  session_.hold().with_retained(
      [wake = session_.await<>(std::move(then))](RetainedStore& store) { store.after_puts(wake); });
}

std::vector<MessageRef> MqttPublisher::take_unrouted() {
  std::vector<MessageRef> messages;
  for (; !held_.empty(); held_.pop_front()) messages.push_back(std::move(held_.front().message));
  return messages;
}

// ---- answers ----

MqttPublisher::Unanswered* MqttPublisher::find_unanswered(PublishSequence sequence) {
  const auto is_earlier = [sequence](const Unanswered& each) { return each.sequence < sequence; };
  const auto found = std::partition_point(unanswered_.begin(), unanswered_.end(), is_earlier);
  return found != unanswered_.end() && found->sequence == sequence ? &*found : nullptr;
}

void MqttPublisher::confirm(PublishSequence sequence, bool multiple, bool accepted) {
  const PublishSequence oldest = unanswered_.empty() ? sequence : unanswered_.front().sequence;
  for (PublishSequence each = multiple ? std::max(confirmed_ + 1, oldest) : sequence;
       each <= sequence; ++each) {
    Unanswered* message = find_unanswered(each);
    if (!message || !std::exchange(message->awaits_queues, false)) continue;
    if (!accepted) message->reason = mqtt::Reason::kQuotaExceeded;
    on_stored(*message);
  }
  if (multiple || sequence == confirmed_ + 1) confirmed_ = sequence;
  send_answers();
}

void MqttPublisher::on_stored(Unanswered& message) {
  if (message.qos != 2 || message.awaits_queues) return;
  IncomingQos2* incoming = find_id(message.id);
  if (!incoming || !std::exchange(incoming->is_routing, false)) return;
  incoming->is_routed = !mqtt::is_failure(message.reason);
  // In version 5 a refusal frees the id. But a client that misses the refusal repeats a message
  // that a queue may have stored, so a lasting session keeps the seed while its record is small.
  constexpr std::size_t kMostKeptIds = 1024;
  const bool keeps_seed =
      session_.hold().lasts() && session_.hold().record().incoming.size() <= kMostKeptIds;
  if (!incoming->is_routed && session_.version() == mqtt::Version::k5 && !keeps_seed)
    forget_id(message.id);
  message.awaits_record = session_.hold().lasts();
  if (!message.awaits_record) return;
  session_.hold().save([this, sequence = message.sequence] {
    find_unanswered(sequence)->awaits_record = false;
    send_answers();
  });
}

void MqttPublisher::send_answers() {
  while (!unanswered_.empty()) {
    const Unanswered next = unanswered_.front();
    if (next.awaits_queues || next.awaits_record) return;
    answer(next);
    unanswered_.pop_front();
    if (next.token != 0 && session_.connection().is_running()) session_.deliveries().send_waiting();
  }
}

// Before version 5, a client sends an unanswered message again only on its next connection.
void MqttPublisher::answer(const Unanswered& message) {
  constexpr std::chrono::seconds kUntilClosed{30};
  const IncomingQos2* original = message.is_repeated ? find_id(message.id) : nullptr;
  if (message.is_repeated && (!original || !original->is_routed)) return;
  if (message.reason != mqtt::Reason::kQuotaExceeded || session_.version() == mqtt::Version::k5) {
    const mqtt::Kind kind = message.qos == 1 ? mqtt::Kind::kPuback : mqtt::Kind::kPubrec;
    return session_.connection().send(
        mqtt::acknowledgement(kind, session_.version(), message.id, message.reason));
  }
  if (std::exchange(owes_answer_, true)) return;
  session_.scope().shard().run_after(kUntilClosed, session_.later<>([this] {
    session_.connection().disconnect(
        mqtt::Reason::kQuotaExceeded,
        "a message was refused: look for a subscriber's queue that is down or full with "
        "x-overflow reject-publish, or for a loss of contact with the cluster's metadata leader");
  }));
}

}  // namespace coney
