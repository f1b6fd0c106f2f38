#pragma once
// Gives an open connection the rights of a new secret. Used on the connection's shard.

#include <functional>
#include <optional>
#include <string>

#include "broker/client/client_connection.h"

namespace coney {

enum class RenewalResult : std::uint8_t { kAccepted, kOtherUser, kNoVhostAccess };

// `identity` is the connection's own. It gets the principal if that is the same user, and may still
// use the vhost. `then` may run before this returns, and has to check the client's consumers again.
void renew_principal(ClientConnection& connection, ConnectionIdentity& identity,
                     const Principal& renewed, const std::function<void(RenewalResult)>& then);

// The same for a bare secret, and with the check of the consumers. As in RabbitMQ, only a token can
// be replaced, and the secrets of other users are accepted without a look. `then` gets the error
// with which the connection has to be closed, if there is one.
void update_secret(ClientConnection& connection, ConnectionIdentity& identity, std::string secret,
                   const std::function<void(std::optional<ProtocolError>)>& then);

}  // namespace coney
