#pragma once
// Topic permissions (RabbitMQ): who may bind with which routing key of a topic exchange.

#include <optional>
#include <string_view>

#include "broker/topology/catalog.h"
#include "broker/topology/protocol_error.h"

namespace coney {

// Nothing when `user` may bind with the key, and for exchanges of other types; else what the client
// is told. See Bind for `permit`.
std::optional<ProtocolError> check_topic_binding(const Catalog& catalog, const TopicUser& user,
                                                 std::optional<bool> permit,
                                                 const Exchange& exchange,
                                                 std::string_view routing_key);

}  // namespace coney
