#pragma once
// Receives messages from its counterparts on the other nodes, bypassing shards and topology. The
// management API implements it.

#include <functional>
#include <string>

#include "broker/topology/queue_loss.h"
#include "persistence/stored_ids.h"

namespace coney {

// Called on the threads of the links, which must not be blocked. A node's messages arrive in order.
class NodeListener {
 public:
  virtual ~NodeListener() = default;
  virtual void link_changed(NodeNumber node, bool is_linked) = 0;
  virtual void received(NodeNumber node, std::string message) = 0;
  // A stopped node asks what the queues would lose without it. `then` may be called on any thread.
  virtual void assess_loss_of(NodeNumber node, std::function<void(QueueLosses)> then) = 0;
};

}  // namespace coney
