#pragma once
// One login of a stream client, either its first or one that renews its secret. Used on the
// connection's shard.

#include <functional>
#include <optional>

#include "broker/client/admission.h"
#include "broker/protocols/stream/wire.h"

namespace coney::stream_protocol {

class SaslLogin {
 public:
  // The references outlive it. `identity` gets the mechanism and the user.
  SaslLogin(Admission::Environment environment, ConnectionIdentity& identity, Wire& wire)
      : admission_(std::move(environment), identity), identity_(identity), wire_(wire) {}

  Admission& admission() { return admission_; }
  Names mechanisms() const;
  // Answers the request if it leads to a challenge. Otherwise `then` gets the code for
  // Wire::reply(), at once or when the backends have answered, and may destroy the login.
  void take(const SaslAuthenticate& request, const std::function<void(Code)>& then);

 private:
  bool offers(SaslMechanism mechanism) const;

  Admission admission_;
  ConnectionIdentity& identity_;
  Wire& wire_;
  std::optional<SaslExchange> exchange_;
};

}  // namespace coney::stream_protocol
