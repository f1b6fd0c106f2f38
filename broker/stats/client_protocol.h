#pragma once
// The protocols that clients speak, and RabbitMQ's names for them.

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace coney {

enum class ClientProtocol : std::uint8_t { kAmqp091 };

struct ProtocolNames {
  std::string_view listed;  // In the HTTP API.
  std::string_view term;    // In events.
  std::string_view key;     // In the audit log.
};

constexpr ProtocolNames names_of(ClientProtocol protocol) {
  constexpr std::array kNames{ProtocolNames{"AMQP 0-9-1", "{0,9,1}", "amqp"}};
  return kNames.at(static_cast<std::size_t>(protocol));
}

}  // namespace coney
