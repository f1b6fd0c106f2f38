#pragma once
// One login of a stream client, either its first or one that renews its secret. Used on the
// connection's shard.

#include <functional>
#include <optional>

#include "broker/client/admission.h"
#include "broker/client/sasl_login.h"
#include "broker/protocols/stream/wire.h"

namespace coney::stream_protocol {

class StreamLogin {
 public:
  // The references outlive it. `identity` gets the mechanism and the user.
  StreamLogin(Admission::Environment environment, ConnectionIdentity& identity, Wire& wire);

  Admission& admission() { return admission_; }
  Names mechanisms() const { return sasl_.mechanisms(); }
  // Answers the request if it leads to a challenge. Otherwise `then` gets the code for
  // Wire::reply(), at once or when the backends have answered, and may destroy the login.
  void take(const SaslAuthenticate& request, const std::function<void(Code)>& then);

 private:
  Admission admission_;
  SaslLogin sasl_;
  Wire& wire_;
};

}  // namespace coney::stream_protocol
