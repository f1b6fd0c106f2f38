#pragma once
// A request that one node passes on to another, which answers it for itself alone. Nodes trust
// each other: the first one has checked who asks, and no password goes with it.

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "mgmt-ui/base/http/answer.h"
#include "mgmt-ui/base/http/request.h"

namespace coney::management {

// With this header an administrator has the named node answer a request as if it had been sent
// there.
inline constexpr std::string_view kNodeHeader = "x-coney-node";

struct NodeRequest {
  Request request;  // with path and query, without target and the path's prefix
  std::string user;
  std::vector<std::string> tags;
};

// None: the node cannot be reached, or has not answered in time.
using ThenNode = std::function<void(std::optional<Answer>)>;

}  // namespace coney::management
