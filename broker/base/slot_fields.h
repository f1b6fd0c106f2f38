#pragma once
// Ids of queues and connections as bytes, without the node that they are of, which stands beside
// them.

#include "broker/base/ids.h"
#include "persistence/fields.h"

namespace coney {

template <typename Tag>
void write_slot(FieldWriter& fields, const SlotId<Tag>& id) {
  fields(std::uint64_t{id.generation});
  if (!id.valid()) return;
  fields(std::uint64_t{static_cast<std::uint16_t>(id.shard)} % kMaxShards);
  fields(std::uint64_t{id.slot});
}

// `node`: whose it is; 0: this one's.
template <typename Tag>
void read_slot(FieldReader& fields, NodeNumber node, SlotId<Tag>& id) {
  std::uint64_t shard = 0, slot = 0, generation = 0;
  fields(generation);
  if (generation == 0) return;
  fields(shard);
  fields(slot);
  id = {shard_of(node, shard % kMaxShards), static_cast<std::uint32_t>(slot),
        static_cast<std::uint32_t>(generation)};
}

}  // namespace coney
