#pragma once
// The Deliver frame, which carries one chunk: a header in the layout of RabbitMQ's files, and
// entries whose messages have consecutive offsets. Pure.

#include <cstdint>
#include <optional>
#include <string_view>

#include "protocols/stream/frame.h"

namespace coney::stream_protocol {

struct DeliverHead {
  // Of the frame's head, the fields of version 2, and the chunk's header.
  static constexpr std::size_t kLargestSize = kFrameHeadSize + 1 + 8 + 48;

  std::uint8_t subscription = 0;
  // The first offset of the stream's last committed chunk. Only version 2 has it.
  std::optional<std::uint64_t> committed_chunk{};
  std::uint16_t entries = 0;
  std::uint32_t messages = 0;
  std::uint64_t time = 0;  // Milliseconds since 1970.
  std::uint64_t first_offset = 0;
  std::uint32_t crc = 0;   // The CRC-32 of the entries, as gzip computes it.
  std::uint32_t size = 0;  // The bytes of the entries.
  // RabbitMQ stores a named publisher's last id in a trailer. It sends only the trailer's size.
  std::uint32_t trailer_size = 0;

  static std::uint32_t trailer_size_for(std::string_view publisher) {
    return static_cast<std::uint32_t>(2 + publisher.size() + sizeof(std::uint64_t));
  }
  std::size_t size_on_wire() const { return kLargestSize - (committed_chunk ? 0 : 8); }
  bool operator==(const DeliverHead&) const = default;
};

// Writes all of the frame that stands in front of the entries, and returns the place behind it.
char* store_deliver_head(char* to, const DeliverHead& head);

// The view is into the frame.
struct Deliver {
  DeliverHead head;
  std::string_view entries;  // For take_entry().
};

// Returns nullopt if the frame is malformed, or has another key. Does not check the CRC.
std::optional<Deliver> decode_deliver(const Frame& frame);

}  // namespace coney::stream_protocol
