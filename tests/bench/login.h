#pragma once
// What the benchmark takes from the tests' AMQP client.

#include <cstdint>

#include "tests/bench/uri.h"
#include "tests/client/protocol.h"

namespace bench {

using coney::client::append_method;
using coney::client::describe_method;
using coney::client::Handshake;

inline coney::client::Login login_of(const Uri& uri, std::uint16_t heartbeat) {
  coney::client::Login login = coney::client::plain_login(uri.user, uri.password);
  login.vhost = uri.vhost;
  login.properties = {{"product", amqp::Value::text("coney-bench")}};
  login.consumer_cancel_notify = true;
  login.heartbeat = heartbeat;
  return login;
}

}  // namespace bench
