#include "broker/cluster/recovering.h"

#include <algorithm>
#include <filesystem>
#include <unordered_map>

#include "broker/cluster/stored_homes.h"
#include "persistence/definitions/definition_store.h"
#include "persistence/groups/lost_members.h"
#include "persistence/groups/member_store.h"
#include "persistence/groups/queue_operations.h"
#include "persistence/recovery/recovery.h"

namespace coney {
namespace {

constexpr const char* kAlone = "the node is in no cluster with other nodes";

struct OpenedStore {
  std::unique_ptr<MemberStore> store;
  std::string failure;  // Empty if the store is open and the cluster has other nodes.
};

OpenedStore open_store(const DataDirectoryPaths& data) {
  if (!std::filesystem::exists(data.cluster_path())) return {nullptr, kAlone};
  auto store = MemberStore::open(data.cluster_path());
  if (!store) return {nullptr, store.error().message};
  const bool is_alone = (*store)->nodes().size() < 2;
  return {std::move(*store), is_alone ? kAlone : ""};
}

// Returns how the entries that are not known to be committed change the queue's message count.
// Recovery will commit them.
std::int64_t uncommitted_change(const GroupStart& group) {
  std::int64_t change = 0;
  for (const RaftEntry& entry : group.entries) {
    if (entry.kind != RaftEntry::Kind::kOperations || !entry.payload) continue;
    OperationReader operations(*entry.payload);
    while (const QueueOperation* operation = operations.next()) {
      const auto* published = std::get_if<PublishOperation>(operation);
      if (published) change += std::int64_t{1} + published->facts.further;
      const auto* settled = std::get_if<SettleOperation>(operation);
      if (settled) change -= static_cast<std::int64_t>(settled->count);
    }
  }
  return change;
}

// Counts each queue's messages across all of its lanes.
std::unordered_map<StoredQueueId, std::uint64_t> message_counts(const Recovery& recovery) {
  std::unordered_map<StoredQueueId, std::uint64_t> counts;
  for (const auto& [lane, queue] : recovery.queues) counts[stored_queue(lane)] += queue.count();
  for (const auto& [queue, group] : recovery.groups) {
    const auto count = static_cast<std::int64_t>(counts[queue]) + uncommitted_change(group);
    counts[queue] = static_cast<std::uint64_t>(std::max<std::int64_t>(count, 0));
  }
  return counts;
}

// Outside a cluster, `identity` is empty, and so is the home of every queue.
std::variant<std::vector<MajorityLoss::Queue>, std::string> stored_queues(
    const DataDirectoryPaths& data, const NodeIdentity& identity, bool with_exclusive) {
  auto stored = DefinitionStore::read(data.definitions_path());
  if (!stored) return stored.error().message;
  const KnownQueues known{stored->queue_ids, stored->next_queue_id, identity.since};
  const auto recovery = recover(real_file_system(), data, known, nullptr, false);
  if (!recovery) return recovery.error().message;
  auto counts = message_counts(*recovery);

  std::vector<MajorityLoss::Queue> found;
  const auto& queues = stored->definitions.queues;
  for (std::size_t at = 0; at != queues.size(); ++at) {
    if (queues[at].exclusive && !with_exclusive) continue;
    const QueueHome& home = stored->queue_homes[at];
    QueuePut placed;
    read_members(home, placed);
    const bool is_here = is_stored_on(home, node_of(identity.member));
    found.push_back({queues[at].vhost, queues[at].name, is_here,
                     is_here ? counts[stored->queue_ids[at]] : 0, placed.members.size() > 1});
  }
  return found;
}

}  // namespace

std::variant<MajorityLoss, std::string> look_at_majority(const DataDirectoryPaths& data) {
  const auto [store, failure] = open_store(data);
  if (!failure.empty()) return failure;
  auto queues = stored_queues(data, store->identity(), true);
  if (auto* unreadable = std::get_if<std::string>(&queues)) return std::move(*unreadable);
  MajorityLoss loss{.queues = std::get<0>(std::move(queues))};
  std::erase_if(loss.queues, [](const auto& queue) { return queue.is_here && !queue.had_others; });
  for (const NodeRecord& node : store->nodes()) {
    if (node.member != store->identity().member) loss.nodes.push_back(node.name);
  }
  return loss;
}

std::variant<std::vector<MajorityLoss::Queue>, std::string> list_stored_queues(
    const DataDirectoryPaths& data) {
  const auto [store, failure] = open_store(data);
  if (!store && failure != kAlone) return failure;
  return stored_queues(data, store ? store->identity() : NodeIdentity{}, false);
}

// The node's identity is replaced last, so that an interrupted recovery can be repeated. With the
// new identity, the node and any lost nodes that do return reject each other.
std::optional<std::string> recover_majority(const DataDirectoryPaths& data) {
  const auto [store, failure] = open_store(data);
  if (!failure.empty()) return failure;
  auto start = store->load();
  if (!start) return start.error().message;
  if (!start->has_value()) return "the node has no definitions of its cluster yet";
  const MemberId before = store->identity().member;
  const MemberId own = draw_member(node_of(before));
  std::vector<MemberId> lost;
  NodeRecord self;
  for (const NodeRecord& node : store->nodes()) {
    lost.push_back(node.member);
    if (node.member == before) self = node;
  }
  for (const Member& member : (*start)->newest_members()) lost.push_back(member.id);
  if (auto written = store->lose(lost); !written) return written.error().message;
  forget_members(**start, own, [own](MemberId member) { return member != own; });
  if (auto written = store->write(records_of(**start), true); !written) {
    return written.error().message;
  }
  self.member = own;
  const auto cluster = static_cast<std::uint64_t>(draw_member(node_of(own)));
  auto joined = store->join(cluster, own, {self});
  return joined ? std::nullopt : std::optional(joined.error().message);
}

}  // namespace coney
