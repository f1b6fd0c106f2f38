#include "tests/sim/cluster/checks/bit_rot.h"

#include <algorithm>

#include "broker/model/message/stored_message.h"
#include "broker/model/message/stream_run.h"
#include "persistence/segments/segment_format.h"
#include "tests/sim/cluster/checks/listing.h"
#include "tests/sim/cluster/streams/stream_checks.h"

namespace coney::sim::cluster {
namespace {

// A copy to a new replica pauses at each damaged chunk, and the audit limits its time.
constexpr std::size_t kMostChunks = 4;

std::optional<Chunk> chunk_at(const os::Disk& disk, const os::Inode& file, std::uint64_t offset) {
  std::string front(ChunkHeader::kBytes, '\0');
  disk.read(file, offset, front);
  const auto header = ChunkHeader::decode(front);
  if (!header) return std::nullopt;
  ByteBuffer bytes(header->chunk_bytes());
  if (disk.read(file, offset, bytes.span()) != static_cast<long>(header->chunk_bytes()))
    return std::nullopt;
  auto chunk = Chunk::parse(std::move(bytes));
  return chunk ? std::optional(std::move(*chunk)) : std::nullopt;
}

// A chunk does not name its queue, so every queue counts that its first message can have reached.
bool is_replicated(World& world, Listing& listing, const Chunk& chunk) {
  ChunkEntry entry;
  chunk.read().next(entry);
  const MessageRef message = StoredMessage::decode(entry.payload, true);
  const std::optional<MessageId> id = world.ledger.find(
      StreamRun::of(*message) ? first_body_in(message->body()) : std::string(message->body()));
  if (!id || world.ledger[*id].is_relayed) return false;
  std::vector<Queue*> queues = world.ledger[*id].queues;
  for (std::size_t n = 0; n != queues.size(); ++n) {
    if (listing[queues[n]->name].members.size() < 2 || queues[n]->has_unknown_policy) return false;
    for (Queue* target : queues[n]->targets()) {
      if (std::ranges::count(queues, target) == 0) queues.push_back(target);
    }
  }
  return !queues.empty();
}

}  // namespace

BitRot::BitRot(World& world, Dice dice) {
  if (world.nodes.size() == 1 || dice.one_in(2)) return;
  Node& node = world.any_node(dice);
  const os::Disk& disk = node.machine().disk;
  if (disk.list("/data/segments").empty()) return;
  Listing listing = existing_queues(node);
  for (const std::string& name : disk.list("/data/segments")) {
    const auto file = disk.find("/data/segments/" + name);
    std::uint64_t offset = SegmentHeader::kBytes;
    while (const std::optional<Chunk> chunk = chunk_at(disk, *file, offset)) {
      const std::uint64_t size = chunk->bytes().size();
      if (is_replicated(world, listing, *chunk))
        places_.push_back({file, offset + dice.below(size)});
      offset += size;
    }
  }
  while (places_.size() > kMostChunks) {
    places_[dice.below(places_.size())] = places_.back();
    places_.pop_back();
  }
  node.has_damaged_files |= !places_.empty();
  note("damages {} chunks at {}", places_.size(), node.name());
  flip();
}

void BitRot::flip() {
  for (const auto& [file, offset] : places_) {
    for (os::Inode::Content* content : {&file->cached, &file->durable}) {
      if (offset < content->size)
        content->writable(offset / os::Inode::kPage)[offset % os::Inode::kPage] ^= 1;
    }
  }
}

}  // namespace coney::sim::cluster
