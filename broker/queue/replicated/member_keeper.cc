#include "broker/queue/replicated/member_keeper.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "broker/queue/replicated/replica.h"

namespace coney {
namespace {

constexpr Milliseconds kLookAfterMembers = 1000;
constexpr Milliseconds kNextStep = 50;

}  // namespace

// A node that has lost its disk has a new member id, and a node that was removed has none.
void MemberKeeper::look_after(RaftGroup& raft, CopiedQueue& copied) {
  assert(replica_.leads());
  const Milliseconds now = queue_.host().uptime();
  next_time_ = now + kLookAfterMembers;
  if (relieve_stopping_node(raft, now) || hand_over_if_drained(raft)) return;
  std::vector<MemberId> wanted;
  for (const MemberId node : place_.nodes) {
    const MemberId member = place_.links->member_of(node_of(node));
    if (member != MemberId{}) wanted.push_back(member);
  }
  if (wanted.empty()) return;
  const auto is_other_voter = [this, &raft](MemberId id) {
    return id != place_.self() && std::ranges::count(raft.members(), Member{id, true}) != 0;
  };
  if (std::ranges::all_of(wanted, is_other_voter)) {  // Only the handover is left to do.
    replica_.propose_before_handover(now);
  }
  if (!copied.prepare_for_replicas() ||
      raft.change_members(wanted, now, absent_members(raft)) != RaftGroup::Step::kDone) {
    next_time_ = now + kNextStep;
    replica_.use();
    return;
  }
  assert(std::ranges::none_of(dropped_, [this](NodeNumber node) { return is_wanted(node); }));
  for (const NodeNumber node : std::exchange(dropped_, {})) {
    place_.links->send(node, queue_.stored_id(), DroppedNotice{});
  }
}

std::vector<MemberId> MemberKeeper::absent_members(const RaftGroup& raft) const {
  std::vector<MemberId> absent;
  for (const Member& member : raft.members()) {
    if (!place_.links->nodes().contains(node_of(member.id))) absent.push_back(member.id);
  }
  return absent;
}

// The replica that stays becomes the leader, and then the only voter. Returns false if that replica
// has no vote yet, or if a node that has left still has one. The usual changes of members see to
// both.
bool MemberKeeper::relieve_stopping_node(RaftGroup& raft, Milliseconds now) {
  const NodeNumber stopping = place_.links->stopping_node();
  if (stopping == NodeNumber{} || std::ranges::count_if(raft.members(), &Member::votes) > 2)
    return false;
  const MemberId other = raft.other_voter();
  if (other == MemberId{}) return stopping != node_of(place_.self());
  if (stopping == node_of(place_.self())) {
    replica_.hand_over(node_of(other));
  } else if (node_of(other) == stopping) {
    raft.demote(other, now);
  }
  next_time_ = now + kNextStep;
  replica_.use();
  return true;
}

// In maintenance, transfers the leadership to the most current replica. Returns false if this
// replica keeps the lead for now; the next look_after() tries again.
bool MemberKeeper::hand_over_if_drained(const RaftGroup& raft) {
  if (!place_.links->is_drained(node_of(place_.self()))) return false;
  NodeNumber best{};
  RaftIndex has = 0;
  for (const Member& member : raft.members()) {
    const NodeNumber node = node_of(member.id);
    const bool can_lead = replica_.census().is_current_voter(member.id) &&
                          place_.links->nodes().contains(node) && !place_.links->is_drained(node) &&
                          raft.match(member.id) >= has;
    if (!can_lead) continue;
    best = node;
    has = raft.match(member.id);
  }
  return best != NodeNumber{} && replica_.hand_over(best);
}

void MemberKeeper::review() {
  next_time_ = 0;
  replica_.use();
  queue_.host().end_turn_later(queue_.id());
}

void MemberKeeper::set_nodes(std::vector<MemberId> nodes, std::uint64_t bootstrap_count) {
  place_.bootstrap_count = std::min(place_.bootstrap_count, bootstrap_count);
  if (nodes == place_.nodes) return;
  for (const MemberId before : place_.nodes) dropped_.insert(node_of(before));
  place_.nodes = std::move(nodes);
  std::erase_if(dropped_, [this](NodeNumber node) { return is_wanted(node); });
  review();
}

bool MemberKeeper::is_wanted(NodeNumber node) const {
  return std::ranges::any_of(place_.nodes, [node](MemberId id) { return node_of(id) == node; });
}

void MemberKeeper::drop_if_unwanted(NodeNumber node) {
  if (!replica_.leads() || is_wanted(node)) return;
  dropped_.insert(node);
  replica_.use();
}

}  // namespace coney
