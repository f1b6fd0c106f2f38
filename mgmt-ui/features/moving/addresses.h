#pragma once
// Where the move reaches RabbitMQ. Pure.

#include <boost/json/value.hpp>
#include <optional>
#include <string>
#include <vector>

namespace coney::management::moving_in {

// Drops the part that a browser shows behind the base. Returns nullopt unless the text is an http
// or https URL with a login.
std::optional<std::string> management_url(std::string_view text);

// Returns nullopt unless `given` is a URI with a host. One without a login gets that of `url`.
std::optional<std::string> with_login_of(const std::string& url, std::string_view given);

// The URIs of the listeners for "amqp" or "stream" in RabbitMQ's overview. The host of `url` comes
// first, and then the hosts of the other nodes, because a stream is read where it has a replica.
std::vector<std::string> listener_uris(const boost::json::value& overview,
                                       const std::string& protocol, const std::string& url,
                                       const std::string& ca_file);

}  // namespace coney::management::moving_in
