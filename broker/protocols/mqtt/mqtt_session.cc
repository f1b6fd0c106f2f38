#include "broker/protocols/mqtt/mqtt_session.h"

#include <algorithm>

#include "broker/access/rules/access_rules.h"
#include "broker/access/rules/publish_rules.h"
#include "broker/base/log/log.h"
#include "broker/client/client_audit.h"
#include "broker/model/arguments/resource_text.h"
#include "broker/model/message/stored_message.h"
#include "broker/model/message/trailer_fields.h"
#include "broker/protocols/mqtt/compatibility.h"
#include "broker/protocols/mqtt/state/queue_names.h"
#include "broker/protocols/mqtt/state/session_queues.h"
#include "broker/protocols/mqtt/state/wills.h"
#include "broker/shard/server_context.h"
#include "protocols/limits.h"
#include "protocols/mqtt/broker_packets.h"

namespace coney {

MqttSession::MqttSession(MqttConnection& connection, const mqtt::Connect& connect)
    : ClientChannel(connection, kChannel),
      connection_(connection),
      service_(*connection.shard().server().find_service<MqttService>()),
      filters_(*this, connect.is_bridge),
      deliveries_(*this, connect.properties) {
  router().select_confirms();
}

MqttSession::~MqttSession() {
  release(nullptr);
  end();
}

std::weak_ptr<MqttSession*> MqttSession::watch() {
  if (!self_) self_ = std::make_shared<MqttSession*>(this);
  return self_;
}

// ---- the beginning ----

void MqttSession::begin(std::shared_ptr<const mqtt::Connect> connect) {
  if (client_id().size() > limit::kClientId && !has_lasting_queues()) {
    return connection_.disconnect(mqtt::Reason::kClientIdNotValid,
                                  fmt::format("a client id may have {} bytes", limit::kClientId));
  }
  scope().authorise([this, connect = std::move(connect)] {
    if (!scope().passes(check_queues(connect->clean_start))) return;
    for (const CatalogQueue* queue :
         lasting_queues(scope().shard(), scope().vhost_name(), client_id())) {
      if (queue->id.valid() || connect->clean_start) continue;
      return connection_.disconnect(
          mqtt::Reason::kServerUnavailable,
          "the node of " + queue_text(queue->record->name, queue->record->vhost) + " is down");
    }
    claim(*connect);
  });
}

bool MqttSession::has_lasting_queues() {
  return !lasting_queues(scope().shard(), scope().vhost_name(), client_id()).empty();
}

// A client id must not be enough to delete or to read somebody's messages.
MaybeError MqttSession::check_queues(bool clean_start) {
  const std::string& vhost = scope().vhost_name();
  for (const CatalogQueue* queue : lasting_queues(scope().shard(), vhost, client_id())) {
    if (auto error = check_takeover(queue->record->name, clean_start)) return error;
  }
  return std::nullopt;
}

MaybeError MqttSession::check_takeover(const std::string& queue, bool clean_start) {
  const Access access = clean_start ? Access::kConfigure : Access::kRead;
  return check_access(scope(), queue_question(scope().vhost_name(), access, queue));
}

std::uint32_t MqttSession::allowed_expiry(std::uint32_t wanted) const {
  return std::min(wanted, config().max_session_expiry.value_or(SessionRecord::kNever));
}

void MqttSession::claim(const mqtt::Connect& connect) {
  const bool lasts_in_version_3 = version() != mqtt::Version::k5 && !connect.clean_start;
  SessionRecord wanted{
      .node = scope().shard().server().cluster.self,
      .connection = connection_.id(),
      .is_connected = true,
      .expiry = allowed_expiry(lasts_in_version_3 ? SessionRecord::kNever
                                                  : connect.properties.session_expiry.value_or(0))};
  wanted.follows_mosquitto = mqtt_habits_in(scope().catalog()) == MqttHabits::kMosquitto;
  if (connect.will) add_will(*connect.will, wanted);
  if (scope().rights().has_questions()) return;
  if (wanted.will.size() > limit::kUsualKeptField && !connection_.may_keep(4 * wanted.will.size()))
    return connection_.disconnect(mqtt::Reason::kQuotaExceeded,
                                  "the node lacks the memory for so large a will");
  const std::string properties = connack_properties(connect, wanted.expiry);
  if (mqtt::connack(version(), {}, false, properties).size() >
      connect.properties.maximum_packet_size.value_or(UINT32_MAX)) {
    return connection_.disconnect(mqtt::Reason::kPacketTooLarge,
                                  "the client's Maximum Packet Size has no room for CONNACK");
  }
  hold_.claim(std::move(wanted), connect.clean_start, [this, properties](bool is_present) {
    connection_.accept(is_present, properties);
    deliveries_.begin(is_present);
    if (is_present) filters_.restore();
  });
}

// As in RabbitMQ, a will that the client may not publish does not keep the client out.
void MqttSession::add_will(const mqtt::Publish& will, SessionRecord& record) {
  const ConvertedPublish converted(
      config(), will, {.client_id = client_id(), .token = will.qos == 2 ? random_number() : 0});
  if (const MaybeError error = router().check(converted.envelope())) {
    if (scope().rights().has_questions()) return;
    return log::warning(log::Category::kConnection, "connection {}: its will is dropped: {}",
                        connection_.identity().title(), error->text);
  }
  const MessageRef message = converted.message();
  const StoredMessage stored(*message);
  record.will = std::string(stored.prefix()).append(stored.data());
  record.will_topic = converted.topic();
  record.will_delay = will.properties.will_delay.value_or(0);
  add_will_queue(record);
}

// A client that may not configure the queue has its will delayed all the same.
void MqttSession::add_will_queue(SessionRecord& record) {
  constexpr std::uint64_t kSpareSeconds = 5;
  const std::uint32_t delay = std::min(record.will_delay, record.lifetime());
  if (delay == 0) return;
  QueueRecord queue{
      .vhost = scope().vhost_name(), .name = will_queue_name(client_id()), .durable = true};
  queue.arguments.set("x-expires", expires_after(delay + kSpareSeconds));
  std::optional<PermittedCommand> declaration;
  if (PermittedCommand::check(scope(), DeclareQueue{std::move(queue), scope().shard().id(), {}},
                              declaration))
    return;
  record.will_queue = share(WillQueue{std::move(*declaration), actor_of(connection_.identity())});
}

std::string MqttSession::connack_properties(const mqtt::Connect& connect,
                                            std::uint32_t expiry) const {
  std::string properties;
  mqtt::PropertyWriter to(properties);
  if (config().topic_alias_maximum != 0)
    to.u16(mqtt::Property::kTopicAliasMaximum, config().topic_alias_maximum);
  to.u32(mqtt::Property::kMaximumPacketSize, config().max_packet_size);
  if (expiry != connect.properties.session_expiry.value_or(0))
    to.u32(mqtt::Property::kSessionExpiry, expiry);
  if (connect.client_id.empty()) to.binary(mqtt::Property::kAssignedClientId, client_id());
  return properties;
}

// ---- packets ----

mqtt::Mended MqttSession::mend(const mqtt::Packet& packet) {
  return mqtt::mend(
      packet, version(),
      {config().matches_routing_keys, mqtt_habits_in(scope().catalog()) == MqttHabits::kRabbitMq});
}

template <typename Decoded, typename Handle>
void MqttSession::decode(const mqtt::Packet& packet, Handle handle) {
  Decoded decoded;
  const mqtt::MaybeFault fault = mqtt::decode(packet, version(), decoded);
  if (!fault) [[likely]]
    return handle(decoded);
  const mqtt::Mended mended = mend(packet);
  if (mqtt::decode(mended.packet(), version(), decoded = {})) return connection_.disconnect(*fault);
  if constexpr (requires { decoded.id; }) decoded.id = mended.had_no_id ? 0 : decoded.id;
  handle(decoded);
}

// Each request waits for the cluster, so the packets that have come together share one.
std::size_t MqttSession::take_subscriptions(std::string_view bytes) {
  constexpr std::size_t kMostBytes = std::size_t{16} << 10;
  std::vector<mqtt::Subscribe> packets;
  std::size_t size = 0;
  while (joins_subscriptions_) {
    const mqtt::PacketRead read = mqtt::read_packet(
        bytes.substr(size), std::min<std::size_t>(kMostBytes - size, config().max_packet_size));
    mqtt::Subscribe packet;
    if (read.packet.kind() != mqtt::Kind::kSubscribe ||
        mqtt::decode(read.packet, version(), packet))
      break;
    packets.push_back(std::move(packet));
    size += read.size;
  }
  if (packets.size() < 2) return 0;
  end_publishing();
  if (filters_.subscribe(packets)) {
    connection_.traffic().counts[MqttTraffic::kReceived] += packets.size() - 1;
    return size;
  }
  joins_subscriptions_ = scope().rights().has_questions();
  return 0;
}

bool MqttSession::take(const mqtt::Packet& packet, std::string_view bytes) {
  using enum mqtt::Kind;
  const mqtt::Kind kind = packet.kind();
  if (kind == kPublish) {
    if (!bytes.empty() && !hold_.is_verified()) return false;
    if (!bytes.empty() && !publisher_.has_room_for(packet)) return false;
    if (!publisher_.has_reserved(packet, bytes)) return false;
    decode<mqtt::Publish>(packet, [this](mqtt::Publish& publish) {
      connection_.traffic().count_message(MqttTraffic::kReceived, publish.payload.size());
      publisher_.publish(publish);
    });
    return true;
  }
  end_publishing();
  if (kind == kPuback || kind == kPubrec || kind == kPubcomp || kind == kPubrel) {
    decode<mqtt::Acknowledgement>(packet, [this, kind](const mqtt::Acknowledgement& answer) {
      kind == kPubrel ? publisher_.release(answer.id) : deliveries_.take(kind, answer);
    });
  } else if (kind == kSubscribe || kind == kUnsubscribe) {
    decode<mqtt::Subscribe>(packet, [this, kind](const mqtt::Subscribe& request) {
      kind == kSubscribe ? void(filters_.subscribe({&request, 1})) : filters_.unsubscribe(request);
    });
  } else if (kind == kPingreq) {
    const mqtt::MaybeFault fault = mqtt::check_ping(mend(packet).packet());
    fault ? connection_.disconnect(*fault) : connection_.send(mqtt::kPingResponse);
  } else if (kind == kDisconnect) {
    decode<mqtt::Disconnect>(packet, std::bind_front(&MqttSession::take_disconnect, this));
  } else if (kind == kConnect || kind == kConnack) {
    connection_.drop("the connection is already open");
  } else {
    connection_.disconnect(mqtt::Reason::kProtocolError, "the client may not send this packet now");
  }
  return true;
}

// The will leaves the stored record before the socket closes, so that no crash can publish it.
void MqttSession::take_disconnect(const mqtt::Disconnect& disconnect) {
  SessionRecord& record = hold_.record();
  if (disconnect.session_expiry.value_or(0) != 0 && record.expiry == 0) {
    return connection_.disconnect(mqtt::Reason::kProtocolError,
                                  "DISCONNECT prolongs a session that ends with its connection");
  }
  record.expiry = allowed_expiry(disconnect.session_expiry.value_or(record.expiry));
  const auto leave = [this] { publisher_.after_own_messages([this] { connection_.leave(); }); };
  if (record.will.empty() || disconnect.reason != mqtt::Reason::kSuccess) return leave();
  record.drop_will();
  hold_.save(await<>(leave));
}

// ---- the end ----

// A user who can neither publish nor subscribe must not fill the nodes with empty sessions.
bool MqttSession::is_useless() {
  const auto is_refused = [this](Access access) {
    return scope().rights().find(
               exchange_question(scope().vhost_name(), access, config().exchange)) == false;
  };
  const SessionRecord& record = hold_.record();
  return !record.has_queues && record.shares.empty() && record.incoming.empty() &&
         is_refused(Access::kWrite) && is_refused(Access::kRead) && !has_lasting_queues();
}

// The user may have lost the permission for the will since the login.
void MqttSession::end(bool is_taken_over) {
  SessionRecord& record = hold_.record();
  record.has_held_will = is_taken_over && (record.follows_mosquitto || record.will_delay != 0);
  if (const MessageRef will = StoredMessage::decode(record.will, true)) {
    const std::string& vhost = scope().vhost_name();
    const std::string uncut = uncut_key(will->routing_key(), path_of(*will));
    for (const Question& question :
         {exchange_question(vhost, Access::kWrite, will->exchange()),
          topic_question(scope(), vhost, Access::kWrite, will->exchange(),
                         uncut.empty() ? will->routing_key() : uncut)}) {
      if (scope().rights().find(question) == false) record.drop_will();
    }
  }
  if (hold_.lasts() && is_useless()) record.expiry = 0;
  retained_.leave_rest_to_successor();
  system_topics_.add_counts();
  hold_.release(publisher_.take_unrouted(), hold_.lasts() ? retained_.page_under_way() : nullptr);
}

void MqttSession::record_refusal(const ProtocolError& error) {
  audit_refusal(connection_, error);
  log::warning(log::Category::kConnection, "connection {}: {}", connection_.identity().title(),
               error.text);
}

void MqttSession::disconnect_later(mqtt::Reason reason, std::string_view text) {
  if (!due_disconnect_) due_disconnect_ = {reason, text};
  flush_later();
}

// ---- ChannelOutput ----

void MqttSession::send_deliveries(const Consumer& consumer, DeliveryTag first, bool redelivered,
                                  std::span<const MessageRef> messages) {
  deliveries_.deliver(consumer, first, redelivered, messages);
}

void MqttSession::send_stream_message(const Consumer& consumer, DeliveryTag tag,
                                      const MessageRef& message, QueuePosition /*offset*/) {
  deliveries_.deliver(consumer, tag, false, {&message, 1});
}

void MqttSession::send_cancel(const Consumer& /*consumer*/) {
  disconnect_later(mqtt::Reason::kImplementationSpecificError,
                   "a queue of the session was deleted, is unreachable or has timed out");
}

void MqttSession::send_confirm(PublishSequence sequence, bool multiple, bool accepted) {
  publisher_.confirm(sequence, multiple, accepted);
}

void MqttSession::send_return(const MessageRef& /*message*/) {
  publisher_.note_unroutable();
}

void MqttSession::on_tick() {
  constexpr std::uint64_t kPatience = 57'000;  // Milliseconds.
  const auto is_overdue = [this](std::optional<std::uint64_t> since) {
    return since && scope().shard().uptime() > *since + kPatience;
  };
  system_topics_.tick();
  if (is_overdue(awaits_since_) || is_overdue(filters_.awaits_since()))
    disconnect_later(mqtt::Reason::kServerUnavailable, "the cluster has not answered in time");
}

void MqttSession::on_flush() {
  if (!connection_.is_running()) return;
  if (due_disconnect_) return connection_.disconnect(*due_disconnect_);
  deliveries_.flush();
  hold_.flush();
}

}  // namespace coney
