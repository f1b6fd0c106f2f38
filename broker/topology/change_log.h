#pragma once
// Where changes of the topology become final, before this node's database has them: at once on a
// node of its own, in a cluster when a majority has them. All nodes apply the same entries in the
// same order. Used by the topology thread. No method waits for another node.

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
    kPending,  // Other nodes have to answer first; poll() says how it goes on.
    kCommitted,
    kStale,       // others were quicker: nothing was done, next() has what they did
    kNoMajority,  // nothing was done, or nobody knows
  };
  struct Terms {
    // An entry is made even without changes. That proves that this node had all earlier entries
    // when it found nothing to do.
    bool requires_entry = false;
    // If not, an entry is given up at once with kNoMajority.
    bool may_wait = true;
  };
  struct News {
    Changes changes;
    std::uint64_t entry = 0;  // see ChangeStore::commit()
    // Where queues are to be reached has changed, which each node knows for itself.
    bool is_local = false;
  };

  virtual ~ChangeLog() = default;

  // One entry on top of those that this node has applied.
  virtual Outcome commit(const Changes& changes, const Terms& terms) = 0;
  // After kPending, until the outcome is another one. Meanwhile only next_call() may be called.
  virtual Outcome poll() { return Outcome::kNoMajority; }
  // Of what was committed last; 0: it has no index.
  virtual std::uint64_t entry() const { return 0; }
  // What is to be applied next.
  virtual std::optional<News> next() = 0;
  // The database has refused the last of next(), or of commit(): it is to come again.
  virtual void refused() {}

  // All that was committed is in the inboxes of this node's shards.
  virtual void published() {}
  // The same is true of the other nodes, or they have taken too long.
  virtual bool is_everywhere() const { return true; }

  // Where the queues of all other nodes that run are to be reached has been given by next().
  virtual bool knows_all_locations() const { return true; }

  virtual NodeStates node_states() const { return {}; }
  // This node is the one that reconciles the wanted state of the cluster with the actual one.
  virtual bool leads() const { return false; }

  // Does what needs a catalog without uncommitted changes.
  virtual void work() {}
  // When poll(), work() or is_everywhere() is due next. Topology::wake() makes them due sooner.
  virtual std::optional<Time> next_call() const { return std::nullopt; }
};

// Of a node on its own.
class LocalChangeLog : public ChangeLog {
 public:
  Outcome commit(const Changes&, const Terms&) override { return Outcome::kCommitted; }
  std::optional<News> next() override { return std::nullopt; }
};

}  // namespace coney
