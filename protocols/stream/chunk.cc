#include "protocols/stream/chunk.h"

namespace coney::stream_protocol {
namespace {

constexpr std::uint8_t kChunkMagic = 0x50, kChunkOfMessages = 0;
// RabbitMQ counts its leaders here, and no client reads the number.
constexpr std::uint64_t kChunkEpoch = 1;

}  // namespace

char* store_deliver_head(char* to, const DeliverHead& head) {
  using amqp::wire::store;
  to = store_frame_head(to, Key::kDeliver, head.committed_chunk ? 2 : 1,
                        head.size_on_wire() - kFrameHeadSize + head.size);
  to = store(to, head.subscription);
  if (head.committed_chunk) to = store(to, *head.committed_chunk);
  to = store(store(to, kChunkMagic), kChunkOfMessages);
  to = store(store(to, head.entries), head.messages);
  to = store(store(store(to, head.time), kChunkEpoch), head.first_offset);
  to = store(store(store(to, head.crc), head.size), head.trailer_size);
  return store(to, std::uint32_t{0});  // The chunk has no Bloom filter.
}

std::optional<Deliver> decode_deliver(const Frame& frame) {
  if (frame.key != Key::kDeliver || frame.version < 1 || frame.version > 2) return std::nullopt;
  amqp::Decoder from(frame.fields);
  DeliverHead head{from.u8()};
  if (frame.version == 2) head.committed_chunk = from.u64();
  if (from.u8() != kChunkMagic || from.u8() != kChunkOfMessages) return std::nullopt;
  head.entries = from.u16();
  head.messages = from.u32();
  head.time = from.u64();
  from.u64();  // The epoch.
  head.first_offset = from.u64();
  head.crc = from.u32();
  head.size = from.u32();
  head.trailer_size = from.u32();
  from.u32();  // The size of a Bloom filter that RabbitMQ stores and does not send.
  const std::string_view entries = from.bytes(head.size);
  if (!from.ok() || !from.at_end()) return std::nullopt;
  return Deliver{head, entries};
}

}  // namespace coney::stream_protocol
