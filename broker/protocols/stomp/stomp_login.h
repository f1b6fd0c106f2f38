#pragma once
// One attempt of a STOMP client to connect. It agrees on the version and the heartbeats, chooses
// the credentials, and leads the client through the Admission. Used on the connection's shard.

#include <functional>
#include <optional>
#include <string>

#include "broker/base/transport/transport.h"
#include "broker/client/admission.h"
#include "protocols/stomp/frame_writer.h"
#include "protocols/stomp/negotiation.h"

namespace coney {

class StompLogin {
 public:
  // Without an error, the client is in its vhost. The function may destroy the login.
  using Then = std::function<void(std::optional<stomp::Error>)>;

  // `identity` outlives it.
  StompLogin(Admission::Environment environment, ConnectionIdentity& identity, Then then)
      : admission_(std::move(environment), identity), identity_(identity), then_(std::move(then)) {}

  // Calls `then`, at once or when the backends have answered. `http` may be null.
  void begin(const stomp::Frame& connect, const HttpLogin* http);

  // ---- after a success ----
  stomp::Version version() const { return version_; }
  const stomp::Heartbeats& heartbeats() const { return heartbeats_; }
  std::string connected_frame() const;

 private:
  const Config& config() const { return admission_.environment().config; }
  std::optional<stomp::Error> negotiate(const stomp::Frame& connect);
  std::optional<Credentials> choose_credentials(const stomp::Frame& connect, const HttpLogin* http);
  void enter_vhost(const Admission::Result& login);
  void end(const Admission::Result& entry);
  void finish(std::optional<stomp::Error> error);

  Admission admission_;
  ConnectionIdentity& identity_;
  Then then_;
  stomp::Version version_ = stomp::Version::k10;
  stomp::Heartbeats heartbeats_;
  std::string claimed_user_;
  std::string vhost_;
};

}  // namespace coney
