#pragma once
// Where changes of the topology become final, before this node's database has them: at once on a
// node of its own, in a cluster when a majority has them. All nodes apply the same entries in the
// same order. Used by the topology thread.

#include <chrono>
#include <cstdint>
#include <optional>

#include "broker/topology/change.h"
#include "broker/topology/node_states.h"

namespace coney {

class ChangeLog {
 public:
  using Clock = std::chrono::steady_clock;
  using Time = Clock::time_point;
  enum class Outcome {
    kCommitted,
    kStale,       // others were quicker: nothing was done, next() has what they did
    kNoMajority,  // nothing was done, or nobody knows
  };
  struct News {
    Changes changes;
    std::uint64_t entry = 0;  // see ChangeStore::commit()
    // Where queues are to be reached has changed, which each node knows for itself.
    bool is_local = false;
  };

  virtual ~ChangeLog() = default;

  // One entry on top of those that this node has applied.
  virtual Outcome commit(const Changes& changes) = 0;
  // While this is set, commit() makes an entry even without changes. That proves that this
  // node had all earlier entries when it found nothing to do.
  virtual void require_entry(bool /*is_required*/) {}
  // Of what was committed last; 0: it has no index.
  virtual std::uint64_t entry() const { return 0; }
  // What is to be applied next.
  virtual std::optional<News> next() = 0;
  // The database has refused the last of next(), or of commit(): it is to come again.
  virtual void refused() {}

  // All that was committed is in the inboxes of this node's shards.
  virtual void published() {}
  // The same is true of other nodes, but of those that take too long. Else wait() for them.
  virtual bool is_everywhere() { return true; }
  virtual void wait() {}

  // Where the queues of all other nodes that run are to be reached has been given by next().
  virtual bool knows_all_locations() const { return true; }

  virtual NodeStates node_states() const { return {}; }
  // This node is the one that reconciles the wanted state of the cluster with the actual one.
  virtual bool leads() const { return false; }

  // Between commands: when it wants to be called again; Topology::wake() calls it sooner.
  virtual std::optional<Time> work() { return std::nullopt; }
};

// Of a node on its own.
class LocalChangeLog : public ChangeLog {
 public:
  Outcome commit(const Changes&) override { return Outcome::kCommitted; }
  std::optional<News> next() override { return std::nullopt; }
};

}  // namespace coney
