#pragma once
// The consumers of a queue: how many unacknowledged messages each has, whose turn it is, and which
// is the single active consumer. It knows nothing of messages. Pure.
//
// A consumer is listed while it may be sent a message. That requires that it is not cancelled or
// paused, that it has room, and that it is the active consumer if the queue has one. The listed
// consumers of each priority form a ring, in which they take turns.
//
// A settlement makes room under a prefetch limit. With link credit, only a grant makes room.
//
// An unacknowledged message names its consumer by an index. A cancelled consumer keeps its index
// until its last message is settled.

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <unordered_map>
#include <vector>

#include "broker/base/ids.h"
#include "broker/base/link_credit.h"
#include "broker/model/arguments/stream_reading.h"
#include "broker/queue/core/consumer_options.h"

namespace coney {

class ConsumerTable {
 public:
  using Index = std::uint32_t;
  static constexpr Index kNobody = 0xFFFFFFFF;
  static constexpr std::uint32_t kUnlimited = UINT32_MAX;  // See room().

  enum class Sharing : std::uint8_t {
    kTurns,
    kSingleActive,
    // As in a quorum queue, the active consumer yields to a consumer of higher priority once it has
    // settled its messages.
    kSingleActiveByPriority,
  };
  struct Subscription {
    ConsumerKey key;
    ConsumerOptions options;
    bool has_room = false;  // else resume() is to come
    // Of a stream: what it is to get next, and how many it has not settled.
    std::optional<StreamReading> reading{};
    std::uint64_t unsettled = 0;
    LinkCredit link{};
  };
  struct Ring {
    Index front = kNobody;
    bool empty() const { return front == kNobody; }
  };
  class Turn;

  explicit ConsumerTable(Sharing sharing) : sharing_(sharing) {}

  std::uint32_t count() const { return static_cast<std::uint32_t>(alive_.size()); }
  bool empty() const { return alive_.empty(); }
  bool has_exclusive() const { return exclusive_; }
  // The single active consumer, or null.
  const ConsumerKey* active() const { return active_ == kNobody ? nullptr : &key(active_); }
  std::vector<ConsumerKey> keys() const;            // In no particular order.
  std::vector<Subscription> subscriptions() const;  // In the order of subscription.
  // Returns kNobody if the consumer is unknown or cancelled.
  Index find(const ConsumerKey& key) const;
  const ConsumerKey& key(Index index) const { return consumers_[index].key; }
  const ConsumerOptions& options(Index index) const { return consumers_[index].options; }

  // The consumer starts paused. REQUIRES: find(key) == kNobody
  void add(const ConsumerKey& key, const ConsumerOptions& options, const LinkCredit& link = {});
  // Returns true if a single active consumer may have been listed because of that. If the active
  // consumer's messages are returned, it has no successor until all of them are back.
  bool cancel(Index index, Outstanding held);
  // Returns false if the consumer is unknown, or was not paused.
  bool resume(const ConsumerKey& key);
  // See QueueCore::go_on_with().
  void make_active(const ConsumerKey& key);
  // Forgets all consumers, so no message may name an index afterwards.
  void clear();

  // ---- link credit; these REQUIRE options(index).has_link_credit ----
  const LinkCredit& link(Index index) const { return consumers_[index].link; }
  // See LinkCredit::take() and LinkCredit::answer().
  bool grant(Index index, const LinkGrant& grant);
  LinkNotice answer(Index index, std::uint64_t available);
  // The number of consumers with link credit, and the sum of the credit that they have left.
  bool is_none_acknowledging() const { return no_ack_count_ != 0 && no_ack_count_ == count(); }
  std::uint32_t link_count() const { return link_count_; }
  std::uint64_t link_credit() const { return link_credit_; }
  // Whether the consumer has to wait because of the rule of a single active consumer.
  bool is_waiting(Index index) const {
    return has_single_active() && (index != active_ || is_superseded());
  }

  // The ring of the highest priority that has a listed consumer, or null.
  Ring* next_ring() {
    for (auto& [priority, ring] : rings_) {
      if (!ring.empty()) return &ring;
    }
    return nullptr;
  }
  // Whether a consumer of at least this priority is listed.
  bool has_listed(std::int32_t priority) const;
  // The number of messages that a listed consumer can take, or kUnlimited.
  std::uint32_t room(Index index) const {
    const Consumer& consumer = consumers_[index];
    assert(consumer.listed && consumer.has_room());
    return static_cast<std::uint32_t>(std::min<std::int64_t>(consumer.room, kUnlimited));
  }
  // How many of `count` messages the listed consumers together have no room for.
  std::uint64_t beyond_credit(std::uint64_t count) const;
  // The consumer has got more unacknowledged messages, and keeps its place in the ring if it still
  // has room.
  void took(Index index, std::uint32_t count) {
    Consumer& consumer = consumers_[index];
    spend(consumer, count);
    if (!consumer.has_room()) unlist(index);
  }
  // The consumer holds a message from an earlier leader, for which its link credit has paid then.
  void claimed(Index index);
  // Does nothing for kNobody.
  void settled(Index index, std::uint64_t count);

 private:
  static constexpr std::int64_t kEndlessRoom = std::int64_t{1} << 48;

  struct Consumer {
    ConsumerKey key;
    ConsumerOptions options;
    std::uint64_t number = 0;  // in order of subscription
    std::int64_t room = 0;     // For more messages. Claims may make it negative.
    std::uint32_t unacked = 0;
    bool alive = true;    // false: cancelled, still has unacked messages
    bool paused = false;  // the sink refused it
    bool listed = false;
    Index next_turn = 0, previous_turn = 0;  // while listed
    LinkCredit link{};

    bool has_room() const { return room > 0; }
    bool can_take() const { return !paused && has_room(); }
  };
  struct KeyHash {
    std::size_t operator()(const ConsumerKey& key) const;
  };

  bool has_single_active() const { return sharing_ != Sharing::kTurns; }
  void spend(Consumer& consumer, std::uint32_t count);
  void set_link_room(Index index, std::uint64_t credit);
  void push_turn(Ring& ring, Index index);
  void remove_turn(Ring& ring, Index index);
  void list(Index index);
  void unlist(Index index);
  void release(Index index);
  void choose_active();
  void list_active();
  Index best_consumer() const;
  bool is_superseded() const;

  std::vector<Consumer> consumers_;
  std::vector<Index> free_;
  std::unordered_map<ConsumerKey, Index, KeyHash> alive_;
  std::map<std::int32_t, Ring, std::greater<>> rings_;  // by priority, highest first
  std::uint64_t subscriptions_ = 0;                     // so far
  std::uint64_t link_credit_ = 0;
  std::uint32_t link_count_ = 0, no_ack_count_ = 0;
  Index active_ = kNobody;
  Index leaving_ = kNobody;  // It was active, and its messages are on their way back.
  const Sharing sharing_;
  bool exclusive_ = false;
};

// The turn of the consumer at the front of a ring. It is valid until a consumer is added or
// cancelled. At most one of pause(), pass() and take_one() ends it.
class ConsumerTable::Turn {
 public:
  // REQUIRES: the ring comes from table.next_ring().
  Turn(ConsumerTable& table, Ring& ring)
      : table_(table), ring_(ring), index_(ring.front), consumer_(table.consumers_[index_]) {
    assert(consumer_.alive && consumer_.listed && consumer_.can_take());
  }

  Index index() const { return index_; }
  const ConsumerKey& key() const { return consumer_.key; }
  const ConsumerOptions& options() const { return consumer_.options; }
  // No other consumer takes turns with this consumer.
  bool is_alone() const { return consumer_.next_turn == index_; }

  // The consumer gets nothing until ConsumerTable::resume().
  void pause() {
    consumer_.paused = true;
    leave_ring();
  }
  // The consumer has got a message that it will not acknowledge.
  void pass() { ring_.front = consumer_.next_turn; }
  // The consumer has got a message that counts against its prefetch.
  void take_one() {
    table_.spend(consumer_, 1);
    consumer_.has_room() ? pass() : leave_ring();
  }

 private:
  void leave_ring() {
    consumer_.listed = false;
    table_.remove_turn(ring_, index_);
  }

  ConsumerTable& table_;
  Ring& ring_;
  const Index index_;
  Consumer& consumer_;
};

// The functions below run for each message, so they are inline.

inline void ConsumerTable::spend(Consumer& consumer, std::uint32_t count) {
  consumer.unacked += count;
  consumer.room -= count;
  if (!consumer.options.has_link_credit) [[likely]]
    return;
  consumer.link.sent += count;
  link_credit_ -= count;
}

// Behind all that wait already.
inline void ConsumerTable::push_turn(Ring& ring, Index index) {
  Consumer& consumer = consumers_[index];
  if (ring.empty()) {
    ring.front = consumer.next_turn = consumer.previous_turn = index;
    return;
  }
  Consumer& first = consumers_[ring.front];
  consumer.next_turn = ring.front;
  consumer.previous_turn = first.previous_turn;
  consumers_[first.previous_turn].next_turn = index;
  first.previous_turn = index;
}

inline void ConsumerTable::remove_turn(Ring& ring, Index index) {
  const Consumer& consumer = consumers_[index];
  if (consumer.next_turn == index) {
    ring.front = kNobody;
    return;
  }
  consumers_[consumer.previous_turn].next_turn = consumer.next_turn;
  consumers_[consumer.next_turn].previous_turn = consumer.previous_turn;
  if (ring.front == index) ring.front = consumer.next_turn;
}

inline void ConsumerTable::list(Index index) {
  if (is_waiting(index)) return;
  Consumer& consumer = consumers_[index];
  if (consumer.listed) return;
  consumer.listed = true;
  push_turn(rings_[consumer.options.priority], index);
}

inline void ConsumerTable::unlist(Index index) {
  Consumer& consumer = consumers_[index];
  if (!consumer.listed) return;
  consumer.listed = false;
  remove_turn(rings_[consumer.options.priority], index);
}

inline void ConsumerTable::settled(Index index, std::uint64_t count) {
  if (index == kNobody) return;
  Consumer& consumer = consumers_[index];
  assert(count <= consumer.unacked);
  consumer.unacked -= static_cast<std::uint32_t>(count);
  if (!consumer.alive) {
    if (consumer.unacked == 0) release(index);
    return;
  }
  if (!consumer.options.has_link_credit) consumer.room += static_cast<std::int64_t>(count);
  if (index == active_ && consumer.unacked == 0) choose_active();
  if (!consumer.listed && consumer.can_take()) list(index);
}

}  // namespace coney
