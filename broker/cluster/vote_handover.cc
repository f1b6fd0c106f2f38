#include "broker/cluster/vote_handover.h"

#include <atomic>
#include <thread>

#include "broker/cluster/metadata_log.h"
#include "broker/shard/shard.h"
#include "broker/shard/shard_groups.h"

namespace coney {

void VoteHandover::announce_stop(NodeNumber node) {
  std::lock_guard lock(mutex_);
  stopping_.insert(node);
  tell_groups();
}

void VoteHandover::link_lost() {
  std::lock_guard lock(mutex_);
  if (!std::exchange(stopping_, {}).empty()) tell_groups();
}

void VoteHandover::tell_groups() {
  const NodeNumber node = stopping_.size() == 1 ? *stopping_.begin() : NodeNumber{};
  metadata_.set_stopping_node(node);
  for (Shard* shard : shards_) {
    shard->deliver_task([shard, node] { shard->groups().set_stopping_node(node); });
  }
}

bool VoteHandover::is_under_way() const {
  std::lock_guard lock(mutex_);
  return stopping_.size() == 1 && stopping_.contains(self_);
}

// A shard that does not answer within a round counts as having votes.
bool VoteHandover::await_end() const {
  using namespace std::chrono_literals;
  const auto give_up = std::chrono::steady_clock::now() + 5s;
  while (is_under_way() && std::chrono::steady_clock::now() < give_up) {
    const auto finished = std::make_shared<std::atomic<std::size_t>>(0);
    for (Shard* shard : shards_) {
      shard->deliver_task([shard, finished] {
        if (!shard->groups().has_votes_to_hand_over()) ++*finished;
      });
    }
    std::this_thread::sleep_for(50ms);
    if (*finished == shards_.size() && !metadata_.has_vote_to_hand_over()) return true;
  }
  return false;
}

}  // namespace coney
