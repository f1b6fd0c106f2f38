#pragma once
// The frames with which a stream client opens its connection, in this order: PeerProperties,
// SaslHandshake, SaslAuthenticate, Tune and Open. As in RabbitMQ, Tune may be left out, and a frame
// out of its place ends the connection without an answer. Used on the connection's shard.

#include <cstdint>
#include <functional>
#include <string>

#include "broker/protocols/stream/stream_login.h"

namespace coney::stream_protocol {

class Opening {
 public:
  // With kOpen, the client is in its vhost.
  enum class Progress : std::uint8_t { kStep, kOpen, kRefused };
  // Unless the progress is kStep, the function may destroy the opening.
  using Then = std::function<void(Progress)>;

  // The references outlive it.
  Opening(ClientConnection& connection, Admission::Environment environment,
          ConnectionIdentity& identity, Then then);

  bool has_logged_in() const { return step_ >= Step::kTune; }
  void take(const Frame& frame);
  // Ends the opening, with a reason for the log.
  void refuse(std::string_view reason);

 private:
  enum class Step : std::uint8_t { kProperties, kMechanisms, kLogin, kTune, kOpen };

  bool take_expected(const Frame& frame);
  void take_properties(const PeerProperties& request);
  void take_handshake(const SaslHandshake& request);
  void take_login(const SaslAuthenticate& request);
  void take_tune(std::uint32_t frame_max, std::uint32_t heartbeat);
  void take_open(const Open& request);
  void end_open(const Admission::Result& result);
  void go_to(Step step);
  void tell(Progress progress) const;

  ClientConnection& connection_;
  ConnectionIdentity& identity_;
  const bool is_tls_;
  Wire wire_{connection_};
  StreamLogin login_;
  Then then_;
  Step step_ = Step::kProperties;
};

}  // namespace coney::stream_protocol
