// MQTT 5 and 3.1.1. PINGREQ is the heartbeat. A second CONNECT in an input comes over a new
// connection, so that it can resume a session or take it over. The tests' own client, which shares
// no code with the broker's codec, checks the broker's packets.

#include <algorithm>
#include <stdexcept>

#include "protocols/mqtt/client_packets.h"
#include "protocols/mqtt/topic.h"
#include "tests/client/mqtt.h"
#include "tests/fuzz/harness/conversation.h"

namespace coney::fuzz {
namespace {

using amqp::fuzz::check;
namespace tested = client::mqtt;

mqtt::PacketRead read_mqtt_packet(std::string_view bytes) {
  return mqtt::read_packet(bytes, SIZE_MAX);
}

std::size_t mqtt_packet_size(std::string_view bytes) {
  return read_mqtt_packet(bytes).size;
}

std::string mutate_mqtt_packet(std::string_view packet, const Mutate& mutate) {
  const std::string body = mutate(read_mqtt_packet(packet).packet.body);
  std::string changed(1, packet.front());
  mqtt::Writer(changed).varint(body.size());
  return changed + body;
}

// What the broker sends over one connection.
class MqttOutput {
 public:
  // `first_packet` is that of the client.
  MqttOutput(const Peer& peer, std::string_view first_packet) : peer_(&peer) {
    const mqtt::Packet packet = read_mqtt_packet(first_packet).packet;
    mqtt::Connect connect;
    if (packet.kind() != mqtt::Kind::kConnect) return;
    if (!mqtt::decode(packet, connect))
      largest_packet_ = connect.properties.maximum_packet_size.value_or(UINT32_MAX);
    if (connect.version == mqtt::Version::k5) version_ = tested::Version::k5;
  }

  void check_all() const {
    tested::Protocol protocol({.version = version_});
    bool is_over = false;
    for (const std::string_view bytes : kMqttDialect.split(peer_->received())) {
      check(mqtt_packet_size(bytes) != 0, "the broker sends whole packets");
      check(bytes.size() <= largest_packet_, "a packet is within the client's limit");
      check(!is_over, "nothing follows a refusal or a DISCONNECT");
      const mqtt::Packet packet = read_mqtt_packet(bytes).packet;
      const bool is_first = bytes.data() == peer_->received().data();
      // The broker leaves out a CONNACK that exceeds the client's limit.
      check(packet.kind() == mqtt::Kind::kConnack ? is_first
                                                  : !is_first || largest_packet_ != UINT32_MAX,
            "the first packet is the only CONNACK");
      if (packet.first == 0x90 || packet.first == 0xB0) {
        check_subscription_answer(packet);
      } else {
        protocol.receive(bytes);
        is_over = check_packet(protocol.take_packet().value_or(tested::Packet{}));
      }
    }
  }

 private:
  // The tests' client expects only one filter in SUBACK and UNSUBACK.
  void check_subscription_answer(const mqtt::Packet& packet) const {
    const bool is_5 = version_ == tested::Version::k5, is_suback = packet.first == 0x90;
    mqtt::Reader from(packet.body);
    check(from.u16() != 0, "the answer to a subscription has a packet id");
    if (is_5) from.bytes(from.varint());
    const std::string_view reasons = from.rest();
    check(from.ok() && reasons.empty() == (!is_5 && !is_suback), "each filter has a reason");
    const auto is_valid = [&](unsigned char reason) {
      if (reason >= tested::kFirstError) return is_5 || reason == tested::kFirstError;
      return is_suback ? reason <= 2 : reason == 0 || reason == 0x11;
    };
    check(std::ranges::all_of(reasons, is_valid), "the reasons are those of the version");
  }

  // Returns whether the packet ends the connection.
  static bool check_packet(const tested::Packet& packet) {
    const std::string& topic = packet.message.topic;
    check(topic.empty() || (mqtt::is_topic(topic) && mqtt::is_text(topic)), "a topic is valid");
    return packet.type == tested::Type::kDisconnect ||
           (packet.type == tested::Type::kConnack && packet.reason != 0);
  }

  const Peer* peer_;
  tested::Version version_ = tested::Version::k311;
  std::uint32_t largest_packet_ = UINT32_MAX;
};

// The client id is "c", and the session outlasts the connection unless the login is clean.
std::string mqtt_login(unsigned choice) {
  const bool is_clean = (choice & 2) != 0;
  return tested::Protocol(
             {.version = (choice & 1) == 0 ? tested::Version::k5 : tested::Version::k311,
              .client_id = "c",
              .is_clean = is_clean,
              .session_expiry_seconds = is_clean ? 0U : 60U})
      .output();
}

void talk_mqtt(Conversation& conversation, const Script& script) try {
  // Logins and pauses take most of the time of a run.
  constexpr std::size_t kMostConnections = 2, kMostPauses = 2;
  std::size_t pauses = 0;
  std::vector<MqttOutput> outputs;
  if (script.logs_in) {
    const std::string login = mqtt_login(script.version);
    outputs.emplace_back(conversation.connect(), login);
    conversation.send_login(login);
  }
  for (const std::string_view packet : script.frames) {
    if (outputs.empty() || (packet.front() == 0x10 && outputs.size() < kMostConnections)) {
      if (!outputs.empty()) conversation.pause();
      outputs.emplace_back(conversation.connect(), packet);
    }
    conversation.send(packet);
    if (packet == std::string_view("\xC0\0", 2) && ++pauses <= kMostPauses) conversation.pause();
  }
  conversation.hang_up();
  for (const MqttOutput& output : outputs) output.check_all();
} catch (const std::runtime_error& error) {
  check(false, error.what());
}

}  // namespace

const Dialect kMqttDialect{"mqtt_connection", Port::kMqtt, mqtt_packet_size, mutate_mqtt_packet,
                           talk_mqtt};

}  // namespace coney::fuzz
