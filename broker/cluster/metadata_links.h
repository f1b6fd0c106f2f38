#pragma once
// How the metadata log and its parts reach the other nodes.

#include <string>
#include <vector>

#include "persistence/definitions/records.h"

namespace coney {

class MetadataLinks {
 public:
  virtual ~MetadataLinks() = default;
  // The message is lost if there is no link.
  virtual void send_metadata(NodeNumber to, std::string message) = 0;
  // The cluster's nodes have changed. Called on the topology thread.
  virtual void set_nodes(std::vector<NodeRecord> nodes) = 0;
};

}  // namespace coney
