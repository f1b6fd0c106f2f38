#pragma once
// Learns the ids under which the other nodes' unreplicated queues can be reached, and tells them
// those of this node's. A queue's home gives it a new id with each start, so the ids are not in the
// metadata log, and each node keeps them for itself. Used on the topology thread.

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <unordered_map>

#include "broker/cluster/failure_detector.h"
#include "broker/cluster/metadata_links.h"
#include "broker/topology/catalog.h"

namespace coney {

class QueueLocations {
 public:
  using Clock = std::chrono::steady_clock;

  QueueLocations(NodeNumber self, const Catalog& catalog, const FailureDetector& nodes,
                 MetadataLinks& links)
      : self_(self), catalog_(catalog), nodes_(nodes), links_(links) {}

  // ---- the links ----
  void connected(NodeNumber node, std::uint64_t incarnation);
  void disconnected(NodeNumber node) { homes_[node] = {.has_news = true, .is_void = true}; }
  void receive(NodeNumber node, std::string_view locations);
  void asked_by(NodeNumber node) { asked_by_.insert(node); }

  // Gives a queue from the log the id that holds now, or none. `incarnation` is that of the node
  // that has written the entry; nullopt: the queue comes from a snapshot.
  void locate(QueuePut& put, std::optional<std::uint64_t> incarnation);
  // Has all nodes tell their locations again.
  void ask_all();
  // Compares the catalog with what is known, and answers and asks the other nodes.
  // REQUIRES: the catalog has no uncommitted changes.
  void work();
  std::optional<Clock::time_point> next_work() const { return ask_again_at_; }
  // The next changes that bring the catalog's ids up to date.
  std::optional<Changes> take_changes();
  // Every node that runs has told its locations, and take_changes() has given them.
  bool knows_all() const;

 private:
  struct Home {
    std::uint64_t incarnation = 0;
    bool has_news = false;  // The catalog's ids of its queues have to be looked at.
    bool is_void = false;   // They are from before its link was last lost or made.
    std::unordered_map<StoredQueueId, QueueId> told{};  // Ids that are not in the catalog yet.
    std::optional<std::set<NodeNumber>> reaches{};      // Told with the ids, on this link.
  };

  void find_changes();
  void ask_for_missing();
  void tell(NodeNumber to);

  const NodeNumber self_;
  const Catalog& catalog_;
  const FailureDetector& nodes_;
  MetadataLinks& links_;
  std::map<NodeNumber, Home> homes_;
  std::deque<Changes> changes_;
  std::set<NodeNumber> asked_by_;
  std::optional<Clock::time_point> ask_again_at_;  // Some queue has no id, and its home may know.
};

}  // namespace coney
