#pragma once
// Learns the ids under which the other nodes' unreplicated queues can be reached, and sends the ids
// of this node's queues. A queue's home node gives the queue a new id with each start, so the ids
// are not in the metadata log, and each node tracks them itself. Used on the topology thread.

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

  // Gives a queue from the log its current id, or no id. `incarnation` belongs to the node that
  // wrote the entry, and is nullopt if the queue comes from a snapshot.
  void locate(QueuePut& put, std::optional<std::uint64_t> incarnation);
  // Asks all connected nodes for their locations again.
  void ask_all();
  // Compares the catalog with the known locations, answers the other nodes, and asks them for
  // missing locations.
  // REQUIRES: the catalog has no uncommitted changes.
  void work();
  std::optional<Clock::time_point> next_work() const { return ask_again_at_; }
  // The next changes that bring the catalog's ids up to date.
  std::optional<Changes> take_changes();
  // Every running node has sent its locations, and take_changes() has returned them.
  bool knows_all() const;

 private:
  struct Home {
    std::uint64_t incarnation = 0;
    bool has_news = false;  // The catalog's ids of this node's queues have to be checked.
    bool is_void = false;   // Those ids date from before the link was last lost or opened.
    std::unordered_map<StoredQueueId, QueueId> told{};  // Ids that are not in the catalog yet.
    // The node's links, as sent with the ids on this link.
    std::optional<std::set<NodeNumber>> reaches{};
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
