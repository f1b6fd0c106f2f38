#pragma once
// The components that runtime parameters belong to, and what their values must be. Texts as
// RabbitMQ's.

#include <optional>
#include <string>
#include <string_view>

#include "broker/topology/administration.h"
#include "broker/topology/amqp_uri.h"

namespace coney {

bool is_parameter_component(std::string_view name);

// What is wrong, one line for each fault: "component bogus not found\n".
std::optional<std::string> check_parameter(const ParameterRecord& parameter);

// Of a vhost-limits parameter that check_parameter() has let through.
Limits limits_from_json(std::string_view value);

// Its JSON with the types of argument tables; void when it is none.
amqp::Value parameter_value_of(const ParameterRecord& parameter);
// Those of `end`, "src-" or "dest-" of a shovel and "" of an upstream, that are well-formed.
// `usual_vhost` is the vhost of a URI that names none: "/" for a shovel, and the parameter's own
// vhost for an upstream.
std::vector<AmqpUri> uris_in(const amqp::Table& definition, const std::string& end,
                             std::string_view usual_vhost = "/");
// The value without users, passwords and options in its URIs.
amqp::Value without_secrets(const amqp::Value& value);

}  // namespace coney
