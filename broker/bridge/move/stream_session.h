#pragma once
// A connection of the stream protocol that reads all chunks of one stream, also those with stored
// offsets. The body of each delivery is a chunk, and its acknowledgement is the credit for another.

#include "broker/bridge/bridge_session.h"
#include "protocols/stream/commands.h"

namespace coney::moving {

class StreamSession final : public BridgeSession {
 public:
  // Reading begins with the chunk that has the offset `from`, or with the next one that exists.
  StreamSession(AmqpUri uri, std::uint64_t from, SessionListener& listener);

  std::size_t receive(std::string_view bytes) override;
  bool is_open() const override { return is_open_; }
  bool is_idle() const override { return is_open_ && requests_ == 0 && error_.empty(); }
  Heartbeats heartbeats() const override;
  void send_heartbeat() override { send(stream_protocol::Heartbeat{}); }
  void close() override;
  void consume(const BridgeRoute& route, std::uint64_t most) override;
  void acknowledge(DeliveryTag /*tag*/, bool /*multiple*/) override {
    send(stream_protocol::Credit{.credit = 1});
  }
  // Once the session is idle again, the server has sent the chunks that it had and had credit for.
  void probe() { request(stream_protocol::Metadata{}); }

 private:
  template <typename Command>
  void send(const Command& command) {
    stream_protocol::append_frame(output_, command);
  }
  template <typename Command>
  void request(const Command& command) {
    ++requests_;
    send(command);
  }
  void take(const stream_protocol::Frame& frame);
  void take_answer(stream_protocol::Key request_key, stream_protocol::Code code);

  const std::uint64_t from_;
  unsigned requests_ = 0;  // Without an answer.
  bool is_open_ = false, has_subscribed_ = false;
};

}  // namespace coney::moving
