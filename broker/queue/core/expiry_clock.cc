#include "broker/queue/core/expiry_clock.h"

#include "broker/model/message/message_options.h"
#include "broker/queue/core/delay_ladder.h"

namespace coney {

// A policy's TTL counts only after the clock was set back, because an earlier policy that this
// replica never saw may have given the message a longer one.
std::optional<std::uint64_t> ExpiryClock::longest_stay(const MessageLane& lane,
                                                       const Message& message) const {
  if (relays_) return longest_delay_step(lanes_.level(lane));
  std::optional<std::int64_t> ttl;
  if (has_expiration(message)) ttl = message_expiration(message);
  if (!ttl && was_set_back_) ttl = longest_ttl_;
  if (declared_ttl_ && (!ttl || *declared_ttl_ < *ttl)) ttl = declared_ttl_;
  return ttl ? std::optional(static_cast<std::uint64_t>(*ttl)) : std::nullopt;
}

// A time that lies further ahead than the message can stay comes from a clock that was ahead, and
// would hold up the whole lane. Such a message leaves by its age.
std::uint64_t ExpiryClock::due_time(MessageLane& lane, QueuePosition place) {
  const MessageLane::Entry& entry = *lane.find(place);
  const std::uint64_t time = entry.time();
  if (time == 0) return UINT64_MAX;
  if (time <= now_ + kTolerance || time == plausible_time_) return time;
  const auto stay = longest_stay(lane, *entry.message);
  if (!stay || time <= now_ + *stay + kTolerance) return plausible_time_ = time;
  return now_ + *stay - std::min(*stay, sink_.least_age(lane.arrivals().of(place)));
}

}  // namespace coney
