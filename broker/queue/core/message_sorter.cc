#include "broker/queue/core/message_sorter.h"

#include "broker/queue/core/holders.h"
#include "broker/queue/core/message_label.h"

namespace coney {

MessageSorter::MessageSorter(LaneSet& lanes, QueueSink& sink, OrderRules rules, bool is_quorum)
    : lanes_(lanes),
      sink_(sink),
      rules_(std::move(rules)),
      is_quorum_(is_quorum),
      order_(rules_.group_max_unacked, [&lanes](QueuePosition position) {
        return lanes.of(position).is_parked(place_of(position));
      }) {
  using State = MessageLane::State;
  lanes_.for_each([this](QueueLevel level, MessageLane& lane) {
    lane.begin_parking();
    progress_[level] = {.unsorted = lane.parking()->parked,
                        .taken_end = lane.next_fresh(),
                        .first_end = lane.end()};
    if (!rules_.group_by) return;
    for (auto at = lane.next_resident(0); at < lane.next_fresh(); at = lane.next_resident(at + 1)) {
      const MessageLane::Entry& entry = *lane.find(at);
      if (entry.state() == State::kReturned ||
          (entry.state() == State::kUnacked && entry.holder != holders::kDead))
        uncounted_.insert(at_level(level, at));
    }
  });
}

std::string_view MessageSorter::key_of(const Message& message) {
  return rules_.group_by ? group_key_of(message, *rules_.group_by, key_buffer_) : "";
}

// Is 0 if the message need not wait.
std::uint64_t MessageSorter::due_time(const Message& message) const {
  const std::uint64_t time = delivery_time_of(message, rules_.time_header, is_quorum_);
  return time > now_ ? time : 0;
}

// ---- sorting ----

// Without rules, the lowest lane that has parked messages parks no more, so the sorting ends even
// under a lasting backlog.
void MessageSorter::sort(std::uint64_t now) {
  now_ = now;
  count_out();
  order_.advance(now, [this](QueuePosition position) {
    progress_[level_of(position)].unsorted.insert(place_of(position));
    progress_[level_of(position)].due.insert(place_of(position));
  });
  behind_ = unread_ = std::nullopt;
  is_full_ = false;
  std::uint64_t parked_below = lanes_.parked_count();
  lanes_.for_each([&](QueueLevel level, MessageLane& lane) {
    lane.begin_parking();
    parked_below -= lane.parked_count();
    if (lane.parked_count() + lane.fresh_count() == 0) return;
    if (sort_lane(level, lane, parked_below != 0)) return;
    if (!behind_) behind_ = level;
    const Progress& progress = progress_[level];
    if (rules_.group_by && rules_.group_max_unacked > 0 &&
        std::min(progress.unsorted.first(), lane.next_fresh()) < progress.first_end)
      unread_ = level;
  });
  looks_at_all_ = looks_at_all_ && behind_;
}

void MessageSorter::count_out() {
  while (!uncounted_.empty()) {
    const QueuePosition position = uncounted_.first();
    MessageLane& lane = lanes_.of(position);
    if (!lane.want(place_of(position))) return;
    order_.hold(position, key_of(*lane.find(place_of(position))->message), sink_.uptime());
    uncounted_.erase(position);
  }
}

// Returns false if messages are left.
bool MessageSorter::sort_lane(QueueLevel level, MessageLane& lane, bool takes_fresh) {
  Progress& progress = progress_[level];
  PositionBits& unsorted = progress.unsorted;
  park_claimed(lane, progress);
  while (!unsorted.empty() || ((takes_fresh || sorts_all()) && lane.fresh_count() != 0)) {
    is_full_ = !sink_.has_room_for_order(order_.memory());
    // A full order still takes one due message at a time, or it would never become smaller.
    if (is_full_ && (progress.due.empty() || order_.next())) return false;
    const std::optional<QueuePosition> place = is_full_           ? progress.due.first()
                                               : unsorted.empty() ? lane.park_next()
                                                                  : unsorted.first();
    is_full_ = false;
    if (!place) return false;
    if (!lane.want(*place)) {
      unsorted.insert(*place);
      return false;
    }
    unsorted.erase(*place);
    progress.due.erase(*place);
    const MessageLane::Entry& entry = *lane.find(*place);
    const std::uint64_t due = due_time(*entry.message);
    const bool was_out = *place < progress.first_end && due == 0 && seems_delivered(entry);
    order_.add(at_level(level, *place), {key_of(*entry.message), due, was_out});
  }
  return true;
}

// A dead letter brings its counts along, and a restore flags all messages. So this can hold for a
// whole backlog, and each group that begins with such a message takes more memory.
bool MessageSorter::seems_delivered(const MessageLane::Entry& entry) const {
  constexpr std::uint64_t kFewGroups = 16'384;
  return (entry.counts().acquired != 0 || entry.redelivered()) && order_.group_count() < kFewGroups;
}

// ---- delivering ----

std::optional<QueuePosition> MessageSorter::next() {
  const std::optional<QueuePosition> position = has_counted() ? order_.next() : std::nullopt;
  if (!position || is_full_) return position;
  const QueueLevel level = level_of(*position);
  return behind_ <= level && unread_.value_or(level) >= level ? position : std::nullopt;
}

MessageLane::Entry* MessageSorter::take(QueuePosition position) {
  MessageLane& lane = lanes_.of(position);
  const QueuePosition place = place_of(position);
  MessageLane::Entry& entry = lane.unpark(place);
  order_.take(position, sink_.uptime());
  if (const std::uint64_t due = due_time(*entry.message)) {
    lane.park(place, entry);
    order_.put_back(position, {key_of(*entry.message), due});
    return nullptr;
  }
  QueuePosition& end = progress_[level_of(position)].taken_end;
  has_getter_ = false;
  end = std::max(end, place + 1);
  return &entry;
}

bool MessageSorter::must_yield(QueuePosition position) {
  if (rules_.group_by) return order_.must_yield(position);
  const std::optional<QueuePosition> first = has_taken_back_ ? order_.next() : std::nullopt;
  return first && (*first < position ? level_of(*first) == level_of(position)
                                     : level_of(*first) > level_of(position));
}

bool MessageSorter::holds_back(MessageLane& lane) {
  QueuePosition place = lane.peek();
  const QueuePosition position = lanes_.position(lane, place);
  const Message& message = *lane.find(place)->message;
  // It may have been offered to consumers without acknowledgements.
  if (!order_.is_out(position)) order_.hold(position, key_of(message), sink_.uptime());
  const std::uint64_t due = due_time(message);
  if (due == 0 && !must_yield(position)) return false;
  MessageLane::Entry& entry = lane.take(place);
  lane.park(place, entry);
  order_.put_back(position, {key_of(*entry.message), due});
  return true;
}

// Without groups, a quorum queue delivers returned messages before all others.
bool MessageSorter::takes_back(MessageLane& lane, QueuePosition place, MessageLane::Entry& entry) {
  const QueuePosition position = lanes_.position(lane, place);
  if (is_quorum_ ? !rules_.group_by : !rules_.are_set()) return false;
  if (uncounted_.contains(position)) return false;
  lane.park(place, entry);
  order_.requeue(position);
  has_taken_back_ = !rules_.group_by || rules_.group_max_unacked != 1;
  return true;
}

bool MessageSorter::awaits_earlier_offers(std::uint64_t offered) {
  has_taken_back_ = has_taken_back_ && offered != 0;
  return has_taken_back_;
}

void MessageSorter::forget(QueuePosition position, const Message* content) {
  displaced_.erase(position);
  if (order_.release(position) || uncounted_.erase(position)) return;
  Progress& progress = progress_[level_of(position)];
  progress.due.erase(place_of(position));
  if (!progress.unsorted.erase(place_of(position)))
    order_.remove(position, content ? key_of(*content) : "");
}

void MessageSorter::forget_parked() {
  for (auto& [level, progress] : progress_) progress.unsorted = progress.due = {};
  displaced_ = {};
  order_.remove_all_queued();
}

QueuePosition MessageSorter::end_of_rivals(QueuePosition position) {
  const bool is_alone =
      rules_.group_max_unacked == 1 && order_.is_out(position) && !order_.must_yield(position);
  return is_alone ? 0 : progress_[level_of(position)].taken_end;
}

// ---- uncommitted publishes ----

void MessageSorter::expect(const Message& message, std::uint64_t earlier, bool closes_group) {
  unhindered_of(earlier);
  const std::string_view key = key_of(message);
  const auto known = unhindered_by_key_.find(key);
  const std::uint64_t ahead = known == unhindered_by_key_.end() ? 0 : known->second;
  if (due_time(message) != 0 || (closes_group && ahead >= order_.room_in(key)))
    return void(expected_.emplace_back());
  ++unhindered_by_key_[*expected_.emplace_back(key)];
  ++unhindered_;
}

std::uint64_t MessageSorter::unhindered_of(std::uint64_t count) {
  for (; expected_.size() > count; expected_.pop_front()) {
    const std::optional<std::string>& key = expected_.front();
    if (!key) continue;
    --unhindered_;
    if (--unhindered_by_key_[*key] == 0) unhindered_by_key_.erase(*key);
  }
  return unhindered_;
}

// ---- claims ----

void MessageSorter::park_claimed(MessageLane& lane, Progress& progress) {
  while (lane.next_fresh() < progress.claims_end) {
    const std::optional<QueuePosition> place = lane.park_next();
    if (!place) return;
    progress.unsorted.insert(*place);
  }
}

std::uint64_t MessageSorter::prepare_claim(QueuePosition position) {
  MessageLane& lane = lanes_.of(position);
  const QueuePosition place = place_of(position);
  if (place >= lane.end()) return 0;
  Progress& progress = progress_[level_of(position)];
  progress.claims_end = std::max(progress.claims_end, place + 1);
  lane.begin_parking();
  lane.pin(place);
  park_claimed(lane, progress);
  if (lane.is_paged() && lane.first_paged().first <= place)
    return place + 1 - lane.first_paged().first;
  return !lane.is_parked(place) || lane.find(place) || lane.want(place) ? 0 : 1;
}

void MessageSorter::claimed(QueuePosition position) {
  if (order_.is_out(position)) return;
  forget(position, nullptr);
  if (rules_.group_by) uncounted_.insert(position);
  QueuePosition& end = progress_[level_of(position)].taken_end;
  end = std::max(end, place_of(position) + 1);
}

}  // namespace coney
