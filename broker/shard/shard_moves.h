#pragma once
// A connection moves to the shard whose queues it keeps busy, so that its messages no longer cross
// shards. It is a guest there and keeps its id, and its home shard forwards mail from others.
//
// One thread does the move while it owns both shards and no mail is in flight between them, so mail
// on the new route cannot overtake mail on the old route. Connections do not move in a cluster,
// because the Peers of the home shard track the answers that other nodes owe them.
//
// Used on the shard's thread.

#include <vector>

#include "broker/base/ids.h"
#include "broker/shard/shard_load.h"

namespace coney {

class Shard;

class ShardMoves {
 public:
  explicit ShardMoves(Shard& shard) : shard_(shard) {}

  // Is called on each tick, and replaces the previous plan.
  void plan();
  // Is called between two turns. A move that is not possible now stays in the plan.
  void carry_out() {
    std::erase_if(planned_, [this](const Move& move) { return try_move(move); });
  }

 private:
  struct Move {
    ConnectionId connection;
    ShardId to{};
  };

  bool try_move(const Move& move);
  bool comes_to_rest_with(Shard& other);
  void hand_to(Shard& to, ConnectionId id);

  Shard& shard_;
  std::vector<Move> planned_;
  ShardLoad load_;
};

}  // namespace coney
