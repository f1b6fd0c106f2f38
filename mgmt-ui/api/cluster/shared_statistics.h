#pragma once
// What this node's shards count, as other nodes are told of it; and what they tell. So each node
// answers for all from tables of its own. Used by the management's thread.

#include <map>
#include <span>
#include <string>
#include <vector>

#include "mgmt-ui/api/cluster/stats_coding.h"
#include "mgmt-ui/api/stats/statistics.h"

namespace coney::management {

class SharedStatistics {
 public:
  // Both outlive it.
  SharedStatistics(NodeNumber self, Statistics& statistics, const Catalog& catalog)
      : self_(self), statistics_(statistics), catalog_(catalog) {}

  // ---- of this node ----
  // What others are to hear of these events.
  std::string news_of(std::span<const StatsEvent> events);
  // All that there is now, in parts, for a node that has not heard the news.
  std::vector<std::string> state() const;
  // And what clients have done until now, those that are gone included.
  std::string sums() const;

  // ---- of others ----
  void take_news(std::string_view bytes);
  void take_state(std::string_view part);
  void take_sums(NodeNumber node, std::string_view bytes);
  void forget(NodeNumber node) { statistics_.tables().forget(node); }
  // Once a second.
  void tick();

 private:
  struct Keeping;
  // As they were told last.
  struct Told {
    std::string opened, update;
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
  // A connection is its channel 0 and a channel its consumer 0: each comes before what it has.
  std::map<ConsumerKey, Told> clients_;
};

}  // namespace coney::management
