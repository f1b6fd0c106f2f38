#pragma once
// An MQTT connection for a simulated thread. It follows the specification's rules for QoS 1 and 2.
// The code of a Closed that it throws is MQTT's reason code.

#include <list>
#include <set>

#include "tests/client/mqtt.h"
#include "tests/sim/cluster/connection.h"

namespace coney::sim::cluster {

namespace mqtt = coney::client::mqtt;

// The client's half of a session, which may outlive a connection.
struct MqttState {
  std::uint16_t highest_id = UINT16_MAX;  // With a low one, packet ids are soon used again.
  std::uint16_t last_id = 0;
  std::list<mqtt::Publish> unanswered{};  // They wait for PUBACK or PUBREC.
  std::list<std::uint16_t> released{};    // They wait for PUBCOMP.
  std::set<std::uint16_t> received{};     // The broker's messages that wait for PUBREL.

  std::size_t in_flight() const { return unanswered.size() + released.size(); }
};

class MqttClient final : public Connection {
 public:
  // Waits for the CONNACK, and sends again what `state` has in flight. With `patience`, it throws
  // Closed after that time. The handlers can be set afterwards without missing a packet.
  MqttClient(Node& node, const mqtt::Connect& connect, MqttState* state = nullptr,
             std::optional<Time> patience = std::nullopt);

  bool is_session_present() const { return connack_.is_session_present; }
  const MqttState& state() const { return state_; }

  // Returns the packet id that it has given to the message.
  std::uint16_t publish(mqtt::Publish message);
  void acknowledge(std::uint16_t id) { protocol_.acknowledge(mqtt::Type::kPuback, id); }
  // These three wait. The last one waits until the socket ends.
  void subscribe(std::string_view filter, int qos);
  void unsubscribe(std::string_view filter);
  void close(std::uint8_t reason = 0);

  // These must not wait. A QoS 2 message whose packet id is not released yet is not passed on.
  std::function<void(const mqtt::Publish&)> on_message;
  std::function<void(const mqtt::Publish&, bool is_accepted)> on_answer;
  bool releases_by_itself = true;
  bool acks_by_itself = true;  // This concerns only QoS 1.

 private:
  std::string& output() override { return protocol_.output(); }
  void add_input(std::string_view bytes) override { protocol_.receive(bytes); }
  bool take_frame() override;
  Time excused_until() const override;

  mqtt::Packet await_answer(std::string_view request, mqtt::Type type);
  std::uint16_t free_id();
  void resend();
  void take_message(const mqtt::Publish& message);
  void take_answer(const mqtt::Packet& packet);

  mqtt::Protocol protocol_;
  MqttState own_state_;
  MqttState& state_;
  mqtt::Packet connack_;
  std::optional<mqtt::Packet> answer_;  // CONNACK, SUBACK or UNSUBACK.
  bool has_disconnected_ = false;
};

// A client that sends its message right behind CONNECT, and heeds no answer.
class HastyMqttClient final : public Connection {
 public:
  HastyMqttClient(Node& node, const mqtt::Connect& connect, const mqtt::Publish& message);

  void leave();

 private:
  std::string& output() override { return protocol_.output(); }
  void add_input(std::string_view /*bytes*/) override {}
  bool take_frame() override { return false; }

  mqtt::Protocol protocol_;
};

}  // namespace coney::sim::cluster
