#pragma once
// A connection of MQTT 3.1, 3.1.1 or 5. It reads packets, runs the login, passes all further
// packets to its MqttSession, and tells the client why it closes. Used only on its shard.

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/client/client_connection.h"
#include "broker/protocols/mqtt/state/mqtt_traffic.h"
#include "protocols/mqtt/packet.h"

namespace coney {

class MqttLogin;
class MqttSession;
enum class Claimant : std::uint8_t;

class MqttConnection final : public ClientConnection {
 public:
  MqttConnection(Shard& shard, ConnectionId id, std::unique_ptr<Transport> transport,
                 const SocketAddress& client, const SocketAddress& server,
                 const std::string& listener);
  ~MqttConnection() override;

  // The answers of the MqttService come to this shard.
  bool may_move() const override { return false; }
  void force_close(std::string reason, ErrorKind kind = ErrorKind::kOther) override;

  // ---- for the session ----
  // REQUIRES: CONNECT has named one.
  mqtt::Version version() const { return *version_; }
  MqttTraffic& traffic() { return traffic_; }
  bool is_running() const { return state() == State::kRunning; }
  // Does nothing once the connection is closing.
  void send(std::string_view packet);
  // Asks the socket whether the client still waits for CONNACK.
  Claimant claimant();
  std::chrono::milliseconds age_of_connect();
  // When the present PUBLISH has arrived. A single node needs no date.
  std::optional<Shard::Clock::time_point> arrival_of_publish(std::uint8_t qos,
                                                             std::string_view topic);
  void note_claim(Shard::Clock::time_point connect_came_at, std::string_view earlier_will_topic);
  // The CONNECT has reached this machine within that time, and its client awaits the answer.
  bool is_fresh(Shard::Clock::duration within);
  void accept(bool session_present, std::string_view properties);
  // Closes the connection. The client gets the reason in CONNACK or DISCONNECT, and the log the
  // text.
  void disconnect(mqtt::Reason reason, std::string_view text);
  void disconnect(const mqtt::Fault& fault) { disconnect(fault.reason, fault.text); }
  // For a packet that is out of turn. Like Mosquitto, the broker then sends no DISCONNECT.
  void drop(std::string_view text);
  // The client has sent DISCONNECT.
  void leave();

 private:
  // ---- ClientConnection ----
  std::optional<std::uint64_t> most_connections() const override {
    return shard().config().mqtt.max_connections;
  }
  void begin() override;
  std::size_t take(std::string_view bytes) override;
  bool holds_frames() const override { return false; }
  void drop_held_frames() override {}
  void send_heartbeat() override {}
  void send_timeout() override;
  bool closes_on_channel_errors() const override { return true; }
  void send_close(const ProtocolError& error) override;
  void send_channel_close(ChannelNumber /*channel*/, const ProtocolError& /*error*/) override {}
  void on_blocked(const std::string& /*reason*/) override {}
  void on_unblocked() override {}

  MqttSession* session();
  bool may_take_packet();
  // Returns the size of the packet that it has handled, or 0.
  std::size_t take_one(std::string_view bytes);
  void ask_backend(const mqtt::Packet& packet);
  void take_connect(const mqtt::Packet& packet);
  void open_session();
  void write(std::string_view packet);
  bool has_will();
  void give_way(unsigned tries);

  std::shared_ptr<MqttLogin> login_;  // Until the session begins.
  std::optional<mqtt::Version> version_;
  std::optional<mqtt::Reason> closes_for_;
  std::uint32_t largest_packet_ = UINT32_MAX;  // That the client takes.
  Shard::Clock::time_point connect_came_at_{}, accepted_at_{};
  std::size_t earlier_will_topic_ = 0;  // Its hash, because every connection would keep the text.
  bool is_accepted_ = false;
  bool has_input_behind_connect_ = false;
  bool has_left_before_connack_ = false;  // The kernel's clock is too coarse to tell that later.
  MqttTraffic traffic_;                   // The part that the MqttService has not been given yet.
};

}  // namespace coney
