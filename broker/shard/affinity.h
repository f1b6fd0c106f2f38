#pragma once
// Finds the shard whose queues get nearly all of a connection's traffic, and tracks how long that
// has been the same shard. Pure.

#include <cstdint>
#include <optional>
#include <utility>

#include "broker/base/ids.h"

namespace coney {

class Affinity {
 public:
  // Each message is a vote, and votes for different shards cancel out.
  void note(ShardId shard, std::uint32_t messages) {
    votes_ += messages;
    if (shard == candidate_) {
      lead_ += messages;
    } else if (lead_ >= messages) {
      lead_ -= messages;
    } else {
      candidate_ = shard;
      lead_ = messages - lead_;
    }
  }

  // Fewer messages than `least` are not worth a move.
  void end_tick(std::uint32_t least) {
    messages_ = std::exchange(votes_, 0);
    const bool is_clear =
        std::exchange(lead_, 0) >= messages_ - messages_ / 4 && messages_ >= least;
    const std::optional<ShardId> now = is_clear ? std::optional(candidate_) : std::nullopt;
    ticks_ = std::exchange(shard_, now) == now ? ticks_ + 1 : 1;
  }

  // The results of the last tick.
  std::optional<ShardId> shard() const { return shard_; }
  std::uint32_t messages() const { return messages_; }
  // The number of ticks for which shard() has not changed.
  std::uint32_t ticks() const { return ticks_; }

 private:
  ShardId candidate_{};
  std::optional<ShardId> shard_;
  std::uint32_t votes_ = 0, lead_ = 0, messages_ = 0, ticks_ = 0;
};

}  // namespace coney
