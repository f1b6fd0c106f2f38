// Which shards have to act on changes of the topology; see ShardQueues::apply(). Pure.
#pragma once

#include <bitset>

#include "broker/topology/catalog.h"

namespace coney {

// `before` is the version without the changes.
std::bitset<kMaxShards> concerned_shards(const Catalog& before, const Changes& changes,
                                         std::size_t shards);

// Returns the queue that this change removes from `before`, or null.
const CatalogQueue* removed_queue(const Catalog& before, const Change& change);

}  // namespace coney
