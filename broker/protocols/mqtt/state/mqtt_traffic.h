#pragma once
// The counts behind the topics below $SYS/broker. A plain value.

#include <array>
#include <cstdint>
#include <string_view>

namespace coney {

struct MqttTraffic {
  enum Direction : std::uint8_t { kReceived = 0, kSent = 4 };
  static constexpr std::array<std::string_view, 8> kTopics{
      "messages/received", "bytes/received", "publish/messages/received", "publish/bytes/received",
      "messages/sent",     "bytes/sent",     "publish/messages/sent",     "publish/bytes/sent"};

  std::array<std::uint64_t, kTopics.size()> counts{};

  void count_packet(Direction direction, std::size_t size) {
    ++counts[direction];
    counts[direction + 1U] += size;
  }
  void count_message(Direction direction, std::size_t payload_size) {
    ++counts[direction + 2U];
    counts[direction + 3U] += payload_size;
  }
};

}  // namespace coney
