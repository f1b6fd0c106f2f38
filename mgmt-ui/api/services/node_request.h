#pragma once
// A request that one node passes on to another, which answers it for itself alone. Nodes trust
// each other: the first one has checked who asks, and no password goes with it.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "mgmt-ui/api/http/answer.h"
#include "mgmt-ui/api/http/request.h"

namespace coney::management {

struct NodeRequest {
  Request request;  // with path and query, without target and the path's prefix
  std::string user;
  std::vector<std::string> tags;
};

// None: the node cannot be reached, or has not answered in time.
using ThenNode = std::function<void(std::optional<Answer>)>;

}  // namespace coney::management
