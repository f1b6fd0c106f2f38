#pragma once
// A login on an open connection, by which a client renews its password or token. The user and the
// mechanism have to stay the same, and the user has to keep access to the vhost. Used on the
// connection's shard.

#include <functional>

#include "broker/client/secret_update.h"
#include "broker/protocols/stream/stream_channel.h"
#include "broker/protocols/stream/stream_login.h"

namespace coney::stream_protocol {

class Renewal {
 public:
  // The references outlive it. `identity` is the connection's own, and gets the new rights.
  // `on_refusal` has to close the connection; the client has had its answer then.
  Renewal(Admission::Environment environment, ConnectionIdentity& identity, StreamChannel& channel,
          std::function<void()> on_refusal)
      : identity_(identity),
        candidate_(identity),
        channel_(channel),
        login_(std::move(environment), candidate_, channel.wire()),
        on_refusal_(std::move(on_refusal)) {}

  void take(const SaslHandshake& request);
  void take(const SaslAuthenticate& request);

 private:
  void end(RenewalResult result);
  void refuse(Code code);

  ConnectionIdentity& identity_;
  ConnectionIdentity candidate_;
  StreamChannel& channel_;
  StreamLogin login_;
  std::function<void()> on_refusal_;
};

}  // namespace coney::stream_protocol
