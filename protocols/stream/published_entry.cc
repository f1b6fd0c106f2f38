#include "protocols/stream/published_entry.h"

#include <cassert>

namespace coney::stream_protocol {

// The claimed size of a plain batch is not compared, because readers use only the real one.
bool is_sound_batch(const Entry& batch) {
  constexpr std::uint32_t kHeadOfMessage = 4;
  if (batch.messages == 0 || batch.unpacked_size / kHeadOfMessage < batch.messages) return false;
  if (batch.compression != Compression::kNone)
    return batch.compression <= Compression::kZstd && !batch.data.empty();
  amqp::Decoder from(batch.data);
  for (std::uint16_t left = batch.messages; left != 0 && from.ok(); --left) from.long_string();
  return from.ok() && from.at_end();
}

void append_published_head(std::string& out, std::uint64_t id) {
  amqp::Encoder(out).u64(id);
}

void append_published_head(std::string& out, std::uint64_t id,
                           std::optional<std::string_view> filter_value) {
  assert(!filter_value || filter_value->size() < UINT16_MAX);
  amqp::Encoder to(out);
  to.u64(id);
  to.u16(filter_value ? static_cast<std::uint16_t>(filter_value->size()) : UINT16_MAX);
  if (filter_value) to.bytes(*filter_value);
}

void append_message(std::string& out, std::string_view message) {
  assert(message.size() <= INT32_MAX);
  amqp::Encoder(out).long_string(message);
}

void append_batch(std::string& out, Compression compression, std::uint16_t messages,
                  std::uint32_t unpacked_size, std::string_view data) {
  amqp::Encoder to(out);
  to.u8(static_cast<std::uint8_t>(0x80 | static_cast<unsigned>(compression) << 4));
  to.u16(messages);
  to.u32(unpacked_size);
  to.long_string(data);
}

}  // namespace coney::stream_protocol
