#pragma once
// The dead letters of a queue that must arrive (dead-letter-strategy at-least-once) or that wait
// for a slow target, in the order in which they died. They have left the queue's own lanes for one
// that is paged and kept on disk like those, so that what no queue takes fills no memory, does not
// come back to consumers after a restart, and only a few are out at once. It decides who is sent
// when, and sends nothing itself. Pure; used on the queue's shard.

#include <compare>
#include <cstdint>
#include <optional>
#include <set>
#include <unordered_map>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/core/message_lane.h"

namespace coney {

class PendingLetters final : private LaneOwner {
 public:
  // A classic queue that needs this lane for a priority has no pending letters.
  static constexpr QueueLevel kLevel = 255;
  // Sent and not answered, or waiting to be sent again.
  static constexpr std::size_t kMostOut = 64;
  static constexpr std::uint64_t kMostOutBytes = std::uint64_t{8} << 20;
  // What was refused is sent again after this, then after twice as long, and so on.
  static constexpr std::uint64_t kFirstRetry = 50, kLongestRetry = 10'000;  // milliseconds

  struct Letter {
    QueuePosition place = 0;
    MessageRef message;
    MessageFacts facts;
  };

  PendingLetters() : lane_(static_cast<LaneOwner&>(*this)) {}

  // The memory that a letter takes on its way to one queue, with its bookkeeping.
  static std::uint64_t memory_of(const Message& letter) { return letter.size() + 256; }
  // No further letter goes out once so many are out, or once they take so much memory.
  void set_window(std::size_t count, std::uint64_t bytes) {
    most_out_ = count;
    most_out_memory_ = bytes;
  }

  MessageLane& lane() { return lane_; }
  bool has_unsent() const { return lane_.ready_count() + uncommitted_ != 0; }
  bool has_out() const { return !out_.empty(); }
  std::uint64_t uncommitted_memory() const { return uncommitted_memory_; }
  std::uint64_t count() const { return lane_.ready_count() + lane_.unacked_count() + uncommitted_; }
  // Of the bodies.
  std::uint64_t bytes() const { return lane_.ready_bytes() + out_bytes_ + uncommitted_bytes_; }
  // `tracked`: the disk has it too.
  QueuePosition add(MessageRef message, const MessageFacts& facts, bool tracked);
  // In a replicated queue a letter enters the lane when it is committed, so that it has the same
  // position on all replicas. The leader counts it from expect() on.
  void expect(const Message& letter);
  void add_committed(MessageRef message, const MessageFacts& facts);
  // Another replica leads now: no letter is out, and none is expected.
  void start_over();

  // There is one to be sent at `now`, and it may be.
  bool has_next(std::uint64_t now);
  // It is out now; route() or give_up() follows. REQUIRES: has_next(now)
  Letter next(std::uint64_t now);
  // The queues that it is meant for now; none: it waits. Returns those that it has to be sent to,
  // without those that it has reached before. With `misses_queue` it is also meant for a queue that
  // cannot be reached now, and waits for that one.
  std::vector<QueueId> route(QueuePosition place, std::vector<QueueId> queues, std::uint64_t now,
                             bool misses_queue = false);
  // A queue that it was sent to has it, or does not want it. What all of them have is gone.
  void answered(QueuePosition place, QueueId by, bool accepted, std::uint64_t now);
  // All that wait may be sent again at once: something has changed.
  void stop_waiting();
  bool is_waiting() const { return !waiting_.empty(); }
  // When the next one is sent again; nullopt: none waits.
  std::optional<std::uint64_t> next_retry() const;
  // A letter that is out, and that nobody wants any more.
  void give_up(QueuePosition place);

 private:
  struct Out {
    std::vector<QueueId> awaited;  // The queues whose answers are to come.
    bool refused = false;          // by one of the queues, or there was none
    std::uint64_t retry_after = kFirstRetry;
    std::vector<QueueId> reached;
    std::uint64_t memory = 0;
  };
  struct Waiting {
    std::uint64_t until = 0;
    QueuePosition place = 0;
    auto operator<=>(const Waiting&) const = default;
  };

  void lane_has_more() override {}
  void all_answered(QueuePosition place, Out& out, std::uint64_t now);

  MessageLane lane_;
  std::unordered_map<QueuePosition, Out> out_;
  std::uint64_t out_bytes_ = 0;
  std::uint64_t uncommitted_ = 0, uncommitted_bytes_ = 0;
  std::uint64_t out_memory_ = 0, uncommitted_memory_ = 0;
  std::size_t most_out_ = kMostOut;
  std::uint64_t most_out_memory_ = kMostOutBytes;
  std::set<Waiting> waiting_;
};

}  // namespace coney
