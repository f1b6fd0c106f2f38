// Chooses the next message among groups and delivery times. It knows messages only by position.
// Pure.
//
// A message is *queued* from add() until take(), and then *out* until release() or put_back(). A
// group is *open* while it has a message that is due, and fewer messages out than the limit. Open
// groups take turns, those with a message of a higher priority first. The messages without a key
// share one turn, and have no limit.
//
// Under a limit, a message that waits for its time keeps its place in its group. Without a limit,
// it joins its group when it is due.
//
// Keys are compared by a hash of 64 bits. Two keys with one hash form one group.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "broker/queue/dispatch/timetable.h"

namespace coney {

class DeliveryOrder {
 public:
  // A message that has left is passed over when this says false.
  using IsQueued = std::function<bool(QueuePosition)>;
  struct Label {
    std::string_view key;   // Is empty if the message has no group.
    std::uint64_t due = 0;  // Is 0 if the message need not wait.
    bool was_out = false;   // It has kept its group closed for higher priorities.
  };
  struct GroupFacts {
    std::string key;  // Among many groups, it is known only for the larger ones.
    std::uint64_t queued = 0, out = 0;
    bool is_at_limit = false;
    std::optional<QueuePosition> longest_out{};
    std::uint64_t out_since = 0;
  };

  // A negative limit is none.
  DeliveryOrder(std::int64_t limit, IsQueued is_queued);
  DeliveryOrder(const DeliveryOrder&) = delete;
  DeliveryOrder& operator=(const DeliveryOrder&) = delete;

  // REQUIRES: the messages of one priority are added in their order.
  void add(QueuePosition position, Label label);
  // A queued message has left. Without its key, it counts in its group until its turn comes.
  void remove(QueuePosition position, std::string_view key = {});
  void remove_all_queued();
  // Ends the wait of a limited number of messages. The caller has to add() those again for which
  // `needs_key` is called.
  void advance(std::uint64_t now, const std::function<void(QueuePosition)>& needs_key);
  Timetable& timetable() { return timetable_; }
  const Timetable& timetable() const { return timetable_; }

  std::optional<QueuePosition> next();
  // REQUIRES: next() has just returned this message. `now` is only reported again.
  void take(QueuePosition position, std::uint64_t now);
  // The message is out, although take() has not given it. Does nothing if that is known.
  void hold(QueuePosition position, std::string_view key, std::uint64_t now);
  // Both are false for a message without a key.
  bool is_out(QueuePosition position) const { return out_.contains(position); }
  bool release(QueuePosition position);
  // Another delivery of this message, which is out, would exceed the limit or break the order. That
  // happens only if it went out under other rules.
  bool must_yield(QueuePosition position) const;
  // The message is queued again, in front of those of its group that were never out.
  void put_back(QueuePosition position, Label label);
  // The same for a message that a client has given back. It goes on counting as out since its first
  // take(). REQUIRES: is_out(), or it has no key.
  void requeue(QueuePosition position);

  // How many more messages with this key could be out at once, behind those that the group has.
  std::uint64_t room_in(std::string_view key) const;
  std::uint64_t group_count() const { return index_.size(); }
  std::uint64_t memory() const;
  // The largest groups, and those whose queued messages have waited longest at the limit.
  std::vector<GroupFacts> notable_groups(std::size_t of_each_kind) const;

 private:
  using Id = std::uint32_t;
  using Hash = std::uint64_t;
  static constexpr Id kKeyless = 0, kNoGroup = UINT32_MAX;

  // What few groups need.
  struct Extra {
    std::map<QueueLevel, NumberQueue> lower;  // The lines of lower priorities. None is empty.
    std::map<std::uint64_t, std::uint64_t> put_back;  // By rank: Out::since, or UINT64_MAX.
  };
  struct Group {
    Hash hash = 0;
    NumberQueue line;  // The positions of its highest priority.
    std::unique_ptr<Extra> extra;
    Id next = kNoGroup, previous = kNoGroup;  // In a ring, or `next` in the list of free groups.
    std::uint32_t out = 0;
    QueueLevel ring = 0;
    bool is_named = false;

    bool is_listed() const { return previous != kNoGroup; }
    bool has_put_back() const { return extra && !extra->put_back.empty(); }
    std::uint64_t size() const;
    void push(QueuePosition position);
    bool has_level(QueueLevel level) const;
  };
  // Hashes and compares the members of index_.
  struct ByHash {
    using is_transparent =
        void;  // NOLINT(readability-identifier-naming): Boost asks for this name.
    const std::deque<Group>* groups;
    std::size_t operator()(Hash hash) const { return hash; }
    std::size_t operator()(Id id) const { return (*groups)[id].hash; }
    bool operator()(auto one, auto other) const { return (*this)(one) == (*this)(other); }
  };
  struct Out {
    Id group = kNoGroup;
    std::uint64_t since = 0;
  };

  // Lower ranks come first. The function is its own inverse.
  static std::uint64_t rank_of(QueuePosition position) { return position ^ at_level(255, 0); }
  bool waits_outside(QueuePosition position, Label label);
  Id find_or_make(std::string_view key);
  void note_name(Id id, std::string_view key);
  std::optional<QueuePosition> front(Id id) const;
  void pop(Id id);
  void push_front(Id id, QueuePosition position, std::uint64_t since = UINT64_MAX);
  void update(Id id);
  void wake(QueuePosition position);
  void list(Id id, QueueLevel level);
  void unlist(Id id);
  void forget(Id id);

  const std::uint64_t limit_;
  const IsQueued is_queued_;
  std::deque<Group> groups_;
  boost::unordered_flat_set<Id, ByHash, ByHash> index_;
  Id first_free_ = kNoGroup;
  std::uint64_t lined_ = 0;                         // The number of positions in all groups.
  PositionBits keyless_;                            // Ranks.
  std::map<QueueLevel, Id, std::greater<>> rings_;  // The open group whose turn it is, or kNoGroup.
  boost::unordered_flat_map<QueuePosition, Out> out_;  // Only messages with a key.
  boost::unordered_flat_map<Id, std::string> names_;
  Timetable timetable_;
  PositionBits waiting_with_key_;
  boost::unordered_flat_map<QueuePosition, Id> sleepers_;  // By the first message, which waits.
};

}  // namespace coney
