#pragma once
// With the queues of which shard a connection has nearly all its traffic, and for how long that has
// been so. Pure.

#include <cstdint>
#include <optional>
#include <utility>

#include "broker/ids.h"

namespace coney {

class Affinity {
 public:
  // Each message is a vote, and those for different shards cancel out.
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

  // Both of the last tick.
  std::optional<ShardId> shard() const { return shard_; }
  std::uint32_t messages() const { return messages_; }
  // For which shard() has been the same.
  std::uint32_t ticks() const { return ticks_; }

 private:
  ShardId candidate_{};
  std::optional<ShardId> shard_;
  std::uint32_t votes_ = 0, lead_ = 0, messages_ = 0, ticks_ = 0;
};

}  // namespace coney
