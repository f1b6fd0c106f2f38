#pragma once
// Reads the claims of a token as RabbitMQ does: its audience, its time, its user and its scopes.
// Pure.

#include <boost/json/object.hpp>
#include <chrono>
#include <variant>

#include "broker/access/login/backend/backend.h"
#include "broker/config/login_config.h"

namespace coney {

// Returns the resource server that the token is meant for, or why there is none.
std::variant<const ResourceServerConfig*, Verdict> resource_server_of(
    const boost::json::object& claims, const OauthConfig& config);

// REQUIRES: the token's signature is verified.
LoginAnswer read_claims(const boost::json::object& claims, const ResourceServerConfig& server,
                        const OauthProviderConfig& provider,
                        std::chrono::system_clock::time_point now);

}  // namespace coney
