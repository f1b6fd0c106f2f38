// A connection moves to the shard whose queues it keeps busy, so that its messages no longer cross
// shards. It is a guest there and keeps its id, and its home shard forwards mail from others.
//
// One thread does the move while it owns both shards and no mail is in flight between them, so mail
// on the new route cannot overtake mail on the old route. Connections do not move in a cluster,
// because the Peers of the home shard track the answers that other nodes owe them.

#include <ctime>

#include "broker/config/config.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard.h"
#include "broker/shard/shard_stats.h"

namespace coney {
namespace {

constexpr std::uint32_t kTicksToLeave = 2, kTicksToReturn = 8;
constexpr int kRoundsToRest = 8;

ShardLoad::Seconds used_by_thread() {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
}

}  // namespace

void Shard::plan_moves() {
  const std::uint32_t rate = config().connection_move_rate;
  if (rate == 0 || groups_) return;
  load_.measure(Clock::now() - made_at_, used_by_thread());
  constexpr auto kTicksPerSecond =
      static_cast<std::uint32_t>(std::chrono::seconds(1) / kTickInterval);
  double messages = 0;
  connections_.for_each([&](ShardClient& client) {
    client.affinity().end_tick(1 + rate / kTicksPerSecond);
    messages += client.affinity().messages();
  });
  moves_.clear();
  if (messages == 0 && !connections_.has_guests()) return;
  connections_.for_each([&](ShardClient& client) {
    const Affinity& affinity = client.affinity();
    const std::optional<ShardId> to = affinity.shard();
    if (const ShardId home = client.id().shard; home != id_) {
      const bool is_done = to != id_ && affinity.ticks() >= kTicksToReturn;
      if (is_done || load_.stays_full()) moves_.push_back({client.id(), home});
    } else if (to && to != id_ && affinity.ticks() >= kTicksToLeave) {
      const double cores = load_.cores() * affinity.messages() / messages;
      if (server_.shards[index_of(*to)]->load_.promise(cores)) moves_.push_back({client.id(), *to});
    }
  });
}

// Is called between two turns. Returns false if the move should be tried after the next turn.
bool Shard::try_move(const Move& move) {
  const auto may_move = [&] {
    const ShardClient* client = find(move.connection);
    return client && client->may_move();
  };
  if (!may_move()) return false;
  Shard& to = *server_.shards[index_of(move.to)];
  return to.borrow([&] {
    if (comes_to_rest_with(to) && may_move()) hand_to(to, move.connection);
  });
}

// Mail for all connections must have reached both shards or neither, or the moving connection could
// miss it.
bool Shard::comes_to_rest_with(Shard& other) {
  for (int round = 0; has_mail() || other.has_mail(); ++round) {
    if (round == kRoundsToRest) return false;
    for (Shard* each : {&other, this}) {
      each->drain_inbox();
      each->end_turn();
    }
  }
  return to_flush_.empty() && !shutdown_.has_begun() && !other.shutdown_.has_begun() &&
         alarm_ == other.alarm_ && closings_ == other.closings_ &&
         catalog_.version() == other.catalog_.version();
}

void Shard::hand_to(Shard& to, ConnectionId id) {
  ShardClient& client = *find(id);
  if (stats_) stats_->tell_all_of(client);
  connections_.move_to(to.connections_, id);
  // The ages of the client's deliveries are counted in ticks.
  to.ticks_ = std::max(to.ticks_, ticks_);
  ++counters_.connections_moved;
  client.affinity() = {};
  client.move_to(to);
}

}  // namespace coney
