#include "broker/protocols/mqtt/state/write_order.h"

#include <algorithm>

namespace coney {
namespace {

// A write counts as held up after so many milliseconds in all, or before it has reached the log.
constexpr std::uint64_t kWriteHeldUp = 1000, kInputHeldUp = 300;

}  // namespace

WriteOrder::Write WriteOrder::begin(std::uint64_t now, std::uint64_t waited,
                                    bool has_read_log) const {
  Write write{.since = now, .is_late = waited >= kInputHeldUp};
  if (write.is_late) write.since -= std::min(waited, now);
  write.began = clock_.read(write.since);
  if (has_read_log) write.known_end = write.is_late ? end_at(write.since) : index_.end();
  if (epoch_ <= write.known_end.value_or(0)) write.known_epoch = epoch_;
  return write;
}

// Returns nullopt for a time before the first reading, which has found values of any age.
std::optional<QueuePosition> WriteOrder::end_at(std::uint64_t time) const {
  if (time < first_read_at_ && earlier_ends_.front().first == first_read_at_) return std::nullopt;
  QueuePosition known = earlier_ends_.front().second;
  for (const auto& [ticked_at, end] : earlier_ends_) {
    if (ticked_at <= time) known = end;
  }
  return std::min(known, index_.end());
}

std::optional<KeyVersion> WriteOrder::stamp(Write& write, std::string_view key, std::uint64_t now) {
  const std::optional<KeyVersion> earlier = std::exchange(write.stamp, std::nullopt);
  const LeadersClock::Reading began = clock_.read(write.since);
  const auto found = index_.entries().find(key);
  const KeyVersion rival = found == index_.entries().end() ? KeyVersion{} : found->second.version;
  if (earlier && rival > *earlier && may_be_later(rival, write)) {
    // The write counts as stored and replaced, unless a change of epoch leaves the order open.
    write.is_overtaken = rival.epoch != earlier->epoch &&
                         !(began.shares_clock(rival.nonce) && began.precedes(rival.nonce));
    return std::nullopt;
  }
  // If a stored value has left no trace, a deletion has replaced it, and has been collected since.
  write.is_overtaken =
      found == index_.entries().end()
          ? write.has_stored_value
          : !earlier && is_overtaken(write, found->second, now) && !has_replaced(key, rival);
  if (write.is_overtaken) return std::nullopt;
  write.began = began;
  const KeyVersion by_clock = next_own_stamp(write.since);
  write.stamp = above(rival, by_clock);
  if (write.stamp != by_clock || rival.nonce > by_clock.nonce)
    raised_stamps_.insert_or_assign(std::string(key),
                                    RaisedStamp{*write.stamp, rival, index_.end()});
  return write.stamp;
}

// A write that was held up yields to a write that this node had not read then, unless a leader's
// clock shows that the other write began no later.
bool WriteOrder::is_overtaken(const Write& write, const KeyedIndex::Entry& rival,
                              std::uint64_t now) const {
  const std::uint64_t nonce = rival.version.nonce;
  // Before its first reading, this node has known nothing, so only the rival's stamp tells its age.
  // A stamp from the future is of an earlier leader with a wrong clock.
  const bool is_news =
      write.known_end
          ? rival.position >= *write.known_end && rival.version.epoch >= write.known_epoch
          : clock_.read(write.since).may_precede(nonce) && !clock_.read(now).precedes(nonce);
  return (write.is_late || now >= write.since + kWriteHeldUp) && is_news &&
         may_be_later(rival.version, write);
}

// Whether an earlier write of this node is the rival, or replaces it. If the later write yielded to
// such a rival, the earlier one would stay.
bool WriteOrder::has_replaced(std::string_view key, KeyVersion rival) const {
  const auto raised = raised_stamps_.find(key);
  return (raised != raised_stamps_.end() &&
          (rival == raised->second.version || rival == raised->second.replaced)) ||
         std::ranges::binary_search(own_stamps_, rival, {}, &OwnStamp::version);
}

bool WriteOrder::may_be_later(KeyVersion rival, const Write& write) const {
  return !write.began.follows(rival.nonce) && !clock_.read(write.since).follows(rival.nonce);
}

// The stamps of one epoch keep the order of this node's writes, even if the clock's bounds move.
KeyVersion WriteOrder::next_own_stamp(std::uint64_t since) {
  const KeyVersion by_clock{epoch_, clock_.stamp(since)};
  last_stamp_ = last_stamp_.epoch == epoch_ ? std::max(last_stamp_, by_clock) : by_clock;
  // Higher stamps are of a lost history.
  while (!own_stamps_.empty() && own_stamps_.back().version >= last_stamp_) own_stamps_.pop_back();
  own_stamps_.push_back({last_stamp_, index_.end()});
  return last_stamp_;
}

// A write that does not yield replaces what its node has read, whatever the clocks say. Of equal
// stamps, the one that is stored later wins. A message of release 0.4.0 has no time, so its topic
// gets an epoch of its own until the next mark.
KeyVersion WriteOrder::above(KeyVersion rival, KeyVersion own) const {
  if (own > rival) return own;
  if (!clock_.read(0).shares_clock(rival.nonce)) return {rival.epoch + 1, own.nonce};
  return {rival.epoch, std::max(own.nonce, clock_.next_stamp(rival.nonce))};
}

void WriteOrder::note_reading(std::uint64_t now, bool is_first) {
  // What the first reading finds may have any age, so it is no news to a later write.
  if (is_first) {
    first_read_at_ = now;
    earlier_ends_.fill({now, index_.end()});
  }
  epoch_ = std::min(epoch_, index_.end());
  std::erase_if(raised_stamps_,
                [this](const auto& each) { return each.second.end > index_.end(); });
}

void WriteOrder::tick(std::uint64_t now) {
  std::shift_left(earlier_ends_.begin(), earlier_ends_.end(), 1);
  earlier_ends_.back() = {now, index_.end()};
  const QueuePosition oldest = earlier_ends_.front().second;
  while (!own_stamps_.empty() && own_stamps_.front().end < oldest) own_stamps_.pop_front();
  std::erase_if(raised_stamps_, [oldest](const auto& each) { return each.second.end < oldest; });
}

}  // namespace coney
