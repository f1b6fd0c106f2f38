#pragma once
// URIs of nodes that shovels and federation connect to:
// amqp://user:password@host:port/vhost?options. https://www.rabbitmq.com/docs/uri-spec

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace coney {

// Returns the error in the URI in RabbitMQ's words, but without user and password:
// "\"http://h\" not a valid URI: {{unexpected_uri_scheme,\"http\"},\"http://h\"}".
std::optional<std::string> amqp_uri_fault(std::string_view uri);

struct AmqpUri {
  bool tls = false;
  std::string user, password;  // empty: not given
  std::string host;            // empty: this broker, without a socket
  std::uint16_t port = 0;
  std::string vhost;
  std::map<std::string, std::string, std::less<>> options;
  std::string shown;  // without user, password and options

  // Returns an empty string if the option is not given.
  std::string option(std::string_view name) const;
  std::optional<std::int64_t> number_option(std::string_view name) const;
};
// Returns nullopt if the URI is invalid. `usual_vhost` is the vhost of a URI that names none.
std::optional<AmqpUri> parse_amqp_uri(std::string_view uri, std::string_view usual_vhost = "/");

}  // namespace coney
