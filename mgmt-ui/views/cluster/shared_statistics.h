#pragma once
// Encodes this node's statistics for the other nodes, and applies theirs, so that each node can
// answer for the whole cluster from its own tables. Used by the management's thread.

#include <map>
#include <span>
#include <string>
#include <vector>

#include "mgmt-ui/views/cluster/stats_coding.h"
#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management {

class SharedStatistics {
 public:
  // `statistics` and `catalog` must outlive this object.
  SharedStatistics(NodeNumber self, Statistics& statistics, const Catalog& catalog)
      : self_(self), statistics_(statistics), catalog_(catalog) {}

  // ---- this node's statistics ----
  // Encodes those of the events that other nodes need.
  std::string news_of(std::span<const StatsEvent> events);
  // A snapshot of the current objects, in parts, for a node that has missed the earlier events.
  std::vector<std::string> state() const;
  // The totals of all clients' activity so far, including that of closed connections.
  std::string sums() const;

  // ---- other nodes' statistics ----
  void take_news(std::string_view bytes);
  void take_state(std::string_view part);
  void take_sums(NodeNumber node, std::string_view bytes);
  void forget(NodeNumber node) { statistics_.tables().forget(node); }
  // Is called once a second.
  void tick();

 private:
  struct Keeping;
  // The encoded events that were sent last.
  struct Told {
    std::string opened{}, update{};
    std::string session{};  // A SessionUpdate or a StreamClientUpdate.
  };

  std::string news_of(const StatsEvent& event);
  std::vector<StatsEvent> decode(std::string_view bytes) const;

  const NodeNumber self_;
  Statistics& statistics_;
  const Catalog& catalog_;
  ReplicatedIds replicated_;
  bool has_new_replicated_ = false;
  std::map<QueueId, std::string> queues_;
  std::map<ShardId, std::string> shards_;
  // A connection has the key of its channel 0, and a channel that of its consumer 0, so each parent
  // sorts before its children.
  std::map<ConsumerKey, Told> clients_;
};

}  // namespace coney::management
