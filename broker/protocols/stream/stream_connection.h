#pragma once
// A connection of RabbitMQ's stream protocol. It reads frames, lets the client in, and passes the
// frames to its StreamChannel. Requests are handled one at a time. Used only on its shard.
//
// The client is sent a Close only for an unknown, malformed or oversized frame. For any other
// reason the socket is just closed, as in RabbitMQ, because clients do not recover after a Close.

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/client/client_connection.h"
#include "protocols/stream/commands.h"

namespace coney::stream_protocol {

class Opening;
class Renewal;
class StreamChannel;

class StreamConnection final : public ClientConnection {
 public:
  StreamConnection(Shard& shard, ConnectionId id, std::unique_ptr<Transport> transport,
                   const SocketAddress& client, const SocketAddress& server,
                   const std::string& listener);
  ~StreamConnection() override;

 private:
  // ---- ClientConnection ----
  std::optional<std::uint64_t> most_connections() const override {
    return shard().config().stream.max_connections;
  }
  void begin() override;
  std::size_t take(std::string_view bytes) override;
  bool holds_frames() const override { return false; }
  void drop_held_frames() override {}
  void send_heartbeat() override;
  bool closes_on_channel_errors() const override { return true; }
  void send_close(const ProtocolError& error) override;
  void send_channel_close(ChannelNumber, const ProtocolError& error) override { send_close(error); }
  bool stops_publishers() override;
  void on_blocked(const std::string&) override {}
  void on_unblocked() override {}
  bool takes_own_answer(QueueAnswerMail& mail) override;
  void on_output_room() override;
  void on_stream_deleted() override;

  void begin_running();
  std::uint32_t frame_limit() const;
  bool take_next(std::string_view& bytes);
  bool may_handle(StreamChannel& channel, const Frame& frame);
  bool handle(StreamChannel& channel, const Frame& frame);
  template <typename Command>
  bool renew(StreamChannel& channel, const Frame& frame);
  void refuse_frame(Code code, std::string reason);
  // Returns null unless the connection is running.
  StreamChannel* channel();

  std::unique_ptr<Opening> opening_;
  std::unique_ptr<Renewal> renewal_;  // Null until the client renews its secret.
  std::optional<Code> close_code_;
  bool has_spoken_ = false;
  bool is_leaving_ = false;  // The client's Close has come, and further bytes are ignored.
};

}  // namespace coney::stream_protocol
