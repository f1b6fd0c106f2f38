#pragma once
// An entry of the stream protocol, as it stands in a publish and in a chunk: one message behind its
// size, or a batch of such messages that the client may have compressed. Pure.

#include <cstdint>
#include <optional>
#include <string_view>

#include "amqp/wire.h"

namespace coney::stream_protocol {

// The wire has three bits for it, so other values occur.
enum class Compression : std::uint8_t { kNone, kGzip, kSnappy, kLz4, kZstd };

// The views are into the bytes that were read.
struct Entry {
  std::string_view whole;  // With its head.
  std::string_view data;   // The message, or the contents of the batch.
  bool is_batch = false;
  Compression compression = Compression::kNone;
  std::uint16_t messages = 1;       // As the client claims, like the next field.
  std::uint32_t unpacked_size = 0;  // Of `data`.
};

// Takes an entry off the front of `bytes`. Returns nullopt if they end before the entry does.
inline std::optional<Entry> take_entry(std::string_view& bytes) {
  constexpr std::size_t kHeadOfMessage = 4, kHeadOfBatch = 11;
  if (bytes.size() < kHeadOfMessage) return std::nullopt;
  const auto flags = static_cast<std::uint8_t>(bytes.front());
  Entry entry;
  entry.is_batch = (flags & 0x80) != 0;
  const std::size_t head = entry.is_batch ? kHeadOfBatch : kHeadOfMessage;
  if (bytes.size() < head) return std::nullopt;
  const auto size = amqp::wire::load<std::uint32_t>(bytes.data() + head - 4);
  if (bytes.size() - head < size) return std::nullopt;
  entry.unpacked_size = size;
  if (entry.is_batch) {
    entry.compression = static_cast<Compression>(flags >> 4 & 7);
    entry.messages = amqp::wire::load<std::uint16_t>(bytes.data() + 1);
    entry.unpacked_size = amqp::wire::load<std::uint32_t>(bytes.data() + 3);
  }
  entry.whole = bytes.substr(0, head + size);
  entry.data = entry.whole.substr(head);
  bytes.remove_prefix(entry.whole.size());
  return entry;
}

}  // namespace coney::stream_protocol
