#pragma once
// A connection of AMQP 1.0 (section 2.4). It reads frames, runs the opening, begins and ends
// sessions, and passes them their frames. Used only on its shard.

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/client/client_connection.h"
#include "broker/client/held_frames.h"
#include "broker/protocols/amqp10/amqp10_opening.h"
#include "broker/protocols/amqp10/amqp10_session.h"

namespace coney {

class Amqp10Connection final : public ClientConnection {
 public:
  Amqp10Connection(Shard& shard, ConnectionId id, std::unique_ptr<Transport> transport,
                   const SocketAddress& client, const SocketAddress& server,
                   const std::string& listener);
  ~Amqp10Connection() override;

  bool may_move() const override;

 private:
  // ---- ClientConnection ----
  void begin() override;
  std::size_t take(std::string_view bytes) override;
  bool holds_frames() const override { return !held_frames_.empty(); }
  void drop_held_frames() override { held_frames_ = {}; }
  void send_heartbeat() override { write(amqp10::kHeartbeat); }
  void send_timeout() override;
  void send_close(const ProtocolError& error) override;
  void send_channel_close(ChannelNumber channel, const ProtocolError& error) override;
  bool stops_publishers() override;
  void on_blocked(const std::string& /*reason*/) override {}
  void on_unblocked() override {}

  std::size_t take_one(std::string_view bytes);
  void refuse_bytes(const amqp10::FrameRead& read, std::uint32_t limit);
  void take_step(const Amqp10Opening::Step& step);
  bool take_frame(const amqp10::Frame& frame);
  void take_held_frames();
  void uncount_bytes_in_alarm();
  bool admits_transfer(const amqp10::Frame& frame);
  void handle(std::uint16_t channel, const amqp10::FrameBody& body);
  void begin_session(std::uint16_t channel, const amqp10::Value& fields);
  void renew_token(std::string token,
                   const std::function<void(std::optional<ProtocolError>)>& then);
  void take_close(const amqp10::Value& fields);
  void end_batch();

  void close_with(Amqp10Error error);
  void write_close(const std::optional<Amqp10Error>& error);
  void write(std::string_view bytes);
  Amqp10Session* find_session(std::uint16_t channel) {
    return static_cast<Amqp10Session*>(channels().find(Amqp10Session::number_of(channel)));
  }

  std::unique_ptr<Amqp10Opening> opening_;  // Until the open frames have been exchanged.
  std::uint32_t client_frame_size_ = amqp10::kMinMaxFrameSize;
  HeldFrames held_frames_;
  std::optional<std::uint16_t> batching_;  // The channel whose session has had the last frame.
  std::size_t bytes_in_alarm_ = 0;         // See ConnectionLimits::kBytesInAlarm.
  std::optional<Amqp10Error> own_error_;   // For send_close(), which gets only a reply code.
  // The sessions' links hold it while they wait for a task on this shard. It outlives them.
  std::shared_ptr<const bool> shard_pin_ = std::make_shared<const bool>();
};

}  // namespace coney
