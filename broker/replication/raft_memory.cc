// Which applied entries stay in memory. A member that needs an older entry gets a snapshot.

#include <algorithm>
#include <cassert>

#include "broker/replication/raft_group.h"

namespace coney {

std::size_t RaftGroup::bytes_of(const RaftEntry& entry) {
  constexpr std::size_t kOverhead = 100;
  return entry.payload ? kOverhead + entry.payload->size() : 0;
}

RaftIndex RaftGroup::shared() const {
  if (!leads()) return std::min(shared_, applied_);
  RaftIndex least = applied_;
  for (const Member& member : members_) least = std::min(least, match(member.id));
  return least;
}

// Returns the oldest entry to keep for members that lag or install a snapshot. It is the last entry
// that they have; without its term, libraft would send a snapshot.
RaftIndex RaftGroup::needed_from() {
  const auto is_left_behind = [this](MemberId member) {
    return std::ranges::count(options_.limits.left_behind, member) != 0;
  };
  RaftIndex needed = last();
  for (auto copy = copying_.begin(); copy != copying_.end();) {
    if (!leads() || match(copy->first) >= copy->second || is_left_behind(copy->first)) {
      copy = copying_.erase(copy);
    } else {
      needed = std::min(needed, copy++->second);
    }
  }
  if (!leads()) return needed;
  for (const Member& member : members_) {
    if (heard_by_.contains(member.id) && !copying_.contains(member.id) &&
        !is_left_behind(member.id))
      needed = std::min(needed, match(member.id));
  }
  return needed;
}

void RaftGroup::forget_unneeded(Milliseconds now) {
  constexpr std::size_t kKeptAlone = 4096;
  if (members_.size() == 1 && kept_bytes_ > kKeptAlone) return forget_applied(0, now);
  const RaftLimits& limits = options_.limits;
  const bool drops_shared =
      options_.kept_when_shared != 0 && (kept_bytes_ > options_.kept_when_shared || is_quiescent());
  const bool leaves_behind = !limits.left_behind.empty();
  if (first_ > applied_ || (!drops_shared && !leaves_behind && kept_bytes_ <= limits.kept)) return;
  const RaftIndex needed = needed_from();
  RaftIndex unneeded = leaves_behind ? needed : 0;
  if (drops_shared && !leaves_behind) unneeded = std::min(shared(), needed);
  RaftIndex oldest = first_;
  for (std::size_t bytes = kept_bytes_ - bytes_of(at(oldest)); oldest < applied_;
       bytes -= bytes_of(at(++oldest))) {
    const std::size_t most = oldest < needed ? limits.kept : limits.kept_for_catching_up;
    if (oldest >= unneeded && bytes <= most) break;
  }
  if (oldest != first_) forget_applied(static_cast<unsigned>(applied_ - oldest + 1), now);
}

// An entry can be sent only with the term of its predecessor. So the oldest entry is needed only
// for its term, unless the snapshot ends right before it.
void RaftGroup::drop_before(RaftIndex index) {
  assert(index <= snapshot_.index + 1 && snapshot_.index <= applied_);
  const auto drop_payload = [this](RaftEntry& entry) {
    entry_bytes_ -= bytes_of(entry);
    kept_bytes_ -= bytes_of(entry);
    entry.payload = nullptr;
  };
  for (; first_ < index; ++first_, entries_.pop_front()) drop_payload(entries_.front());
  if (first_ > 1 && first_ <= snapshot_.index) drop_payload(entries_.front());
}

}  // namespace coney
