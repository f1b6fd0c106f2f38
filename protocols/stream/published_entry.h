#pragma once
// An entry as it stands in a Publish frame: behind its publishing id, and in version 2 behind its
// filter value too. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "amqp/wire.h"
#include "protocols/stream/entry.h"

namespace coney::stream_protocol {

// The views are into the bytes that were read.
struct PublishedEntry {
  std::uint64_t id = 0;
  std::string_view filter_value;  // As in RabbitMQ, an empty value is none.
  Entry entry;
};

// Takes an entry off the front of `bytes`. Returns nullopt if they end before the entry does.
inline std::optional<PublishedEntry> take_published(std::string_view& bytes,
                                                    std::uint16_t version) {
  amqp::Decoder from(bytes);
  const std::uint64_t id = from.u64();
  const std::uint16_t size = version == 1 ? 0 : from.u16();
  const std::string_view filter_value = from.bytes(size == UINT16_MAX ? 0 : size);
  bytes = from.rest();
  const std::optional<Entry> entry = take_entry(bytes);
  if (!entry) return std::nullopt;
  return PublishedEntry{id, filter_value, *entry};
}

// Whether a batch can be what it claims to be. A compressed batch is not unpacked for this.
bool is_sound_batch(const Entry& batch);

// ---- for clients: an entry of a Publish is a head, and then a message or a batch ----

void append_published_head(std::string& out, std::uint64_t id);
// For version 2. REQUIRES: the value has fewer than 65,535 bytes.
void append_published_head(std::string& out, std::uint64_t id,
                           std::optional<std::string_view> filter_value);
// This is also the form of a message in a batch. REQUIRES: it has fewer than 2 GiB.
void append_message(std::string& out, std::string_view message);
void append_batch(std::string& out, Compression compression, std::uint16_t messages,
                  std::uint32_t unpacked_size, std::string_view data);

}  // namespace coney::stream_protocol
