#pragma once
// Exchange type "x-federation-upstream", which federation links declare on the upstream node: a
// fanout for messages that may make one more hop, and have not been downstream before.

#include <optional>

#include "broker/model/exchange/exchange_type.h"

namespace coney {

// The header of a message, and the argument of a binding: where it has been, the last place first.
inline constexpr std::string_view kReceivedFrom = "x-received-from", kBoundFrom = "x-bound-from";

struct FederatedPlace {
  amqp::Value cluster, vhost;
  bool is_among(const amqp::Array& places) const;
  // Of a message with these encoded headers.
  bool may_get(std::string_view headers, std::int64_t max_hops) const;
};

// x-max-hops is required and a long.
std::optional<ArgumentFault> check_federation_declare(const amqp::Table& exchange_arguments);
// REQUIRES: they have passed the check.
std::unique_ptr<BindingIndex> make_federation_index(const amqp::Table& exchange_arguments);

}  // namespace coney
