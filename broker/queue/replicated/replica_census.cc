#include "broker/queue/replicated/replica_census.h"

#include <algorithm>
#include <utility>

namespace coney {

// See RaftGroup::add_promise().
void ReplicaCensus::hear(const RaftMessage& message) {
  if (message.kind != kEngineAppendResult) return;
  std::erase(installing_, message.from);
  if (message.commit != 0) installing_.push_back(message.from);
}

bool ReplicaCensus::update(const RaftGroup& group, Milliseconds now) {
  // An entry is due after two steps at most, and each step may be a heartbeat late.
  constexpr Milliseconds kStep = ReplicaState::kLongestLag / 3;
  const Members& members = group.members();
  const bool votes =
      !group.needs_snapshot() && std::ranges::count(members, Member{group.self(), true}) != 0;
  bool has_changed = std::exchange(votes_here_, votes) != votes;
  if (!group.is_established_leader()) return has_changed;

  const bool is_new_term = std::exchange(term_, group.term()) != group.term();
  if (is_new_term || now >= next_due_at_) {
    due_ = is_new_term ? group.applied() : next_due_;
    next_due_ = group.applied();
    next_due_at_ = now + kStep;
  }
  has_changed |= replicas_.size() != members.size();
  replicas_.resize(members.size());
  for (std::size_t at = 0; at != members.size(); ++at) {
    const ReplicaState state{members[at].id, members[at].votes, progress_of(group, members[at].id)};
    has_changed |= std::exchange(replicas_[at], state) != state;
  }
  return has_changed;
}

ReplicaState::Progress ReplicaCensus::progress_of(const RaftGroup& group, MemberId member) const {
  using enum ReplicaState::Progress;
  const RaftIndex stored = group.stored_by(member);
  if (stored < due_ || std::ranges::count(installing_, member) != 0) return kBehind;
  return stored < group.applied() ? kCurrent : kComplete;
}

bool ReplicaCensus::is_current_voter(MemberId member) const {
  const auto found = std::ranges::find(replicas_, member, &ReplicaState::id);
  return found != replicas_.end() && found->votes &&
         found->progress != ReplicaState::Progress::kBehind;
}

}  // namespace coney
