#include "broker/queue/core/message_choice.h"

#include "broker/queue/core/holders.h"
#include "broker/queue/core/message_sorter.h"

namespace coney {

MessageChoice::MessageChoice(LaneSet& lanes, QueueSink& sink, const QueueSettings& settings)
    : lanes_(lanes),
      sink_(sink),
      reads_times_(settings.type == QueueType::kQuorum && !settings.is_of_exchange()) {}

MessageChoice::~MessageChoice() = default;

// ---- beginning and ending to sort ----

void MessageChoice::take_settings(const QueueSettings& settings) {
  rules_ = &settings.order;
  pace_.set_interval(settings.delivery_interval);
  wakes_at_ = UINT64_MAX;
  if (sorter_ && sorter_->rules() != *rules_) {
    sorter_.reset();
    has_times_ = reads_times_;
    begin_sorting();
  }
  note_rules();
}

// Only the leader's clock decides whether a message waits.
void MessageChoice::note_delivery_time(const Message& message, bool leads) {
  if (delivery_time_of(message, {}, true) > (leads ? now_ : 0)) has_times_ = has_rules_ = true;
}

bool MessageChoice::needs_sorting() const {
  return sorter_ || has_times_ || rules_->are_set() || lanes_.is_parking();
}

MessageSorter& MessageChoice::begin_sorting() {
  if (!sorter_) sorter_ = std::make_unique<MessageSorter>(lanes_, sink_, *rules_, reads_times_);
  has_rules_ = true;
  return *sorter_;
}

void MessageChoice::update(bool leads) {
  constexpr std::uint64_t kUntilNextTry = 1000;  // Milliseconds.
  wakes_at_ = UINT64_MAX;
  if (leads && needs_sorting()) begin_sorting();
  if (!sorter_) return;
  if (std::exchange(has_times_, false)) sorter_->look_at_all();
  sorter_->sort(now_);
  if (sorter_->is_full()) wakes_at_ = sink_.uptime() + kUntilNextTry;
  if (!leads || !sorter_->is_done() || announcements_.size() != 0) return;
  lanes_.for_each([](QueueLevel, MessageLane& lane) { lane.end_parking(); });
  if (lanes_.is_parking()) {
    // A purge is not committed yet.
    sorter_->look_at_all();
    return sorter_->sort(now_);
  }
  sorter_.reset();
  note_rules();
}

void MessageChoice::start_over() {
  has_times_ = has_times_ || (sorter_ && reads_times_);
  sorter_.reset();
  withdraw_announcements();
  expiry_ = {};
  wakes_at_ = UINT64_MAX;
  note_rules();
}

// ---- delivering ----

MessageLane* MessageChoice::next_sorted() {
  if (!sorter_->has_counted()) return nullptr;
  while (MessageLane* lane = lanes_.next_returned()) {
    if (!lane->want(lane->peek())) break;
    if (!sorter_->holds_back(*lane)) return lane;
  }
  return nullptr;
}

bool MessageChoice::has_more() {
  if (pace_.is_set() && pace_.next_time() > sink_.uptime()) return false;
  if (!sorter_) return lanes_.ready_count() != 0;
  return offered_count() != 0 || sorter_->is_behind() || sorter_->next();
}

std::uint64_t MessageChoice::offered_count() {
  std::uint64_t count = announcements_.size();
  lanes_.for_each([&count](QueueLevel, const MessageLane& lane) {
    count += lane.ready_count() - lane.fresh_count();
  });
  return count;
}

// While returned messages wait for the disk or the rate, more offers would only fill the memory.
Candidate MessageChoice::next_to_offer() {
  if (announcements_.is_full() || (!pace_.is_set() && lanes_.next_returned())) return {};
  if (sorter_->awaits_earlier_offers(offered_count())) return {};
  const std::optional<QueuePosition> position = sorter_->next();
  if (!position || !may_offer()) return {};
  const Candidate next{&lanes_.of(*position), place_of(*position)};
  return next.lane->want(next.place) ? next : Candidate{};
}

void MessageChoice::offer(Candidate message, MessageLane::Entry& entry) {
  if (!entry.tracked() && announcements_.size() == 0)
    return message.lane->give_back(message.place, entry, ++last_turn_);
  message.lane->set_unacked(entry, holders::kAnnounced);
  entry.set_announced();
  announcements_.add(lanes_.position(*message.lane, message.place), entry.message->size());
  sink_.announces();
}

std::uint64_t MessageChoice::announced(std::uint64_t end) {
  std::uint64_t earliest = UINT64_MAX;
  while (const std::optional<QueuePosition> position = announcements_.take_before(end)) {
    MessageLane& lane = lanes_.of(*position);
    MessageLane::Entry& entry = *lane.find(place_of(*position));
    assert(entry.state() == MessageLane::State::kUnacked && entry.holder == holders::kAnnounced);
    lane.settled(entry);
    lane.give_back(place_of(*position), entry, ++last_turn_);
    if (entry.time() != 0) earliest = std::min(earliest, entry.time());
  }
  return earliest;
}

bool MessageChoice::allows(std::uint64_t count, std::uint64_t ahead) {
  const std::uint64_t allowance = pace_.allowance(sink_.uptime(), ahead);
  // Otherwise the delivery of an earlier offer leads to the next choice.
  if (allowance == 0) wakes_at_ = std::min(wakes_at_, pace_.next_time() - ahead);
  return count <= allowance;
}

void MessageChoice::delivered(QueuePosition position, bool leaves) {
  if (pace_.is_set()) pace_.take(sink_.uptime());
  if (leaves) forget(position, nullptr);
}

std::uint64_t MessageChoice::next_delivery_time() const {
  return sorter_ ? sorter_->order().timetable().next_time().value_or(UINT64_MAX) : UINT64_MAX;
}

std::uint64_t MessageChoice::waiting_count() const {
  return sorter_ ? sorter_->order().timetable().size() : 0;
}

// ---- expiring and dropping ----

Candidate MessageChoice::oldest_sorted() {
  if (MessageLane* lane = lanes_.next_returned()) return {lane, lane->peek()};
  MessageLane* highest = nullptr;
  lanes_.for_each([&highest](QueueLevel, MessageLane& lane) {
    if (!highest && lane.parked_count() + lane.fresh_count() != 0) highest = &lane;
  });
  if (highest && highest->parked_count() != 0) return {highest, highest->parking()->parked.first()};
  return highest && highest->has_next() ? Candidate{highest, highest->peek()} : Candidate{};
}

Candidate MessageChoice::parked_behind(Candidate message) {
  const QueuePosition next = message.lane->parking()->parked.next(message.place + 1);
  if (next != PositionBits::kNone) return {message.lane, next};
  if (message.lane->fresh_count() != 0) return {};
  const QueueLevel above = level_of(lanes_.position(*message.lane, message.place));
  MessageLane* below = nullptr;
  lanes_.for_each([&](QueueLevel level, MessageLane& lane) {
    if (!below && level < above && lane.parked_count() + lane.fresh_count() != 0) below = &lane;
  });
  if (!below || below->parked_count() == 0) return {};
  return {below, below->parking()->parked.first()};
}

Candidate MessageChoice::oldest_displaced() {
  if (displaced_count() == 0) return {};
  const PositionBits& displaced = sorter_->displaced();
  const QueueLevel highest = level_of(*displaced.previous(PositionBits::kNone));
  const QueuePosition position = displaced.next(at_level(highest, 0));
  return {&lanes_.of(position), place_of(position)};
}

std::uint64_t MessageChoice::displaced_count() const {
  return sorter_ ? sorter_->displaced().size() : 0;
}

bool MessageChoice::load(Candidate message) {
  if (!sorter_ || message.lane->want(message.place)) return true;
  expiry_ = {};
  return false;
}

// The message may be shelved until then.
std::uint64_t MessageChoice::remembered_expiry(Candidate oldest, ExpiryClock& clock) {
  const QueuePosition position = lanes_.position(*oldest.lane, oldest.place);
  if (position != expiry_.position || now_ < expiry_.seen_at) {
    if (!load(oldest)) return UINT64_MAX;
    expiry_ = {position, clock.due_time(*oldest.lane, oldest.place)};
  }
  expiry_.seen_at = now_;
  return expiry_.time;
}

void MessageChoice::forget(QueuePosition position, const MessageLane::Entry* entry) {
  if (sorter_) sorter_->forget(position, entry && !entry->is_hollow() ? &*entry->message : nullptr);
}

std::uint64_t MessageChoice::purge() {
  if (!sorter_) return lanes_.purge();
  announced(UINT64_MAX);
  std::uint64_t purged = 0;
  for (; MessageLane* lane = lanes_.next_returned(); ++purged) {
    QueuePosition place = 0;
    MessageLane::Entry& entry = lane->take(place);
    forget(lanes_.position(*lane, place), nullptr);
    lane->erase(place, entry);
  }
  sorter_->forget_parked();
  return purged + lanes_.purge();
}

}  // namespace coney
