#pragma once
// Connects the shards of this node with those of other nodes.

#include <cstdint>
#include <vector>

#include "broker/message/parcel.h"
#include "persistence/stored_ids.h"

namespace coney {

class PeerLinks {
 public:
  virtual ~PeerLinks() = default;
  // Any thread. Batches between two shards arrive in order, or the link is lost. `losses` is the
  // number of link losses to that node that the shard has heard of, so that batches which were
  // written for a former link do not travel over the next link.
  virtual void send(NodeNumber to, std::uint64_t losses, std::vector<Parcel> batches) = 0;
  // Sends a small batch that does not wait behind those of send().
  virtual void overtake(NodeNumber to, std::uint64_t losses, Parcel batch) = 0;
  virtual bool is_connected(NodeNumber node) const = 0;
  // Returns false for a node of 0.2.0, which cannot decode a SurveyMessage.
  virtual bool answers_surveys(NodeNumber /*node*/) const { return true; }
  // Returns false if a node may run 0.3.0 or older, whose classic queues have no lane for dead
  // letters.
  virtual bool all_keep_dead_letters() const { return true; }
  // Returns false if this node is cut off, and may lack queues and bindings that other nodes have.
  virtual bool has_current_definitions() const { return true; }
};

}  // namespace coney
