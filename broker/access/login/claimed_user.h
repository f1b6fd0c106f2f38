#pragma once
// Checks a message's user_id property (RabbitMQ's validated user id). Consumers may trust the
// property, so it has to name the publisher, unless the publisher has the tag impersonator.

#include <optional>

#include "amqp/properties.h"
#include "broker/access/login/principal.h"
#include "broker/topology/protocol_error.h"

namespace coney {

// Returns the error for the client if `publisher` may not send a message with these properties.
std::optional<ProtocolError> check_claimed_user(const Catalog& catalog, const Principal& publisher,
                                                const amqp::PropertyList& properties);

}  // namespace coney
