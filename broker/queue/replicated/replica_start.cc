#include "broker/queue/replicated/replica_start.h"

#include <algorithm>
#include <span>
#include <utility>

#include "broker/replication/raft_group.h"
#include "persistence/groups/lost_members.h"

namespace coney {
namespace {

// The cluster has no other node, or there is no cluster.
bool is_only_node(const ReplicaPlacement& place) {
  for (unsigned node = 1; node <= UINT8_MAX; ++node) {
    const MemberId member = place.links->member_of(static_cast<NodeNumber>(node));
    if (member != MemberId{} && member != place.self()) return false;
  }
  return true;
}

// Drops entries whose predecessors have left the log, because with them the replica would appear to
// have the messages. The replica asks for a snapshot instead.
GroupStart without_entries(const GroupStart& found) {
  const RaftIndex committed = std::min(found.snapshot.index, found.commit);
  const GroupPromise promise{std::max<RaftTerm>(found.snapshot.term, 1),
                             std::max<RaftIndex>(committed, 1)};
  return {.term = std::max(found.term, promise.term), .vote = found.vote, .promise = promise};
}

// The replica has acknowledged nothing behind the gap. If the group has committed entries there,
// recovery has applied the later ones, and only a snapshot can bring the missing ones.
GroupStart up_to_gap(GroupStart found, GroupPromise last) {
  if (found.commit > last.index) return {.term = found.term, .vote = found.vote, .promise = last};
  found.snapshot.index = last.index;
  found.snapshot.term = last.term;
  found.entries.clear();
  return found;
}

// The queue may have messages that are in no entry, so new replicas must get a snapshot. Its index
// is 2, because libraft ignores a snapshot at index 1.
GroupStart bootstrap_alone(const ReplicaPlacement& place) {
  GroupStart start{.term = 1, .vote = {}, .snapshot = {}, .entries = {}, .commit = 2};
  start.snapshot = {
      .index = 2, .term = 1, .members_index = 2, .members = {{place.self(), true}}, .state = {}};
  return start;
}

// Other nodes ignore a leader whose term is lower than a term that they remember.
GroupStart bootstrap_again(const ReplicaPlacement& place) {
  GroupStart start = bootstrap_alone(place);
  start.term = place.links->fresh_term();
  return start;
}

// A replica that does not bootstrap waits until the leader adds it to the group.
GroupStart bootstrap(const ReplicaPlacement& place) {
  Members members;
  for (const MemberId node : std::span(place.nodes).first(place.bootstrap_count)) {
    members.push_back({node, true});
  }
  const auto is_self = [&place](const Member& member) { return member.id == place.self(); };
  if (std::ranges::none_of(members, is_self)) return blank_group();
  return members.size() == 1 ? bootstrap_alone(place) : bootstrap_group(members);
}

// Damage to the log, or an unfinished copy, has left a state with which a replica cannot lead.
bool needs_leader(const GroupStart& start) {
  return start.promise || start.newest_members().empty();
}

// No leader will come, so the replica continues alone with the messages and entries that it has.
GroupStart continue_alone(const ReplicaPlacement& place, GroupStart found) {
  GroupStart start = bootstrap_again(place);
  RaftSnapshot& snapshot = start.snapshot;
  snapshot.index = std::max(snapshot.index, found.snapshot.index);
  snapshot.term = std::max(snapshot.term, found.snapshot.term);
  start.commit = snapshot.members_index = snapshot.index;
  start.term = std::max(start.term, found.term);
  start.entries = std::move(found.entries);
  forget_members(start, place.self(), [&place](MemberId member) { return member != place.self(); });
  return start;
}

// Returns whether all other nodes that could have the queue are lost.
bool drop_lost_members(const ReplicaPlacement& place, GroupStart& start) {
  if (!place.links->has_lost()) return false;
  const GroupLinks& links = *place.links;
  forget_members(start, place.self(), [&links](MemberId member) { return links.is_lost(member); });
  return place.nodes.size() > 1 &&
         std::ranges::none_of(place.nodes, [&place, &links](MemberId member) {
           const NodeNumber node = node_of(member);
           return node != node_of(place.self()) && links.member_of(node) != MemberId{};
         });
}

// Whether the log belongs to this node's former member id and says that the replica was alone,
// although the queue has gained other nodes since. A leader with a fresh term would overwrite their
// newer messages.
bool has_outlived_backup(const ReplicaPlacement& place, const GroupStart& start) {
  const Members members = start.newest_members();
  return members.size() == 1 && members.front().id != place.self() &&
         place.is_only_here({members.front().id}) && !place.is_only_here(place.nodes);
}

// Makes up for lost disks, restored backups and failed writes.
ReplicaStart corrected(const ReplicaPlacement& place, GroupStart start, bool is_new) {
  const bool was_alone = start.newest_members().size() == 1;
  const bool are_others_lost = drop_lost_members(place, start);
  if (needs_leader(start) && (are_others_lost || (!is_new && is_only_node(place)))) {
    start = continue_alone(place, std::move(start));
    is_new = true;
  }
  // Damage to the log may have destroyed the record of the latest term.
  if (start.newest_members().size() == 1)
    start.term = std::max(start.term,
                          start.entries.empty() ? start.snapshot.term : start.entries.back().term);
  if (const auto gap = start.before_gap; gap && start.newest_members().size() > 1) {
    start = up_to_gap(std::move(start), *gap);
    is_new = true;
  }
  if (has_outlived_backup(place, start)) {
    start = blank_group();
    is_new = true;
  }
  const Members members = start.newest_members();
  if (members.size() == 1 && place.is_only_here({members.front().id})) {
    if (members.front().id != place.self())
      start.term = std::max(start.term, bootstrap_again(place).term);
    start.snapshot.members = {{place.self(), true}};
    // The copy was completed, but the record of that is damaged.
    is_new |= std::exchange(start.promise, std::nullopt).has_value();
  }
  // Messages may be missing if the local data was written under another member id.
  const bool discards_messages = members.empty();
  if (discards_messages && start.snapshot.index != 0) {
    start = without_entries(start);
    is_new = true;
  }
  return {std::move(start), is_new, discards_messages, !was_alone && members.size() == 1};
}

}  // namespace

GroupStart blank_group() {
  return {.term = kBlankPromise.term, .promise = kBlankPromise};
}

ReplicaStart first_start(const ReplicaPlacement& place) {
  return corrected(place, bootstrap(place), true);
}

ReplicaStart start_after_lost_disk(const ReplicaPlacement& place) {
  return corrected(place, bootstrap_again(place), true);
}

ReplicaStart start_without_log(const ReplicaPlacement& place, RaftTerm term, RaftIndex index) {
  GroupStart start =
      continue_alone(place, {.term = term, .snapshot = {.index = index, .term = term}});
  return {.group = std::move(start), .is_new = true, .has_lost_others = true};
}

// A queue can be moved to a node before that node has logged any of it. The list of nodes then
// names only this replica and no node bootstraps, and the messages are still on the former node.
ReplicaStart start_from_log(const ReplicaPlacement& place, std::optional<GroupStart> found) {
  const bool is_the_only_one = place.is_only_here(place.nodes);
  const bool was_moved_here =
      is_the_only_one && place.bootstrap_count == 0 && place.nodes.front() == place.self();
  if (!found && is_the_only_one && (!was_moved_here || is_only_node(place)))
    return start_after_lost_disk(place);
  return found ? corrected(place, std::move(*found), false) : first_start(place);
}

}  // namespace coney
