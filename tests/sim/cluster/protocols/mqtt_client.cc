#include "tests/sim/cluster/protocols/mqtt_client.h"

#include <algorithm>

namespace coney::sim::cluster {

MqttClient::MqttClient(Node& node, const mqtt::Connect& connect, MqttState* state,
                       std::optional<Time> patience)
    : Connection(node, 1883), protocol_(connect), state_(state ? *state : own_state_) {
  trace(Verbosity::kLogs, "connects to {} as {}, version {}{}", node.name(), connect.client_id,
        static_cast<int>(connect.version), connect.is_clean ? ", clean" : "");
  add_proxy_header();
  if (patience && !serve(now() + *patience, [this] { return answer_.has_value(); })) {
    end({0, "the client has given up waiting for the CONNACK"});
  }
  connack_ = await_answer("CONNECT", mqtt::Type::kConnack);
  trace(Verbosity::kLogs, "is connected{}", is_session_present() ? " to its session" : "");
  resend();
}

void MqttClient::resend() {
  for (const std::uint16_t id : state_.released) protocol_.acknowledge(mqtt::Type::kPubrel, id);
  for (mqtt::Publish& message : state_.unanswered) {
    message.dup = true;
    protocol_.publish(message);
  }
}

mqtt::Packet MqttClient::await_answer(std::string_view request, mqtt::Type type) {
  await(request, [this] { return answer_.has_value(); });
  mqtt::Packet answer = std::exchange(answer_, std::nullopt).value();
  if (answer.type != type) violate(6, "{} has answered {} wrongly", node().name(), request);
  if (answer.reason >= (type == mqtt::Type::kConnack ? 1 : mqtt::kFirstError)) {
    end({answer.reason, fmt::format("{} is refused. {}", request, answer.reason_text)});
  }
  return answer;
}

std::uint16_t MqttClient::free_id() {
  assert(state_.in_flight() < state_.highest_id);
  for (;;) {
    const auto id = static_cast<std::uint16_t>(state_.last_id % state_.highest_id + 1);
    state_.last_id = id;
    const auto uses = std::ranges::count(state_.unanswered, id, &mqtt::Publish::id) +
                      std::ranges::count(state_.released, id);
    if (uses == 0) return id;
  }
}

std::uint16_t MqttClient::publish(mqtt::Publish message) {
  assert(message.qos != 0 && state_.in_flight() < connack_.receive_maximum);
  message.id = free_id();
  trace(Verbosity::kMessages, "sends '{:.8}' to {} as packet {}", message.payload, message.topic,
        message.id);
  protocol_.publish(message);
  return state_.unanswered.emplace_back(std::move(message)).id;
}

void MqttClient::subscribe(std::string_view filter, int qos) {
  protocol_.subscribe(free_id(), filter, qos);
  const int granted = await_answer("SUBSCRIBE", mqtt::Type::kSuback).reason;
  if (granted != qos) violate(11, "{} is granted QoS {} in place of {}", filter, granted, qos);
}

void MqttClient::unsubscribe(std::string_view filter) {
  protocol_.unsubscribe(free_id(), filter);
  await_answer("UNSUBSCRIBE", mqtt::Type::kUnsuback);
}

// Nothing may follow a DISCONNECT, so the packets that still come get no answer.
// An alarm blocks a publisher, and MQTT has no packet that says so.
Time MqttClient::excused_until() const {
  const bool has_published = state_.last_id != 0 && node().disturbed != nullptr;
  return std::max(Connection::excused_until(), has_published ? node().disturbed->last_held() : 0s);
}

void MqttClient::close(std::uint8_t reason) try {
  protocol_.disconnect(reason);
  has_disconnected_ = true;
  await("DISCONNECT", [] { return false; });
} catch (const Closed& closed) {
  if (closed.code != 0) throw;
}

bool MqttClient::take_frame() {
  using enum mqtt::Type;
  const std::optional<mqtt::Packet> packet = protocol_.take_packet();
  if (!packet) return false;
  trace(Verbosity::kMessages, "gets packet {} of type {}, reason {:#x}{} '{:.8}'", packet->id,
        static_cast<int>(packet->type), packet->reason, packet->message.dup ? ", DUP" : "",
        packet->message.payload);
  if (packet->type == kDisconnect) end({packet->reason, "DISCONNECT. " + packet->reason_text});
  if (has_disconnected_) return true;
  if (packet->type == kPublish) {
    take_message(packet->message);
  } else if (packet->type == kPuback || packet->type == kPubrec) {
    take_answer(*packet);
  } else if (packet->type == kPubrel) {
    state_.received.erase(packet->id);
    protocol_.acknowledge(kPubcomp, packet->id);
  } else if (packet->type == kPubcomp) {
    state_.released.remove(packet->id);
  } else {
    answer_ = packet;
  }
  return true;
}

void MqttClient::take_message(const mqtt::Publish& message) {
  const bool is_new = message.qos != 2 || state_.received.insert(message.id).second;
  if (is_new && on_message) on_message(message);
  if (message.qos == 2) protocol_.acknowledge(mqtt::Type::kPubrec, message.id);
  if (message.qos == 1 && acks_by_itself) acknowledge(message.id);
}

void MqttClient::take_answer(const mqtt::Packet& packet) {
  const auto found = std::ranges::find(state_.unanswered, packet.id, &mqtt::Publish::id);
  if (found == state_.unanswered.end() ||
      (found->qos == 2) != (packet.type == mqtt::Type::kPubrec)) {
    violate(1, "{} acknowledges packet {}, which does not wait for that", node().name(), packet.id);
  }
  const mqtt::Publish message = std::move(*found);
  state_.unanswered.erase(found);
  const bool is_accepted = packet.reason < mqtt::kFirstError;
  if (is_accepted && message.qos == 2) {
    state_.released.push_back(packet.id);
    if (releases_by_itself) protocol_.acknowledge(mqtt::Type::kPubrel, packet.id);
  }
  if (on_answer) on_answer(message, is_accepted);
}

HastyMqttClient::HastyMqttClient(Node& node, const mqtt::Connect& connect,
                                 const mqtt::Publish& message)
    : Connection(node, 1883), protocol_(connect) {
  add_proxy_header();
  protocol_.publish(message);
  serve(now());
}

void HastyMqttClient::leave() {
  protocol_.disconnect();
  end_output();
}

}  // namespace coney::sim::cluster
