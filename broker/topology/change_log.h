#pragma once
// Commits changes of the topology before this node's database stores them. A single node commits at
// once, and a cluster commits when a majority has the changes. All nodes apply the same entries in
// the same order. Used by the topology thread. No method waits for another node.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/topology/change.h"
#include "broker/topology/node_states.h"

namespace coney {

class ChangeLog {
 public:
  using Clock = std::chrono::steady_clock;
  using Time = Clock::time_point;
  enum class Outcome {
    kPending,  // Other nodes have to answer first; poll() returns the outcome.
    kCommitted,
    kStale,       // Nothing was committed, because next() has newer entries to apply first.
    kNoMajority,  // Nothing was committed, or the outcome is unknown.
  };
  struct Terms {
    // Writes an entry even without changes. That proves that this node had all earlier entries when
    // it found nothing to do.
    bool requires_entry = false;
    // If false, an entry that would have to wait fails at once with kNoMajority.
    bool may_wait = true;
    // Earlier attempts have been stale for a while, so the other nodes have to wait for this one.
    bool is_overdue = false;
  };
  struct News {
    Changes changes;
    std::uint64_t entry = 0;  // see ChangeStore::commit()
    // The changes only update queue locations, which each node tracks itself.
    bool is_local = false;
    // A snapshot lacks the deleted queues, whose ids must not be used again. Their messages may
    // still be on other nodes' disks.
    StoredQueueId last_queue{};
  };

  virtual ~ChangeLog() = default;

  // Proposes one entry, based on the entries that this node has applied.
  virtual Outcome commit(const Changes& changes, const Terms& terms) = 0;
  // Call it after kPending until the outcome changes. Meanwhile only next_call() may be called.
  virtual Outcome poll() { return Outcome::kNoMajority; }
  // The index of the entry that commit() has committed last; 0 if there is none.
  virtual std::uint64_t entry() const { return 0; }
  // Returns the next committed changes to apply.
  virtual std::optional<News> next() = 0;
  // The database has failed to store the last entry from next() or commit(), so next() has to
  // return that entry again.
  virtual void refused() {}

  // Call it when all committed changes are in the inboxes of this node's shards. No queue has
  // had an id above `last_queue`.
  virtual void published(StoredQueueId /*last_queue*/) {}
  // The other nodes have published the last commit too, or have taken too long.
  virtual bool is_everywhere() const { return true; }

  // next() has returned the queue locations of all other running nodes.
  virtual bool knows_all_locations() const { return true; }

  // The index of the last entry in the catalog.
  virtual std::uint64_t position() const { return 0; }
  // Messages between the nodes' RemoteDeclarations. They are lost if there is no link.
  virtual void send_declaration(NodeNumber /*to*/, const std::string& /*message*/) {}
  virtual std::vector<std::pair<NodeNumber, std::string>> take_declarations() { return {}; }

  virtual NodeStates node_states() const { return {}; }
  // False means that next() has returned no entry of a run of this node that began after `since`.
  virtual bool may_have_restarted(NodeNumber /*node*/, Time /*since*/) const { return false; }
  // This node is the one that reconciles the desired state of the cluster with the actual state.
  virtual bool leads() const { return false; }

  // The log has grown, and wants to drop the entries that next() and commit() have returned.
  virtual bool wants_compaction() const { return false; }
  // REQUIRES: wants_compaction(), and the database has the changes of these entries.
  virtual void compact() {}

  // Does the work that needs a catalog without uncommitted changes.
  virtual void work() {}
  // When poll(), work() or is_everywhere() is due next. Topology::wake() makes them due sooner.
  virtual std::optional<Time> next_call() const { return std::nullopt; }
};

// The change log of a node that is in no cluster.
class LocalChangeLog : public ChangeLog {
 public:
  Outcome commit(const Changes&, const Terms&) override { return Outcome::kCommitted; }
  std::optional<News> next() override { return std::nullopt; }
};

}  // namespace coney
