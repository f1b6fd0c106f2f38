#include "broker/queue/replicated/last_replica.h"

#include <algorithm>

namespace coney {

bool is_only_node(const ReplicaPlacement& place) {
  for (unsigned node = 1; place.links && node <= UINT8_MAX; ++node) {
    const MemberId member = place.links->member_of(static_cast<NodeNumber>(node));
    if (member != MemberId{} && member != place.self()) return false;
  }
  return true;
}

// A third node must have no part in the queue, because the partner may have made that node a voter
// without this replica's knowledge.
bool has_lost_only_partner(const ReplicaPlacement& place, const Members& members) {
  const Member self{place.self(), true};
  const auto partner = std::ranges::find_if(
      members, [&](const Member& member) { return member.votes && member != self; });
  if (partner == members.end() || std::ranges::count(members, self) == 0) return false;
  const NodeNumber node = node_of(partner->id);
  const MemberId successor = place.links->member_of(node);
  if (successor == partner->id) return false;
  if (successor != MemberId{} && !place.links->nodes().contains(node)) return false;
  const auto is_of_pair = [&](const Member& member) {
    return member == self || member == *partner || (!member.votes && node_of(member.id) == node);
  };
  const auto is_here = [&](MemberId id) { return node_of(id) == node_of(self.id); };
  const auto is_third_node = [&](MemberId id) {
    return !is_here(id) && node_of(id) != node && place.links->member_of(node_of(id)) != MemberId{};
  };
  return std::ranges::all_of(members, is_of_pair) && std::ranges::any_of(place.nodes, is_here) &&
         std::ranges::none_of(place.nodes, is_third_node);
}

}  // namespace coney
