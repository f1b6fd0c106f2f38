#pragma once
// Who speaks with its like on the other nodes, outside of shards and topology: the management.

#include <string>

#include "persistence/stored_ids.h"

namespace coney {

// Called on the links' thread, which must not be held up. A node's messages come in their order.
class NodeListener {
 public:
  virtual ~NodeListener() = default;
  virtual void link_changed(NodeNumber node, bool is_linked) = 0;
  virtual void received(NodeNumber node, std::string message) = 0;
};

}  // namespace coney
