#pragma once
// Strong ids of the broker. A QueueId or ConnectionId names a slot on one shard together with the
// generation of its occupant: looking up an id whose occupant is gone finds nothing, so ids may be
// kept and mailed for as long as one likes.

#include <cassert>
#include <compare>
#include <cstdint>
#include <functional>

#include "persistence/stored_ids.h"

namespace coney {

// A shard of any node of the cluster: the node's number, which is 0 for those of this one, and
// which of its shards.
enum class ShardId : std::uint16_t {};
inline constexpr unsigned kMaxShards = 256;  // of a node

constexpr ShardId local_shard(std::size_t index) {
  assert(index < kMaxShards);
  return static_cast<ShardId>(index);
}
constexpr ShardId shard_of(NodeNumber node, std::size_t index) {
  return static_cast<ShardId>(static_cast<unsigned>(node) << 8 | static_cast<unsigned>(index));
}
constexpr NodeNumber node_of(ShardId shard) {
  return static_cast<NodeNumber>(static_cast<unsigned>(shard) >> 8);
}
// Among this node's shards. REQUIRES: it is one of them.
constexpr std::size_t index_of(ShardId shard) {
  assert(node_of(shard) == NodeNumber{});
  return static_cast<std::size_t>(shard);
}

// Where each member of a replicated queue is, among its node's shards.
constexpr std::size_t shard_of_replicated(StoredQueueId queue, std::size_t shards) {
  return static_cast<std::uint64_t>(queue) % shards;
}

template <typename Tag>
struct SlotId {
  ShardId shard{};
  std::uint32_t slot = 0;
  std::uint32_t generation = 0;  // 0: names nothing

  bool valid() const { return generation != 0; }
  friend auto operator<=>(const SlotId&, const SlotId&) = default;
};

using QueueId = SlotId<struct QueueTag>;
static_assert(sizeof(QueueId) == 12);
using ConnectionId = SlotId<struct ConnectionTag>;

// The messages of one priority in a queue.
struct LaneId {
  QueueId queue;
  QueueLevel level = 0;
};

using ChannelNumber = std::uint16_t;    // spec: short; 0 is the connection itself
using DeliveryTag = std::uint64_t;      // per channel, from 1
using PublishSequence = std::uint64_t;  // per channel in confirm mode, from 1; 0: nobody waits

// One publish, and whose it is.
struct PublishId {
  ConnectionId connection;
  ChannelNumber channel = 0;
  PublishSequence sequence = 0;
  friend bool operator==(const PublishId&, const PublishId&) = default;

  // Of the message that is published so many later.
  PublishId after(std::uint64_t count) const {
    return {connection, channel, sequence == 0 ? 0 : sequence + count};
  }
};

using ConsumerNumber = std::uint32_t;  // the channel's own number of a consumer

// A consumer as its queue knows it: whom to deliver to.
struct ConsumerKey {
  ConnectionId connection;
  ChannelNumber channel = 0;
  ConsumerNumber number = 0;
  friend auto operator<=>(const ConsumerKey&, const ConsumerKey&) = default;
};

}  // namespace coney
