#include "broker/shard/concerned_shards.h"

#include "broker/topology/definitions/secret_parameters.h"
#include "broker/topology/overloaded.h"

namespace coney {

const CatalogQueue* removed_queue(const Catalog& before, const Change& change) {
  const auto* removed = std::get_if<QueueRemoved>(&change);
  const Vhost* vhost = removed ? before.find_vhost(removed->vhost) : nullptr;
  return vhost ? vhost->find_queue(removed->name) : nullptr;
}

std::bitset<kMaxShards> concerned_shards(const Catalog& before, const Changes& changes,
                                         std::size_t shards) {
  std::bitset<kMaxShards> concerned;
  const auto add_home = [&](QueueId id) {
    if (id.valid() && node_of(id.shard) == NodeNumber{}) concerned.set(index_of(id.shard));
  };
  const auto add_global = [&](const std::string& name) {
    if (name.starts_with(kCopiedStreamPrefix)) concerned.set();
  };
  for (const Change& change : changes) {
    if (const CatalogQueue* gone = removed_queue(before, change)) {
      if (gone->record->type == "stream") concerned.set();  // Its clients are told.
      if (!gone->members.empty()) concerned.set(shard_of_replicated(gone->stored_id, shards));
    }
    std::visit(
        Overloaded{
            [&](const QueuePut& put) { add_home(put.id); },
            [&](const QueueSettingsPut& put) { add_home(put.id); },
            [&](const QueueRemoved& removed) { add_home(removed.id); },
            [&](const QueueMembersPut&) { concerned.set(); },
            [&](const ParameterPut&) { concerned.set(0); },  // That shard follows the quotas.
            [&](const ParameterRemoved&) { concerned.set(0); },
            [&](const GlobalParameterPut& put) { add_global(put.record->name); },
            [&](const GlobalParameterRemoved& removed) { add_global(removed.name); },
            [&](const VhostRemoved&) { concerned.set(); },
            [&](const UserRemoved&) { concerned.set(); },
            [&](const NodePut&) { concerned.set(); },
            [&](const NodeRemoved&) { concerned.set(); },
            [](const auto&) {},
        },
        change);
  }
  return concerned;
}

}  // namespace coney
