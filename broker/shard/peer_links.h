#pragma once
// How shards reach those of other nodes.

#include <cstdint>
#include <vector>

#include "broker/message/parcel.h"
#include "persistence/stored_ids.h"

namespace coney {

class PeerLinks {
 public:
  virtual ~PeerLinks() = default;
  // Any thread. Batches of one shard for one other arrive in order, or the link is lost. `losses`
  // says how often the shard has heard that the link to that node was lost: batches that were
  // written for a former link do not travel over the next one.
  virtual void send(NodeNumber to, std::uint64_t losses, std::vector<Parcel> batches) = 0;
  // A small one that does not wait for those.
  virtual void overtake(NodeNumber to, std::uint64_t losses, Parcel batch) = 0;
  virtual bool is_connected(NodeNumber node) const = 0;
  // False: the node is cut off, and may lack queues and bindings that the others have.
  virtual bool has_current_definitions() const { return true; }
};

}  // namespace coney
