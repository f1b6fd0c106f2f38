#pragma once
// The protocols over which coney-bench publishes and consumes.

#include <cstdint>
#include <string_view>

#include "protocols/amqp10/frame.h"
#include "protocols/stomp/frame_writer.h"

namespace bench {

enum class Protocol : std::uint8_t { kAmqp091, kAmqp10, kStomp };

constexpr std::string_view heartbeat_of(Protocol protocol) {
  if (protocol == Protocol::kAmqp091) return {"\x08\0\0\0\0\0\0\xCE", 8};
  return protocol == Protocol::kAmqp10 ? amqp10::kHeartbeat : stomp::kHeartbeat;
}

}  // namespace bench
