// The timing of elections and heartbeats: faster after a leader is lost, and slower while a group
// is quiescent.
#include <algorithm>
#include <cassert>

#include "broker/replication/raft_group.h"

namespace coney {
namespace {

// Milliseconds.
constexpr unsigned kHurry = 150;
constexpr Milliseconds kNextInLine = 250;

}  // namespace

// While a member waits for its turn to campaign, the engine gets no ticks, so that it cannot
// campaign earlier.
Milliseconds RaftGroup::next_tick() const {
  if (stands_at_ != UINT64_MAX) return stands_at_;
  const Milliseconds next = clock_.when(coney_engine_next_timeout(engine_));
  return leads() && !is_quiescent() ? std::min(next, looks_at_) : next;
}

void RaftGroup::tick(Milliseconds now) {
  if (stands_at_ != UINT64_MAX) {
    if (now < stands_at_) return;
    stands_at_ = UINT64_MAX;
    campaign(now);
  }
  // At each tick, libraft treats a member as silent if it has sent nothing since the previous tick,
  // even if it was not asked, and then sends it entries only with heartbeats. So the engine ticks
  // only when its timeout is due, and every member then gets a heartbeat.
  if (clock_.at(now) >= coney_engine_next_timeout(engine_)) {
    carry_out(coney_engine_timeout(engine_, clock_.at(now)), {}, now);
    for (const auto& [member, heard] : heard_by_) {
      if (leads() && std::ranges::count(output_.messages, member, &RaftMessage::to) == 0)
        beat(member, now);
    }
  }
  if (leads() && !coney_engine_transferring(engine_) && handed_over_ == last())
    submit_entry({term(), RaftEntry::Kind::kNothing, nullptr}, now);
  if (leads()) is_quiescent() ? slow_down(now) : look_at_members(now);
  end_fast_election();
}

// --- a leader is lost ----------------------------------------------------------------------------

// The remaining members campaign in an order that all of them know, to avoid split votes.
void RaftGroup::lost(MemberId member, Milliseconds now) {
  heard_by_.erase(member);
  copying_.erase(member);
  windows_.erase(member);
  // The leader timed out before its link ended, and the resulting election has found no leader.
  if (leader() == MemberId{} && heard_ != 0 && now - heard_ >= options_.election) {
    heard_ = 0;
    return begin_fast_election(kHurry);
  }
  if (leads() || leader() != member || member == MemberId{}) return;
  std::uint64_t left = 1, before = 0;
  for (const Member& other : members_) {
    if (!other.votes || other.id == member || other.id == self_) continue;
    ++left;
    before += other.id < self_ ? 1 : 0;
  }
  heard_ = 0;
  clock_.set_slowdown(1, now);
  stands_at_ = now + (before + options_.succession) % left * kNextInLine;
  begin_fast_election(kHurry);
  if (const auto request = std::move(early_request_)) receive(std::move(*request), now);
}

void RaftGroup::linked(Milliseconds now) {
  if (leader() != MemberId{} || now - std::max(heard_, started_) < options_.election) return;
  heard_ = 0;
  begin_fast_election(kHurry);
}

void RaftGroup::hear_candidate(const RaftMessage& request, Milliseconds now) {
  if (leads()) return stay_awake(now);
  if (request.from == leader()) clock_.set_slowdown(1, now);
  if (!hurries() && request.rejected != 0 && request.disrupt)
    early_request_ = std::make_unique<RaftMessage>(request);
  if (stands_at_ == UINT64_MAX || request.term <= term()) return;
  // A candidate that lacks entries cannot win, so the next in line need not wait for it.
  const bool can_win =
      std::pair(request.index_term, request.index) >= std::pair(term_of(last()), last());
  stands_at_ = can_win ? UINT64_MAX : now;
}

// Shortens the election timeout. It doubles with each attempt, because a vote has to wait for
// disks.
void RaftGroup::begin_fast_election(unsigned election) {
  hurry_ = std::min(election, options_.election);
  coney_engine_set_election(engine_, hurry_);
}

// Restores the normal election timeout once there is a leader again.
void RaftGroup::end_fast_election() {
  if (hurry_ == 0 || (!leads() && heard_ == 0)) return;
  hurry_ = 0;
  stands_at_ = UINT64_MAX;
  coney_engine_set_election(engine_, options_.election);
}

// --- heartbeats in addition to the engine's ------------------------------------------------------

// The heartbeat refers only to entries that the member is known to have, so it may overtake entries
// in flight.
void RaftGroup::beat(MemberId to, Milliseconds now) {
  assert(leads());
  const RaftIndex has = match(to);
  if (to == self_ || has == 0 || term_of(has) == 0) return;
  RaftMessage heartbeat{};
  heartbeat.kind = kEngineAppend;
  heartbeat.peer = static_cast<std::uint64_t>(to);
  heartbeat.term = term();
  heartbeat.index = has;
  heartbeat.index_term = term_of(has);
  heartbeat.commit = std::min(has, commit_);
  heartbeat.from = self_;
  heartbeat.overtakes = !is_quiescent();  // The message that announces quiescence must arrive last.
  send(std::move(heartbeat), now);
}

void RaftGroup::beat_all(Milliseconds now) {
  for (const Member& member : members_) beat(member.id, now);
}

void RaftGroup::tell_commit(Milliseconds now) {
  if (!leads()) return;
  for (const Member& member : members_) {
    const RaftIndex committed = std::min(match(member.id), commit_);
    if (std::exchange(told_[member.id], committed) < committed) beat(member.id, now);
  }
}

void RaftGroup::look_at_members(Milliseconds now) {
  assert(leads() && !is_quiescent());
  looks_at_ = now + options_.heartbeat;
  const bool is_unused = options_.quiesce_after != 0 && now >= used_at_ + options_.quiesce_after;
  if (is_unused && shared() == last() && holds_lease(now)) {
    slow_down(now);
    return beat_all(now);
  }
  // The heartbeat of a silent member may be stuck behind a large message.
  for (const auto& [member, heard] : heard_by_) {
    if (now > heard + options_.heartbeat * 3 / 2) beat(member, now);
  }
}

// After the first three heartbeats, each interval is twice the last. Followers do the same
// calculation, and their election timeout leaves room for a difference.
void RaftGroup::slow_down(Milliseconds now) {
  if (!is_quiescent()) quiescent_since_ = now;
  const std::uint64_t beats = (now - quiescent_since_) / options_.heartbeat;
  const std::uint64_t grown = beats - std::min(beats, 2 * std::uint64_t{options_.slowdown});
  const auto limited =
      static_cast<unsigned>(std::min<std::uint64_t>(grown, options_.limits.slowdown));
  clock_.set_slowdown(std::max(options_.slowdown, limited), now);
}

void RaftGroup::stay_awake(Milliseconds now) {
  used_at_ = now;
  if (!is_quiescent() || !leads()) return;
  clock_.set_slowdown(1, now);
  looks_at_ = now + options_.heartbeat;
  beat_all(now);
}

}  // namespace coney
