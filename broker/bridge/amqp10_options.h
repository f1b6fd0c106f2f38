#pragma once
// What a URI says about a connection of AMQP 1.0. The options have RabbitMQ's names. Pure.

#include <cstdint>
#include <string>

#include "broker/topology/amqp_uri.h"

namespace coney {

struct Amqp10Options {
  static constexpr std::uint32_t kUsualFrameSize = 131'072, kLargestFrameSize = 16 << 20;

  // An empty vhost in `uri` means that the URI names none.
  static Amqp10Options of(const AmqpUri& uri);

  std::string fault;      // Why the URI cannot be used, without secrets; usually empty.
  std::string mechanism;  // If it is empty, the connection has no SASL layer.
  std::string response;   // Contains the password.
  std::string sasl_hostname, hostname;
  std::string container_id;         // May be empty.
  std::uint32_t idle_time_out = 0;  // Milliseconds; 0 is none.
  std::uint32_t max_frame_size = kUsualFrameSize;
};

}  // namespace coney
