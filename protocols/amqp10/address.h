#pragma once
// The addresses of RabbitMQ 4 (version 2) and of RabbitMQ 3 (version 1). Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace amqp10 {

inline constexpr std::string_view kManagementAddress = "/management";

// Names and keys are decoded, are UTF-8, and have at most 255 bytes.
struct Address {
  enum class Kind : std::uint8_t {
    kQueue,        // `name` must exist.
    kQueueOrNew,   // `name` is declared if it does not exist.
    kExchange,     // A source gets a temporary queue that is bound with `key`.
    kKeyInSubject  // A target. Each message has its routing key for the exchange in its subject.
  };
  Kind kind = Kind::kQueue;
  std::string name{};
  std::string key{};
  bool is_version_1 = false;
  bool operator==(const Address&) const = default;
};

// Both return nullopt if the text is no such address.
std::optional<Address> parse_target(std::string_view text);
std::optional<Address> parse_source(std::string_view text);

// "/queues/NAME"
std::string queue_address(std::string_view name);
// Leaves only the unreserved characters of RFC 3986 as they are.
std::string percent_encode(std::string_view text);
// Returns nullopt if a percent sign is not followed by two hexadecimal digits.
std::optional<std::string> percent_decode(std::string_view text);

}  // namespace amqp10
