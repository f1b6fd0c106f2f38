#pragma once
// Rich authorization requests (RFC 9396), as RabbitMQ reads them. An element of the claim
// `authorization_details` has a type, actions, and locations such as `cluster:mq/vhost:shop`. Pure.

#include <boost/json/object.hpp>
#include <string>
#include <vector>

#include "broker/config/login_config.h"

namespace coney {

// Returns the scopes that the details grant at this resource server. Each scope begins with the
// server's id and a dot.
std::vector<std::string> scopes_in_details(const boost::json::object& claims,
                                           const ResourceServerConfig& server);

}  // namespace coney
