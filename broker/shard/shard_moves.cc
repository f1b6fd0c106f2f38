#include "broker/shard/shard_moves.h"

#include <ctime>

#include "broker/config/config.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard.h"
#include "broker/shard/shard_connections.h"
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

void ShardMoves::plan() {
  const std::uint32_t rate = shard_.config().connection_move_rate;
  if (rate == 0 || shard_.is_in_cluster()) return;
  load_.measure(Shard::Clock::now() - shard_.made_at_, used_by_thread());
  constexpr auto kTicksPerSecond =
      static_cast<std::uint32_t>(std::chrono::seconds(1) / Shard::kTickInterval);
  double messages = 0;
  shard_.connections().for_each([&](ShardClient& client) {
    client.affinity().end_tick(1 + rate / kTicksPerSecond);
    messages += client.affinity().messages();
  });
  planned_.clear();
  if (messages == 0 && !shard_.connections().has_guests()) return;
  shard_.connections().for_each([&](ShardClient& client) {
    const Affinity& affinity = client.affinity();
    const std::optional<ShardId> to = affinity.shard();
    if (const ShardId home = client.id().shard; home != shard_.id()) {
      const bool is_done = to != shard_.id() && affinity.ticks() >= kTicksToReturn;
      if (is_done || load_.stays_full()) planned_.push_back({client.id(), home});
    } else if (to && to != shard_.id() && affinity.ticks() >= kTicksToLeave) {
      const double cores = load_.cores() * affinity.messages() / messages;
      if (shard_.server().shards[index_of(*to)]->moves_->load_.promise(cores))
        planned_.push_back({client.id(), *to});
    }
  });
}

// Returns false if the move should be tried after the next turn.
bool ShardMoves::try_move(const Move& move) {
  const auto may_move = [&] {
    const ShardClient* client = shard_.connections().find(move.connection);
    return client && client->may_move();
  };
  if (!may_move()) return false;
  Shard& to = *shard_.server().shards[index_of(move.to)];
  return to.borrow([&] {
    if (comes_to_rest_with(to) && may_move()) hand_to(to, move.connection);
  });
}

// Mail for all connections must have reached both shards or neither, or the moving connection could
// miss it.
bool ShardMoves::comes_to_rest_with(Shard& other) {
  for (int round = 0; shard_.inbox_.has_mail() || other.inbox_.has_mail(); ++round) {
    if (round == kRoundsToRest) return false;
    for (Shard* each : {&other, &shard_}) {
      each->drain_inbox();
      each->end_turn();
    }
  }
  return shard_.connections().is_in_step_with(other.connections()) && !shard_.is_ending() &&
         !other.is_ending() && shard_.alarm() == other.alarm() &&
         shard_.catalog_.version() == other.catalog_.version();
}

void ShardMoves::hand_to(Shard& to, ConnectionId id) {
  ShardClient& client = *shard_.connections().find(id);
  if (shard_.stats()) shard_.stats()->tell_all_of(client);
  shard_.connections().move_to(to.connections(), id);
  // The ages of the client's deliveries are counted in ticks.
  to.ticks_ = std::max(to.ticks_, shard_.ticks_);
  ++shard_.counters().connections_moved;
  client.affinity() = {};
  client.move_to(to);
}

}  // namespace coney
