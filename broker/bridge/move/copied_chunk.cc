#include "broker/bridge/move/copied_chunk.h"

#include <isa-l/crc.h>

#include "broker/model/message/stream_run.h"
#include "protocols/stream/entry.h"

namespace coney::moving {
namespace {

enum class ChunkKind : std::uint8_t { kMessages, kNewTracking, kAllTracking };

struct StoredChunk {
  ChunkKind kind{};
  std::uint32_t offsets = 0;
  std::uint64_t time = 0, first = 0;
  bool has_filter_values = false;
  std::string_view entries{}, trailer{};
};

std::optional<StoredChunk> read_chunk(std::string_view bytes) {
  constexpr std::uint8_t kMagic = 0x50;
  amqp::Decoder from(bytes);
  if (from.u8() != kMagic) return std::nullopt;
  StoredChunk chunk{ChunkKind{from.u8()}};
  from.u16();  // The number of entries.
  chunk.offsets = from.u32();
  chunk.time = from.u64();
  from.u64();  // The epoch.
  chunk.first = from.u64();
  const std::uint32_t crc = from.u32(), size = from.u32();
  from.u32();  // The size of the trailer.
  chunk.has_filter_values = from.u32() != 0;
  chunk.entries = from.bytes(size);
  if (!from.ok() || chunk.kind > ChunkKind::kAllTracking || chunk.first > kHighestGivenOffset ||
      crc != crc32_gzip_refl(0, reinterpret_cast<const unsigned char*>(chunk.entries.data()), size))
    return std::nullopt;
  chunk.trailer = from.rest();
  return chunk;
}

// RabbitMQ also numbers the messages of each AMQP channel, under the id of its process.
bool read_tracking(std::string_view bytes, CopyEntries& into) {
  constexpr std::uint8_t kPublishingId = 0, kOffset = 1;
  for (amqp::Decoder from(bytes); !from.at_end();) {
    const std::uint8_t kind = from.u8();
    const TrackedValue each{std::string(from.short_string()), from.u64()};
    if (!from.ok()) return false;
    if (kind == kOffset) into.offsets.push_back(each);
    const bool is_own_name = each.name.starts_with("<0.") || each.name.starts_with("amq.copy.");
    if (kind == kPublishingId && !is_own_name) into.publishers.push_back(each);
  }
  return true;
}

// In the chunk with all tracking, the offset of its chunk precedes each publishing id.
std::optional<std::string> without_chunk_ids(std::string_view bytes) {
  std::string plain;
  amqp::Encoder to(plain);
  for (amqp::Decoder from(bytes); !from.at_end();) {
    const std::uint8_t kind = from.u8();
    to.u8(kind);
    to.short_string(from.short_string());
    if (kind == 0) from.u64();
    to.u64(from.u64());
    if (!from.ok()) return std::nullopt;
  }
  return plain;
}

bool read_runs(const StoredChunk& chunk, CopyEntries& into) {
  QueuePosition next = chunk.first;
  for (std::string_view rest = chunk.entries; !rest.empty();) {
    StreamRun run{.continues = !into.entries.empty()};
    if (chunk.has_filter_values) run.filter_value = StreamFilter::kUnknownValue;
    const std::string_view begin = rest;
    std::size_t size = 0;
    for (std::string_view behind = rest; !rest.empty(); rest = behind) {
      const auto entry = stream_protocol::take_entry(behind);
      if (!entry || entry->messages == 0) return false;
      size += std::max<std::size_t>(entry->whole.size(), entry->unpacked_size);
      const bool fits = size <= StreamRun::kMostBytes &&
                        run.messages + entry->messages <= StreamRun::kMostMessages;
      if (run.entries != 0 && (!fits || next + run.messages == into.from)) break;
      ++run.entries;
      run.messages += entry->messages;
    }
    next += run.messages;
    if (next > into.from)
      into.entries.push_back({next - 1, chunk.time,
                              run.with_body(begin.substr(0, begin.size() - rest.size())),
                              run.messages - 1});
  }
  return next == chunk.first + chunk.offsets;
}

bool read_contents(const StoredChunk& chunk, CopyEntries& into) {
  if (chunk.kind == ChunkKind::kMessages)
    return read_runs(chunk, into) && read_tracking(chunk.trailer, into);
  std::string_view entries = chunk.entries;
  const auto entry = stream_protocol::take_entry(entries);
  if (!entry) return false;
  if (chunk.kind == ChunkKind::kNewTracking) return read_tracking(entry->data, into);
  const auto tracking = without_chunk_ids(entry->data);
  return tracking && read_tracking(*tracking, into);
}

}  // namespace

KnownOffsets::KnownOffsets(const std::vector<TrackedValue>& of_copy) {
  for (const auto& [name, value] : of_copy) by_name_[name] = {value};
}

bool KnownOffsets::is_news(const TrackedValue& offset) const {
  const auto found = by_name_.find(offset.name);
  if (found == by_name_.end()) return by_name_.size() < StreamTracking::kMostNames;
  return found->second.is_of_source ? offset.value != found->second.value
                                    : offset.value > found->second.value;
}

void KnownOffsets::note(const TrackedValue& offset) {
  if (by_name_.size() < StreamTracking::kMostNames || by_name_.contains(offset.name))
    by_name_[offset.name] = {offset.value, true};
}

bool has_later_messages(std::string_view chunk, QueuePosition end, std::uint64_t time) {
  const auto read = read_chunk(chunk);
  return read && read->kind == ChunkKind::kMessages && read->first < end && read->time > time;
}

bool add_chunk(std::string_view chunk, CopyEntries& part, KnownOffsets& known) {
  const auto read = read_chunk(chunk);
  CopyEntries more{.from = part.next};
  if (read && read->first + read->offsets <= part.next) return true;
  if (!read || !read_contents(*read, more)) return false;
  part.next = read->first + read->offsets;
  std::ranges::move(more.entries, std::back_inserter(part.entries));
  for (const TrackedValue& offset : more.offsets) {
    if (read->kind != ChunkKind::kAllTracking || known.is_news(offset))
      part.offsets.push_back(offset);
    known.note(offset);
  }
  std::ranges::move(more.publishers, std::back_inserter(part.publishers));
  return true;
}

}  // namespace coney::moving
