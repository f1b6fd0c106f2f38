#pragma once
// A connection of STOMP 1.0 to 1.2. It reads frames, lets the client in, and passes the frames to
// its StompChannel one at a time: the next frame waits until the last has had its effect. Used only
// on its shard.
//
// As in RabbitMQ, a frame that is wrong in the terms of STOMP gets an ERROR and the connection
// stays open. Malformed bytes, and whatever would close a channel of AMQP 0-9-1, close the
// connection.

#include <memory>
#include <string>
#include <string_view>

#include "broker/client/client_connection.h"
#include "protocols/stomp/frame_reader.h"
#include "protocols/stomp/frame_writer.h"

namespace coney {

class StompChannel;
class StompLogin;

class StompConnection final : public ClientConnection {
 public:
  StompConnection(Shard& shard, ConnectionId id, std::unique_ptr<Transport> transport,
                  const SocketAddress& client, const SocketAddress& server,
                  const std::string& listener);
  ~StompConnection() override;

 private:
  static constexpr std::uint8_t kMostRefusalsBeforeLogin = 3;

  // ---- ClientConnection ----
  void begin() override;
  std::size_t take(std::string_view bytes) override;
  bool holds_frames() const override { return is_committing_; }
  void drop_held_frames() override { is_committing_ = false; }
  void send_heartbeat() override { write(stomp::kHeartbeat); }
  bool closes_on_channel_errors() const override { return true; }
  void send_close(const ProtocolError& error) override;
  void send_channel_close(ChannelNumber, const ProtocolError& error) override { send_close(error); }
  void on_blocked(const std::string&) override {}
  void on_unblocked() override {}

  bool take_next(std::string_view& bytes);
  bool is_ready_for_frame(StompChannel& channel);
  bool take_frame(StompChannel& channel, const stomp::Frame& frame);
  void refuse_bytes(stomp::FrameFault fault);
  void disconnect(StompChannel& channel, const stomp::Frame& frame);

  // ---- before the login ----
  bool take_first(std::string_view& bytes);
  void log_in(const stomp::Frame& connect, bool is_implicit);
  void open_session(bool is_implicit);
  void refuse_before_login(const stomp::Error& error);

  StompChannel* channel();
  void write(std::string_view bytes);

  stomp::FrameReader reader_;
  std::unique_ptr<StompLogin> login_;         // While the client is being let in.
  std::optional<std::string> first_receipt_;  // Of the frame that is handled before the login.
  std::uint8_t refusals_ = 0;
  bool has_spoken_ = false;
  bool is_committing_ = false;
  bool is_leaving_ = false;  // DISCONNECT has come, and further bytes are ignored.
};

}  // namespace coney
