#include "broker/queue/core/consumer_table.h"

#include <algorithm>
#include <utility>

namespace coney {

std::size_t ConsumerTable::KeyHash::operator()(const ConsumerKey& key) const {
  const auto& [connection, channel, number] = key;
  const std::uint64_t place = std::uint64_t{connection.slot} << 32 | std::uint64_t{channel} << 16 |
                              static_cast<std::uint16_t>(connection.shard);
  return std::hash<std::uint64_t>()((place ^ number) * 0x9E3779B97F4A7C15u);
}

ConsumerTable::Index ConsumerTable::find(const ConsumerKey& key) const {
  const auto found = alive_.find(key);
  return found == alive_.end() ? kNobody : found->second;
}

void ConsumerTable::add(const ConsumerKey& key, const ConsumerOptions& options,
                        const LinkCredit& link) {
  assert(find(key) == kNobody);
  Index index;
  if (free_.empty()) {
    index = static_cast<Index>(consumers_.size());
    consumers_.emplace_back();
  } else {
    index = free_.back();
    free_.pop_back();
  }
  consumers_[index] = Consumer{key, options, ++subscriptions_};
  consumers_[index].paused = true;
  if (options.has_link_credit) {
    assert(!options.no_ack);
    ++link_count_;
    consumers_[index].link = link;
    set_link_room(index, link.left());
  } else {
    no_ack_count_ += options.no_ack ? 1 : 0;
    const bool is_unlimited = options.no_ack || options.prefetch == 0;
    consumers_[index].room = is_unlimited ? kEndlessRoom : options.prefetch;
  }
  alive_.emplace(key, index);
  exclusive_ = exclusive_ || options.exclusive;
  choose_active();
}

bool ConsumerTable::cancel(Index index, Outstanding held) {
  Consumer& consumer = consumers_[index];
  assert(consumer.alive);
  unlist(index);
  if (consumer.options.exclusive) exclusive_ = false;
  if (consumer.options.has_link_credit) {
    --link_count_;
    set_link_room(index, 0);
  }
  no_ack_count_ -= consumer.options.no_ack ? 1 : 0;
  consumer.alive = false;
  alive_.erase(consumer.key);
  if (index == active_) {
    active_ = kNobody;
    if (held == Outstanding::kReturned) leaving_ = index;
  }
  if (consumer.unacked == 0) release(index);
  choose_active();
  list_active();
  return has_single_active();
}

void ConsumerTable::release(Index index) {
  assert(!consumers_[index].alive && !consumers_[index].listed);
  free_.push_back(index);
  if (index == leaving_) {
    leaving_ = kNobody;
    choose_active();
  }
  if (!alive_.empty() || free_.size() != consumers_.size()) return;
  std::vector<Consumer>().swap(consumers_);
  std::vector<Index>().swap(free_);
  decltype(alive_)().swap(alive_);
  rings_.clear();
}

bool ConsumerTable::resume(const ConsumerKey& key) {
  const Index index = find(key);
  if (index == kNobody) return false;
  Consumer& consumer = consumers_[index];
  if (!consumer.paused) return false;
  consumer.paused = false;
  if (consumer.has_room()) list(index);
  return true;
}

void ConsumerTable::clear() {
  consumers_.clear();
  free_.clear();
  alive_.clear();
  rings_.clear();
  active_ = leaving_ = kNobody;
  link_credit_ = link_count_ = no_ack_count_ = 0;
  exclusive_ = false;
}

bool ConsumerTable::has_listed(std::int32_t priority) const {
  return std::ranges::any_of(rings_, [priority](const auto& each) {
    return each.first >= priority && !each.second.empty();
  });
}

std::uint64_t ConsumerTable::beyond_credit(std::uint64_t count) const {
  for (const auto& [priority, ring] : rings_) {
    if (ring.empty()) continue;
    Index index = ring.front;
    do {
      if (room(index) == kUnlimited) return 0;
      count -= std::min<std::uint64_t>(count, room(index));
      index = consumers_[index].next_turn;
    } while (count != 0 && index != ring.front);
  }
  return count;
}

std::vector<ConsumerKey> ConsumerTable::keys() const {
  std::vector<ConsumerKey> keys;
  for (const Consumer& consumer : consumers_) {
    if (consumer.alive) keys.push_back(consumer.key);
  }
  return keys;
}

std::vector<ConsumerTable::Subscription> ConsumerTable::subscriptions() const {
  std::map<std::uint64_t, Subscription> all;
  for (const Consumer& each : consumers_) {
    if (!each.alive) continue;
    all.emplace(
        each.number,
        Subscription{
            .key = each.key, .options = each.options, .has_room = !each.paused, .link = each.link});
  }
  std::vector<Subscription> ordered;
  ordered.reserve(all.size());
  for (auto& [number, subscription] : all) ordered.push_back(std::move(subscription));
  return ordered;
}

void ConsumerTable::claimed(Index index) {
  if (!consumers_[index].options.has_link_credit) return took(index, 1);
  ++consumers_[index].unacked;
}

// ---- link credit ----

bool ConsumerTable::grant(Index index, const LinkGrant& grant) {
  LinkCredit& link = consumers_[index].link;
  const bool was_suspended = link.grant.is_suspended;
  const bool asks = link.take(grant);
  set_link_room(index, link.left());
  if (link.grant.is_suspended == was_suspended) return asks;
  if (index == active_) active_ = kNobody;
  choose_active();
  list_active();
  return asks;
}

LinkNotice ConsumerTable::answer(Index index, std::uint64_t available) {
  LinkCredit& link = consumers_[index].link;
  const LinkNotice notice = link.answer(available);
  set_link_room(index, link.left());
  return notice;
}

void ConsumerTable::set_link_room(Index index, std::uint64_t credit) {
  Consumer& consumer = consumers_[index];
  assert(consumer.options.has_link_credit && consumer.room >= 0);
  credit = std::min<std::uint64_t>(credit, kEndlessRoom);
  link_credit_ += credit - static_cast<std::uint64_t>(consumer.room);
  consumer.room = static_cast<std::int64_t>(credit);
  consumer.can_take() ? list(index) : unlist(index);
}

// ---- single active consumer ----

void ConsumerTable::make_active(const ConsumerKey& key) {
  const Index index = has_single_active() ? find(key) : kNobody;
  if (index == kNobody || index == active_ || link(index).grant.is_suspended) return;
  if (active_ != kNobody) unlist(active_);
  active_ = index;
  leaving_ = kNobody;
  if (consumers_[index].can_take()) list(index);
  choose_active();  // It may hold nothing, and another may have a higher priority.
}

// Of the highest priority the one that came first.
ConsumerTable::Index ConsumerTable::best_consumer() const {
  Index best = kNobody;
  for (Index index = 0; index != consumers_.size(); ++index) {
    const Consumer& one = consumers_[index];
    if (!one.alive || one.link.grant.is_suspended) continue;
    const Consumer* other = best == kNobody ? nullptr : &consumers_[best];
    if (!other || one.options.priority > other->options.priority ||
        (one.options.priority == other->options.priority && one.number < other->number)) {
      best = index;
    }
  }
  return best;
}

bool ConsumerTable::is_superseded() const {
  if (sharing_ != Sharing::kSingleActiveByPriority || active_ == kNobody) return false;
  return consumers_[best_consumer()].options.priority > consumers_[active_].options.priority;
}

void ConsumerTable::choose_active() {
  if (!has_single_active() || leaving_ != kNobody) return;
  if (is_superseded()) {
    unlist(active_);
    if (consumers_[active_].unacked != 0) return;
    active_ = kNobody;
  }
  if (active_ != kNobody) return;
  active_ = best_consumer();
  list_active();
}

// This is also needed when the consumer that was to supersede the active one has left.
void ConsumerTable::list_active() {
  if (active_ != kNobody && consumers_[active_].can_take()) list(active_);
}

}  // namespace coney
