#pragma once
// Replaces the token of an open connection. As in RabbitMQ, only a token can be replaced, and the
// secrets of other users are accepted without a look. Used on the connection's shard.

#include <functional>
#include <optional>
#include <string>

#include "broker/client/client_connection.h"

namespace coney {

// `identity` is the connection's own, and gets the new rights. `then` gets the error with which the
// connection has to be closed, if there is one. It may run before this returns.
void update_secret(ClientConnection& connection, ConnectionIdentity& identity, std::string secret,
                   const std::function<void(std::optional<ProtocolError>)>& then);

}  // namespace coney
