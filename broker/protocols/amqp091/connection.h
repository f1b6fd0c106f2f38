#pragma once
// A connection of AMQP 0-9-1 (spec 1.4). It reads frames, runs the handshake, opens channels, and
// encodes what its ClientConnection has to tell the client. Used only on its shard.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "amqp/frame.h"
#include "broker/client/client_connection.h"
#include "broker/client/held_frames.h"
#include "broker/protocols/amqp091/channel/channel.h"

namespace coney {

class Handshake;
struct HandshakeOutcome;

class Connection final : public ClientConnection {
 public:
  Connection(Shard& shard, ConnectionId id, std::unique_ptr<Transport> transport,
             const SocketAddress& client, const SocketAddress& server, const std::string& listener);
  ~Connection() override;

 private:
  // ---- ClientConnection ----
  void begin() override;
  std::size_t take(std::string_view bytes) override;
  bool holds_frames() const override { return !held_frames_.empty(); }
  void drop_held_frames() override { held_frames_ = {}; }
  void send_heartbeat() override;
  void send_close(const ProtocolError& error) override;
  void send_channel_close(ChannelNumber channel, const ProtocolError& error) override;
  void on_blocked(const std::string& reason) override;
  void on_unblocked() override;

  // connection.cc: frames
  std::size_t take_one(std::string_view bytes);
  bool take_frame(const amqp::Frame& frame);
  void take_held_frames();
  std::uint32_t max_payload() const;
  void handle_fault(const amqp::FrameRead& read);
  // As nearly all frames are: for a channel of an open connection, and nothing wrong with it.
  bool is_channel_traffic(const amqp::Frame& frame) const {
    const bool method = frame.type == static_cast<std::uint8_t>(amqp::FrameType::kMethod);
    return state() == State::kRunning && frame.channel != 0 && frame.type >= 1 && frame.type <= 3 &&
           (!method || frame.payload.size() >= 4);
  }
  void handle_frame(const amqp::Frame& frame);
  void take_outcome(HandshakeOutcome outcome, const std::string& out);

  // connection_methods.cc
  bool waits_for_suspended_channel(const amqp::Frame& frame);
  bool may_join_commands(const amqp::Frame& frame);
  void handle_connection_method(const amqp::Frame& frame);
  void take_close(std::string_view arguments);
  void take_secret(std::string_view arguments);
  void handle_method_while_closing(std::string_view payload);
  void handle_channel_frame(const amqp::Frame& frame);
  void handle_channel_method(Channel* channel, const amqp::Frame& frame);
  void open_channel(ChannelNumber number);
  void refuse(ReplyCode code, std::string text, amqp::MethodId method = {});
  void refuse_unknown_method(amqp::MethodId id);

  Channel* find_channel(ChannelNumber number) {
    return static_cast<Channel*>(channels().find(number));
  }

  std::unique_ptr<Handshake> handshake_;  // Until connection.open-ok.
  bool has_protocol_header_ = false;
  HeldFrames held_frames_;
  // The content header that has blocked the connection.
  std::optional<std::pair<ChannelNumber, std::string>> blocked_header_;
};

}  // namespace coney
