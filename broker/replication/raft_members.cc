// Membership changes, one at a time. A leader transfers its leadership before it is removed.
#include <algorithm>
#include <cassert>

#include "broker/replication/raft_group.h"

namespace coney {
namespace {

bool contains(std::span<const MemberId> list, MemberId id) {
  return std::find(list.begin(), list.end(), id) != list.end();
}

Members::const_iterator find(const Members& members, MemberId id) {
  return std::find_if(members.begin(), members.end(),
                      [id](const Member& member) { return member.id == id; });
}

}  // namespace

bool RaftGroup::may_change_members() const {
  if (!leads() || coney_engine_transferring(engine_)) return false;
  if (keeps(RaftRule::kNothing) && !own_term_applied_) return false;
  const auto unapplied = entries_.begin() + static_cast<std::ptrdiff_t>(applied_ + 1 - first_);
  return std::none_of(unapplied, entries_.end(), [](const RaftEntry& entry) {
    return entry.kind == RaftEntry::Kind::kMembers;
  });
}

// Returns the unwanted member that is farthest behind, if it lacks more than `in_flight` entries or
// the last membership change. Such a member is down, or was down for long.
MemberId RaftGroup::farthest_behind(std::span<const MemberId> wanted) const {
  MemberId farthest{};
  RaftIndex least =
      std::max(members_index_, last() - std::min<RaftIndex>(last(), options_.in_flight));
  for (const Member& member : members_) {
    const RaftIndex match = coney_engine_match(engine_, static_cast<std::uint64_t>(member.id));
    if (member.id == self_ || contains(wanted, member.id) || match >= least) continue;
    farthest = member.id;
    least = match;
  }
  return farthest;
}

RaftGroup::Step RaftGroup::change_members(std::span<const MemberId> wanted, Milliseconds now,
                                          std::span<const MemberId> absent) {
  if (!may_change_members()) return Step::kNotNow;
  // A dead member is removed first, because adding a member beside it would raise the quorum.
  const MemberId last = farthest_behind(wanted);
  if (last != MemberId{}) return remove(last, wanted, now);
  const auto is_wanted = [wanted](const Member& member) { return contains(wanted, member.id); };
  const bool skips_absent = std::ranges::count_if(members_, &Member::votes) == 1 &&
                            std::ranges::all_of(members_, is_wanted);
  for (const MemberId id : wanted) {
    const auto member = find(members_, id);
    if (member == members_.end()) {
      Members more = members_;
      more.push_back({id, false});
      return submit_members(more, now) ? Step::kTaken : Step::kNotNow;
    }
    if (!member->votes && !(skips_absent && contains(absent, id))) return promote(id, now);
  }
  for (const Member& member : members_)
    if (!contains(wanted, member.id)) return remove(member.id, wanted, now);
  return Step::kDone;
}

RaftGroup::Step RaftGroup::promote(MemberId member, Milliseconds now) {
  assert(may_change_members() && find(members_, member) != members_.end());
  const auto id = static_cast<std::uint64_t>(member);
  // libraft follows one catch-up at a time. If a second began, the first would never end.
  const auto is_catching_up = [this](const Member& one) {
    return coney_engine_catching_up(engine_, static_cast<std::uint64_t>(one.id));
  };
  if (std::ranges::any_of(members_, is_catching_up)) return Step::kNotNow;
  if (demoted_.erase(member) != 0 || !coney_engine_caught_up(engine_, id)) {
    carry_out(coney_engine_catch_up(engine_, clock_.at(now), id), {}, now);
    // libraft checks the member's progress only after it has sent another entry.
    submit_entry({term(), RaftEntry::Kind::kNothing, nullptr}, now);
    return Step::kTaken;
  }
  Members promoted = members_;
  for (Member& one : promoted)
    if (one.id == member) one.votes = true;
  return submit_members(promoted, now) ? Step::kTaken : Step::kNotNow;
}

RaftGroup::Step RaftGroup::demote(MemberId member, Milliseconds now) {
  assert(member != self_);
  if (!may_change_members()) return Step::kNotNow;
  Members demoted = members_;
  const auto voter = std::ranges::find(demoted, Member{member, true});
  if (voter == demoted.end()) return Step::kDone;
  voter->votes = false;
  // If the member does not answer, this member may have lost the lead already.
  if (!has_live_majority(members_, now) || !has_live_majority(demoted, now) ||
      !submit_members(demoted, now))
    return Step::kNotNow;
  demoted_.insert(member);
  return Step::kTaken;
}

// libraft takes the new entry for synced. It gets a term of its own, so that this member is no
// established leader before a later entry has really been synced.
void RaftGroup::continue_alone(RaftTerm fresh_term, Milliseconds now) {
  assert(report() && !promise_ && fresh_term > term());
  const RaftTerm own_term = fresh_term + 1;
  log_vote(own_term, self_);
  entries_.push_back({fresh_term, RaftEntry::Kind::kMembers, encode_members({{self_, true}})});
  write(EntryRecord{last(), commit_, entries_.back()});
  vote_record_ = written_;
  entry_bytes_ += bytes_of(entries_.back());
  drop_before(snapshot_.index + 1);
  const std::vector<RaftEntry> tail(entries_.begin(), entries_.end());
  start_engine(own_term, self_, snapshot_, tail, now);
  end_fast_election();
}

std::optional<ReplicaReport> RaftGroup::report() const {
  using State = ReplicaReport::State;
  if (leads() || synced_ != written_) return std::nullopt;
  if (promise_) {
    const bool votes = promise_->index != kBlankPromise.index;
    const State state = votes || installing_ ? State::kPartial : State::kBlank;
    return ReplicaReport{state, votes, term(), promise_->term, promise_->index};
  }
  Members newest = members_;
  for (RaftIndex index = std::max(applied_ + 1, first_); index <= last(); ++index) {
    if (at(index).kind == RaftEntry::Kind::kMembers)
      newest = decode_members(*at(index).payload).value_or(Members{});
  }
  const State state = newest.empty() ? State::kPartial : State::kComplete;
  return ReplicaReport{state, true, term(), term_of(last()), last(), newest};
}

MemberId RaftGroup::other_voter() const {
  const auto other = std::ranges::find_if(
      members_, [this](const Member& member) { return member.votes && member.id != self_; });
  return other == members_.end() ? MemberId{} : other->id;
}

bool RaftGroup::has_vote_to_hand_over() const {
  return members_.size() > 1 && std::ranges::count(members_, Member{self_, true}) != 0;
}

RaftGroup::Step RaftGroup::remove(MemberId member, std::span<const MemberId> wanted,
                                  Milliseconds now) {
  assert(may_change_members() && !contains(wanted, member));
  if (member == self_) {
    const auto other = std::find_if(members_.begin(), members_.end(), [&](const Member& one) {
      return one.votes && one.id != self_ && contains(wanted, one.id);
    });
    return other != members_.end() && transfer(other->id, now) ? Step::kTaken : Step::kNotNow;
  }
  Members fewer = members_;
  std::erase_if(fewer, [member](const Member& one) { return one.id == member; });
  // Another node may have been lost since the change was requested.
  if (!has_live_majority(fewer, now)) return Step::kNotNow;
  return submit_members(fewer, now) ? Step::kTaken : Step::kNotNow;
}

bool RaftGroup::submit_members(const Members& members, Milliseconds now) {
  assert(may_change_members() && find(members, self_) != members.end());
  assert(members.size() <= members_.size() + 1 && members_.size() <= members.size() + 1);
  return submit_entry({term(), RaftEntry::Kind::kMembers, encode_members(members)}, now) == 0;
}

bool RaftGroup::transfer(MemberId to, Milliseconds now) {
  stay_awake(now);
  const int error = coney_engine_transfer(engine_, clock_.at(now), static_cast<std::uint64_t>(to));
  if (error == kEngineRefused) return false;
  handed_over_ = last();
  successor_ = to;
  carry_out(error, {}, now);
  return true;
}

// Sends TimeoutNow once the successor has all entries. libraft sends it only after the first
// answer, and a successor that still lacks an entry ignores it. The group would then wait until
// libraft abandons the transfer.
void RaftGroup::ask_successor(const RaftMessage& answer, Milliseconds now) {
  if (answer.from != successor_ || !leads() || match(successor_) != last()) return;
  successor_ = {};
  if (!coney_engine_transferring(engine_)) return;
  RaftMessage ask{};
  ask.kind = kEngineElectNow;
  ask.peer = static_cast<std::uint64_t>(answer.from);
  ask.from = self_;
  ask.term = term();
  ask.index = last();
  ask.index_term = term_of(last());
  send(std::move(ask), now);
}

}  // namespace coney
