#include "broker/queue/dispatch/delivery_order.h"

#include <algorithm>
#include <utility>

namespace coney {

DeliveryOrder::DeliveryOrder(std::int64_t limit, IsQueued is_queued)
    : limit_(limit < 0 ? UINT64_MAX : static_cast<std::uint64_t>(limit)),
      is_queued_(std::move(is_queued)),
      groups_(1),
      index_(0, ByHash{&groups_}, ByHash{&groups_}) {
  assert(limit != 0);
}

// ---- one group ----

std::uint64_t DeliveryOrder::Group::size() const {
  if (!extra) return line.size();
  std::uint64_t all = line.size() + extra->put_back.size();
  for (const auto& [level, each] : extra->lower) all += each.size();
  return all;
}

void DeliveryOrder::Group::push(QueuePosition position) {
  const QueueLevel level = level_of(position);
  const QueueLevel highest = line.empty() ? level : level_of(line.front());
  if (level != highest && !extra) extra = std::make_unique<Extra>();
  if (level > highest) extra->lower[highest] = std::exchange(line, {});
  (level < highest ? extra->lower[level] : line).push(position);
}

bool DeliveryOrder::Group::has_level(QueueLevel level) const {
  if (extra) {
    const auto back = extra->put_back.lower_bound(rank_of(at_level(level, 0)));
    if (back != extra->put_back.end() && level_of(rank_of(back->first)) == level) return true;
  }
  return (!line.empty() && level_of(line.front()) == level) ||
         (extra && extra->lower.contains(level));
}

std::optional<QueuePosition> DeliveryOrder::front(Id id) const {
  if (id == kKeyless)
    return keyless_.empty() ? std::nullopt : std::optional(rank_of(keyless_.first()));
  const Group& group = groups_[id];
  if (group.has_put_back()) return rank_of(group.extra->put_back.begin()->first);
  return group.line.empty() ? std::nullopt : std::optional(group.line.front());
}

void DeliveryOrder::pop(Id id) {
  if (id == kKeyless) return void(keyless_.erase(keyless_.first()));
  --lined_;
  Group& group = groups_[id];
  Extra* const extra = group.extra.get();
  if (group.has_put_back()) return void(extra->put_back.erase(extra->put_back.begin()));
  group.line.pop();
  if (group.line.empty() && extra && !extra->lower.empty())
    group.line = std::move(extra->lower.extract(std::prev(extra->lower.end())).mapped());
}

void DeliveryOrder::push_front(Id id, QueuePosition position, std::uint64_t since) {
  Group& group = groups_[id];
  if (!group.extra) group.extra = std::make_unique<Extra>();
  lined_ += group.extra->put_back.emplace(rank_of(position), since).second ? 1 : 0;
}

DeliveryOrder::Id DeliveryOrder::find_or_make(std::string_view key) {
  const Hash hash = std::hash<std::string_view>()(key);
  if (const auto found = index_.find(hash); found != index_.end()) return *found;
  if (first_free_ == kNoGroup) {
    first_free_ = static_cast<Id>(groups_.size());
    groups_.emplace_back();
  }
  const Id id = std::exchange(first_free_, groups_[first_free_].next);
  groups_[id].hash = hash;
  index_.insert(id);
  return id;
}

// The more names there are, the larger a group must be. Their number therefore grows only with the
// square root of the number of messages.
void DeliveryOrder::note_name(Id id, std::string_view key) {
  constexpr std::size_t kNamesOfEachSize = 32, kLongestName = 255;
  Group& group = groups_[id];
  if (group.is_named || group.size() + group.out <= names_.size() / kNamesOfEachSize) return;
  group.is_named = true;
  names_.emplace(id, key.substr(0, kLongestName));
}

void DeliveryOrder::forget(Id id) {
  constexpr std::size_t kKept = 1024;
  assert(!groups_[id].is_listed());
  index_.erase(id);
  if (groups_[id].is_named) names_.erase(id);
  groups_[id] = {};
  groups_[id].next = std::exchange(first_free_, id);
  if (!index_.empty() || groups_.size() <= kKept) return;
  groups_.resize(1);
  index_.rehash(0);
  sleepers_.rehash(0);
  first_free_ = kNoGroup;
}

// ---- turns ----

void DeliveryOrder::list(Id id, QueueLevel level) {
  Id& first = rings_.try_emplace(level, kNoGroup).first->second;
  Group& group = groups_[id];
  group.ring = level;
  if (first == kNoGroup) return void(first = group.next = group.previous = id);
  group.next = first;
  group.previous = std::exchange(groups_[first].previous, id);
  groups_[group.previous].next = id;
}

void DeliveryOrder::unlist(Id id) {
  Group& group = groups_[id];
  if (!group.is_listed()) return;
  if (Id& first = rings_.at(group.ring); first == id)
    first = group.next == id ? kNoGroup : group.next;
  groups_[group.previous].next = group.next;
  groups_[group.next].previous = group.previous;
  group.previous = kNoGroup;
}

// Follows each change of a group, which may be gone afterwards.
void DeliveryOrder::update(Id id) {
  std::optional<QueuePosition> first = front(id);
  for (; first && !is_queued_(*first); first = front(id)) pop(id);
  const Group& group = groups_[id];
  const bool sleeps = first && timetable_.contains(*first);
  if (sleeps) sleepers_[*first] = id;
  const bool is_open = first && !sleeps && group.out < limit_;
  if (is_open && group.is_listed() && group.ring == level_of(*first)) return;
  unlist(id);
  if (is_open) return list(id, level_of(*first));
  if (!first && group.out == 0 && id != kKeyless) forget(id);
}

std::optional<QueuePosition> DeliveryOrder::next() {
  for (auto ring = rings_.begin(); ring != rings_.end();) {
    if (ring->second == kNoGroup) {
      ++ring;
    } else if (const auto first = front(ring->second); is_queued_(*first)) {
      return first;
    } else {
      update(ring->second);
      ring = rings_.begin();
    }
  }
  return std::nullopt;
}

// ---- queued messages ----

// Begins the message's wait, if it has to wait. Returns true if it is in no group meanwhile.
bool DeliveryOrder::waits_outside(QueuePosition position, Label label) {
  if (label.due == 0) return false;
  timetable_.add(position, label.due);
  if (label.key.empty()) return true;
  waiting_with_key_.insert(position);
  return limit_ == UINT64_MAX;
}

void DeliveryOrder::add(QueuePosition position, Label label) {
  if (waits_outside(position, label)) return;
  if (label.key.empty()) {
    keyless_.insert(rank_of(position));
    return update(kKeyless);
  }
  const Id id = find_or_make(label.key);
  if (Group& group = groups_[id];
      label.was_out && limit_ != UINT64_MAX && !group.has_level(level_of(position))) {
    push_front(id, position);
  } else {
    group.push(position);
    ++lined_;
  }
  note_name(id, label.key);
  if (front(id) == position) update(id);
}

void DeliveryOrder::remove(QueuePosition position, std::string_view key) {
  if (timetable_.remove(position)) waiting_with_key_.erase(position);
  if (keyless_.erase(rank_of(position))) return update(kKeyless);
  wake(position);
  if (!key.empty()) update(find_or_make(key));
}

void DeliveryOrder::remove_all_queued() {
  timetable_ = {};
  keyless_ = waiting_with_key_ = {};
  sleepers_.clear();
  lined_ = 0;
  update(kKeyless);
  for (const Id id : std::vector(index_.begin(), index_.end())) {
    groups_[id].line = {};
    groups_[id].extra.reset();
    update(id);
  }
}

void DeliveryOrder::advance(std::uint64_t now,
                            const std::function<void(QueuePosition)>& needs_key) {
  constexpr int kMostAtOnce = 4096;
  for (int n = 0; n != kMostAtOnce; ++n) {
    const std::optional<QueuePosition> position = timetable_.take_due(now);
    if (!position) return;
    if (!waiting_with_key_.erase(*position)) {
      add(*position, {});
    } else if (limit_ == UINT64_MAX) {
      needs_key(*position);
    } else {
      wake(*position);
    }
  }
}

// The message no longer waits. Its group may have ended since, if the message has left.
void DeliveryOrder::wake(QueuePosition position) {
  const auto sleeper = sleepers_.find(position);
  if (sleeper == sleepers_.end()) return;
  const Id id = sleeper->second;
  sleepers_.erase(sleeper);
  if (id < groups_.size() && front(id) == position) update(id);
}

// ---- messages that are out ----

void DeliveryOrder::take(QueuePosition position, std::uint64_t now) {
  const Id id = rings_.at(level_of(position));
  assert(front(id) == position);
  if (groups_[id].has_put_back()) now = std::min(now, groups_[id].extra->put_back.begin()->second);
  pop(id);
  if (id != kKeyless && out_.try_emplace(position, Out{id, now}).second) ++groups_[id].out;
  unlist(id);
  update(id);
}

void DeliveryOrder::hold(QueuePosition position, std::string_view key, std::uint64_t now) {
  if (key.empty() || out_.contains(position)) return;
  const Id id = find_or_make(key);
  out_.emplace(position, Out{id, now});
  ++groups_[id].out;
  note_name(id, key);
  update(id);
}

bool DeliveryOrder::release(QueuePosition position) {
  const auto found = out_.find(position);
  if (found == out_.end()) return false;
  const Id id = found->second.group;
  out_.erase(found);
  assert(groups_[id].out != 0);
  --groups_[id].out;
  update(id);
  return true;
}

bool DeliveryOrder::must_yield(QueuePosition position) const {
  const auto found = out_.find(position);
  if (found == out_.end()) return false;
  const Group& group = groups_[found->second.group];
  return group.out > limit_ ||
         (group.has_put_back() && group.extra->put_back.begin()->first < rank_of(position));
}

void DeliveryOrder::put_back(QueuePosition position, Label label) {
  if (label.key.empty()) return add(position, label);
  if (!waits_outside(position, label)) {
    const Id id = find_or_make(label.key);
    push_front(id, position);
    update(id);
  }
  release(position);
}

void DeliveryOrder::requeue(QueuePosition position) {
  const auto found = out_.find(position);
  if (found == out_.end()) return add(position, {});
  push_front(found->second.group, position, found->second.since);
  release(position);
}

// ---- statistics ----

std::uint64_t DeliveryOrder::room_in(std::string_view key) const {
  if (key.empty()) return UINT64_MAX;
  const auto found = index_.find(Hash{std::hash<std::string_view>()(key)});
  return found == index_.end()
             ? limit_
             : limit_ - std::min(limit_, groups_[*found].size() + groups_[*found].out);
}

std::uint64_t DeliveryOrder::memory() const {
  constexpr std::uint64_t kOfIndex = 10, kOfPosition = 3, kOfSleeper = 32;
  return index_.size() * (sizeof(Group) + kOfIndex) + lined_ * kOfPosition +
         sleepers_.size() * kOfSleeper + keyless_.memory() + waiting_with_key_.memory() +
         timetable_.memory();
}

std::vector<DeliveryOrder::GroupFacts> DeliveryOrder::notable_groups(
    std::size_t of_each_kind) const {
  // Keeps the groups with the lowest scores.
  using Best = std::set<std::pair<std::uint64_t, Id>>;
  const auto offer = [of_each_kind](Best& best, std::uint64_t score, Id id) {
    if (best.size() == of_each_kind && score >= best.rbegin()->first) return;
    best.emplace(score, id);
    if (best.size() > of_each_kind) best.erase(std::prev(best.end()));
  };
  boost::unordered_flat_map<Id, std::pair<std::uint64_t, QueuePosition>> longest_out;
  for (const auto& [position, out] : out_) {
    auto& known = longest_out.try_emplace(out.group, out.since, position).first->second;
    known = std::min(known, {out.since, position});
  }
  Best largest, blocked;
  for (const auto& [id, name] : names_) offer(largest, ~(groups_[id].size() + groups_[id].out), id);
  for (const auto& [id, out] : longest_out) {
    if (groups_[id].out >= limit_ && groups_[id].size() != 0) offer(blocked, out.first, id);
  }
  blocked.merge(largest);
  std::vector<GroupFacts> notable;
  std::set<Id> seen;
  for (const auto& [score, id] : blocked) {
    if (!seen.insert(id).second) continue;
    const Group& group = groups_[id];
    notable.push_back(
        {group.is_named ? names_.at(id) : "", group.size(), group.out, group.out >= limit_});
    if (group.out != 0)
      std::tie(notable.back().out_since, notable.back().longest_out) = longest_out.at(id);
  }
  return notable;
}

}  // namespace coney
