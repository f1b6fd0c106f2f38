#pragma once
// The checks that come before a message is routed, in RabbitMQ's order. See requester.h for the
// results.

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "amqp/properties.h"
#include "broker/access/rules/requester.h"
#include "persistence/definitions/records.h"

namespace coney {

MaybeError check_message_size(const Config& config, std::uint64_t body_size);

// `exchange` is the one with this name, or null if the vhost has none.
MaybeError check_publish_to(Requester& requester, std::string_view vhost, std::string_view name,
                            const ExchangeRecord* exchange);

// Checks the properties that the broker reads, the routing keys and the user_id. `keys` holds the
// message's routing key, and gets those of the headers CC and BCC, as views into `properties`.
MaybeError check_message(Requester& requester, const ExchangeRecord& exchange,
                         const amqp::PropertyList& properties, std::vector<std::string_view>& keys);

// The part of check_message() that checks topic permissions. A backend gets all keys at once.
MaybeError check_routing_keys(Requester& requester, const ExchangeRecord& exchange,
                              std::span<const std::string_view> keys);

// A message is routed by its whole path, so topic permissions have to see all of it. Returns the
// path as a key if the routing key is only its beginning, and otherwise nothing.
std::string uncut_key(std::string_view routing_key, std::string_view path);
// Returns false if check_routing_keys() passes every key.
bool restricts_keys(const Requester& requester, const ExchangeRecord& exchange);

}  // namespace coney
