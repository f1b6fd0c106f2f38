#include "broker/protocols/mqtt/mqtt_connection.h"

#include <fmt/format.h>

#include <utility>

#include "broker/base/transport/socket_peer.h"
#include "broker/protocols/mqtt/make_mqtt_connection.h"
#include "broker/protocols/mqtt/mqtt_login.h"
#include "broker/protocols/mqtt/mqtt_session.h"
#include "broker/protocols/mqtt/state/mqtt_service.h"
#include "broker/protocols/mqtt/state/session_store.h"
#include "broker/shard/peer_links.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard_connections.h"
#include "protocols/mqtt/broker_packets.h"

namespace coney {
namespace {

using mqtt::Reason;

Reason reason_for(const ProtocolError& error) {
  switch (error.code) {
    case ReplyCode::kConnectionForced:
      return error.kind == ErrorKind::kTakenOver  ? Reason::kSessionTakenOver
             : error.kind == ErrorKind::kShutdown ? Reason::kServerShuttingDown
                                                  : Reason::kAdministrativeAction;
    case ReplyCode::kAccessRefused:
      return Reason::kNotAuthorized;
    case ReplyCode::kNotAllowed:
      return Reason::kQuotaExceeded;
    default:
      return Reason::kImplementationSpecificError;
  }
}

// The log and the audit log have the codes of AMQP.
ReplyCode code_for(Reason reason) {
  switch (reason) {
    case Reason::kMalformedPacket:
    case Reason::kPacketTooLarge:
      return ReplyCode::kFrameError;
    case Reason::kNotAuthorized:
    case Reason::kBadUserNameOrPassword:
      return ReplyCode::kAccessRefused;
    case Reason::kServerUnavailable:
    case Reason::kQuotaExceeded:
      return ReplyCode::kResourceError;
    default:
      return ReplyCode::kNotAllowed;
  }
}

}  // namespace

MqttConnection::MqttConnection(Shard& shard, ConnectionId id, std::unique_ptr<Transport> transport,
                               const SocketAddress& client, const SocketAddress& server,
                               const std::string& listener)
    : ClientConnection(ClientProtocol::kMqtt311, shard, id, std::move(transport), client, server,
                       listener) {}

// The session refers to this class, so it ends first.
MqttConnection::~MqttConnection() {
  channels().clear();
}

MqttSession* MqttConnection::session() {
  return static_cast<MqttSession*>(channels().find(MqttSession::kChannel));
}

// ---- reading ----

void MqttConnection::begin() {
  limit_time(shard().config().mqtt.login_timeout);
}

std::size_t MqttConnection::take(std::string_view bytes) {
  std::string_view left = bytes;
  while (!left.empty() && may_take_packet()) {
    const std::size_t size = take_one(left);
    if (size == 0) break;
    left.remove_prefix(size);
    traffic_.count_packet(MqttTraffic::kReceived, size);
  }
  if (is_running() && session()) session()->end_publishing();
  return bytes.size() - left.size();
}

// Packets are handled one after the other, so the whole connection waits for each answer.
bool MqttConnection::may_take_packet() {
  return !requests().waits_for_earlier_requests() && may_parse() && state() != State::kClosing;
}

std::size_t MqttConnection::take_one(std::string_view bytes) {
  using enum mqtt::PacketRead::Status;
  const MqttConfig& config = shard().config().mqtt;
  const mqtt::Kind kind = mqtt::Packet{static_cast<std::uint8_t>(bytes.front())}.kind();
  const std::size_t largest =
      is_running() ? config.max_packet_size : config.max_packet_size_before_login;
  const mqtt::PacketRead read = mqtt::read_packet(bytes, largest);
  if (!is_running() && kind != mqtt::Kind::kConnect) {
    disconnect(Reason::kProtocolError, "the first packet is not MQTT's CONNECT");
  } else if (read.status == kBadLength) {
    disconnect(Reason::kMalformedPacket, "the length of a packet is malformed");
  } else if (read.status == kTooLarge) {
    disconnect(Reason::kPacketTooLarge,
               fmt::format("a packet has {} bytes, and the limit is {}", read.size, largest));
  } else if (kind == mqtt::Kind::kPublish && flow().has_alarm()) {
    block();
  } else if (read.status == kPacket && !is_running()) {
    has_input_behind_connect_ = bytes.size() > read.size;
    take_connect(read.packet);
    return read.size;
  } else if (const std::size_t joined =
                 kind == mqtt::Kind::kSubscribe ? session()->take_subscriptions(bytes) : 0) {
    return joined;
  } else if (read.status == kPacket && session()->take(read.packet, bytes)) {
    if (session()->scope().rights().has_questions()) ask_backend(read.packet);
    return read.size;
  }
  return 0;
}

// The packet has had no effect yet, and is handled again with the backend's answers.
void MqttConnection::ask_backend(const mqtt::Packet& packet) {
  session()->end_publishing();
  session()->scope().rights().ask([this, first = packet.first, body = std::string(packet.body)] {
    session()->scope().authorise([this, first, body] {
      session()->take({first, body}, {});
      if (is_running()) session()->end_publishing();
    });
  });
}

// ---- the login ----

void MqttConnection::take_connect(const mqtt::Packet& packet) {
  log_acceptance();
  login_ = std::make_shared<MqttLogin>(packet, admission_environment(), changeable_identity(),
                                       transport().http_login());
  version_ = login_->connect().version;
  if (login_->fault()) return disconnect(*login_->fault());
  largest_packet_ = login_->connect().properties.maximum_packet_size.value_or(UINT32_MAX);
  login_->run([this](const std::optional<MqttLogin::Refusal>& refusal) {
    refusal ? disconnect(refusal->reason, refusal->text) : open_session();
  });
}

// The login's own code is on the stack.
void MqttConnection::open_session() {
  const std::shared_ptr<MqttLogin> login = std::move(login_);
  shard().run_later([login] {});
  const mqtt::Connect& connect = login->connect();
  Heartbeats heartbeats;
  if (connect.keep_alive != 0)
    heartbeats.from_client = std::chrono::milliseconds(1500) * connect.keep_alive;
  open(heartbeats);
  // The channel is not the client's, so it does not count against the user's limit.
  channels().add(std::make_unique<MqttSession>(*this, connect));
  session()->begin({login, &connect});
}

Claimant MqttConnection::claimant() {
  if (!peer_has_ended(transport().fd())) return Claimant::kWaits;
  return has_input_behind_connect_ || has_unread_bytes(transport().fd()) ? Claimant::kHasLeftInput
                                                                         : Claimant::kHasLeft;
}

// The kernel dates only the last packet. If that is not the CONNECT, the last handshake stands in.
std::chrono::milliseconds MqttConnection::age_of_connect() {
  const std::chrono::milliseconds delay = input_delay();
  if (!has_input_behind_connect_ && !has_unread_bytes(transport().fd())) return delay;
  return std::max(delay, age_of_output(transport().fd()).value_or(delay));
}

bool MqttConnection::is_fresh(Shard::Clock::duration within) {
  const auto age = age_of_input(transport().fd());
  return !has_input_behind_connect_ && !peer_has_ended(transport().fd()) && age && *age <= within;
}

// The kernel dates only the last packet. If the client has given up, an early date breaks no
// promise. But a PUBLISH that has waited for its own CONNECT follows the will that this has caused.
std::optional<Shard::Clock::time_point> MqttConnection::arrival_of_publish(std::uint8_t qos,
                                                                           std::string_view topic) {
  if (!shard().is_in_cluster()) return std::nullopt;
  const Shard::Clock::time_point now = Shard::Clock::now();  // The turn may include a pause.
  const Shard::Clock::duration delay = input_delay(), pause = shard().connections().recent_pause();
  const bool counts_pause = pause > delay && qos != 0 && peer_has_ended(transport().fd());
  const Shard::Clock::time_point came_at =
      counts_pause ? shard().now() - pause : std::min(shard().now(), now - delay);
  if (came_at >= accepted_at_ && !has_left_before_connack_) return came_at;
  const bool follows_will = std::hash<std::string_view>()(topic) == earlier_will_topic_;
  return follows_will || !peer_has_ended(transport().fd()) ? accepted_at_ : connect_came_at_;
}

void MqttConnection::note_claim(Shard::Clock::time_point connect_came_at,
                                std::string_view earlier_will_topic) {
  connect_came_at_ = connect_came_at;
  earlier_will_topic_ = std::hash<std::string_view>()(earlier_will_topic);
}

void MqttConnection::accept(bool session_present, std::string_view properties) {
  is_accepted_ = true;
  accepted_at_ = shard().now();
  has_left_before_connack_ = shard().is_in_cluster() && peer_has_ended(transport().fd());
  send(mqtt::connack(version(), Reason::kSuccess, session_present, properties));
}

// ---- writing ----

void MqttConnection::write(std::string_view packet) {
  if (packet.size() > largest_packet_) return;
  if (!packet.empty()) traffic_.count_packet(MqttTraffic::kSent, packet.size());
  output().append(packet);
  output_changed();
}

void MqttConnection::send(std::string_view packet) {
  if (is_running()) write(packet);
}

// ---- the end ----

void MqttConnection::disconnect(Reason reason, std::string_view text) {
  if (is_running() && session()) session()->end_publishing();
  if (!closes_for_) closes_for_ = reason;
  close(connection_error(code_for(reason), std::string(text)));
}

void MqttConnection::force_close(std::string reason, ErrorKind kind) {
  constexpr unsigned kTries = 20;
  if (kind == ErrorKind::kTakenOver && has_will()) return give_way(kTries);
  ClientConnection::force_close(std::move(reason), kind);
}

bool MqttConnection::has_will() {
  return is_running() && session() && !session()->hold().record().will.empty();
}

// A client's next connection can overtake its DISCONNECT, which cancels the will. So what the
// client has sent is handled first. That may involve a short wait, as for a stored packet id.
void MqttConnection::give_way(unsigned tries) {
  const auto read_and_close = [this, tries, id = id(), &its_shard = shard()] {
    if (its_shard.connections().find(id) != this) return;
    if (may_parse()) on_readable();
    if (has_will() && !may_parse() && tries != 0) return give_way(tries - 1);
    ClientConnection::force_close(std::string(kTakenOver), ErrorKind::kTakenOver);
  };
  shard().run_after(std::chrono::milliseconds(may_parse() ? 0 : 5), read_and_close);
}

void MqttConnection::drop(std::string_view text) {
  session()->end_publishing();
  largest_packet_ = 0;
  disconnect(Reason::kProtocolError, text);
}

void MqttConnection::send_timeout() {
  if (is_accepted_) write(mqtt::disconnect(version(), Reason::kKeepAliveTimeout));
}

// A malformed CONNECT gets no answer. Before version 5, CONNACK has no code for a protocol error.
void MqttConnection::send_close(const ProtocolError& error) {
  const Reason reason = closes_for_.value_or(reason_for(error));
  if (is_accepted_) {
    if (session()) write(session()->filters().failed_answer(reason));
    write(mqtt::disconnect(version(), reason));
  } else if (reason == Reason::kUnsupportedProtocolVersion) {
    write(mqtt::connack(mqtt::Version::k311, reason));
  } else if (version_ && reason != Reason::kMalformedPacket &&
             (version_ == mqtt::Version::k5 || reason != Reason::kProtocolError)) {
    const bool is_for_connack =
        reason <= Reason::kServerUnavailable || reason == Reason::kBadAuthenticationMethod ||
        reason == Reason::kPacketTooLarge || reason == Reason::kQuotaExceeded;
    write(mqtt::connack(version(), is_for_connack ? reason : Reason::kServerUnavailable));
  }
  delete_exclusive_queues();
  if (session()) session()->end(reason == Reason::kSessionTakenOver);
  finish();
}

void MqttConnection::leave() {
  close_by_client([this] { session()->end(); }, FirstToEnd::kBroker);
}

std::unique_ptr<ShardClient> make_mqtt_connection(Shard& shard, ConnectionId id,
                                                  std::unique_ptr<Transport> transport,
                                                  const SocketAddress& client,
                                                  const SocketAddress& server,
                                                  const std::string& listener) {
  return std::make_unique<MqttConnection>(shard, id, std::move(transport), client, server,
                                          listener);
}

}  // namespace coney
