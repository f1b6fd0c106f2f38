#pragma once
// The one way to put a request to several nodes, or to a node that may be this one. Used by the
// management's thread.

#include <boost/json/value.hpp>
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "mgmt-ui/views/services/services.h"

namespace coney::management {

// A node has nullopt if it cannot be reached, or has not answered in time.
using AnswersByNode = std::map<NodeNumber, std::optional<Answer>>;

// Returns the body of a successful answer, and otherwise null.
boost::json::value body_of(const std::optional<Answer>& answer);

class NodeCall {
 public:
  using Then = std::function<void(const AnswersByNode&)>;

  // The object may be destroyed before the answers come.
  NodeCall(Services& services, const Catalog& catalog) : services_(services), catalog_(catalog) {}

  // This node's number is 0 outside a cluster.
  NodeNumber self() const;
  std::vector<NodeNumber> others() const;
  std::vector<NodeNumber> all() const;

  void ask(NodeNumber node, const NodeRequest& request, const ThenNode& then) const;
  void ask(std::string_view name, const NodeRequest& request, const ThenNode& then) const;
  // Calls `then` once, which may be at once. Without `patience`, the links' time limit applies.
  void gather(const std::vector<NodeNumber>& nodes, const NodeRequest& request, Then then,
              std::optional<std::chrono::milliseconds> patience = {}) const;

 private:
  std::optional<NodeNumber> find(std::string_view name) const;

  Services& services_;
  const Catalog& catalog_;
};

}  // namespace coney::management
