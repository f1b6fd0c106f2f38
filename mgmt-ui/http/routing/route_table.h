#pragma once
// Which handler answers which path and method. Patterns are literal segments and {names}:
// "/api/queues/{vhost}/{name}/bindings"; a literal wins over a name. Filled once at the start.

#include <initializer_list>
#include <map>
#include <string_view>
#include <vector>

#include "mgmt-ui/http/routing/call.h"

namespace coney::management {

inline constexpr std::size_t kSmallBody = std::size_t{1} << 20;

// The other node that has to answer a call; nullopt: this node does.
using FindNode = std::optional<NodeNumber> (*)(const Call& call);
using MakeNodeRequest = NodeRequest (*)(const Call& call);

struct Operation {
  Method method;
  Need need;
  Handler handler;
  std::size_t max_body = kSmallBody;  // bytes
  bool any_type = false;              // answers whatever the client says that it accepts
  bool is_current = false;            // see Call
  bool is_monitored = false;          // Call::monitors() guards the {vhost}, not Call::sees()
  // The router forwards requests by these; see forwarding.h.
  FindNode find_node = nullptr;
  Handler if_node_is_down = nullptr;
  MakeNodeRequest for_all_nodes = nullptr;
  // The handler checks access to a queue or an exchange, and all its effects are in a Later. The
  // first node calls it for these checks alone; see passed_grants.h.
  bool checks_before_forwarding = false;
};

// {vhost} in a pattern: for whom may not see the vhost it does not exist.
struct Route {
  std::vector<std::string_view> pattern;
  std::vector<Operation> operations;
  bool answers_head = true;  // GET without its body

  const Operation* find(Method method) const;  // HEAD as GET
  std::string allow() const;                   // "HEAD, GET, PUT, DELETE, OPTIONS"
};

inline Operation get(Need need, Handler handler) {
  return {Method::kGet, need, handler};
}
inline Operation put(Need need, Handler handler, std::size_t max_body = kSmallBody) {
  return {Method::kPut, need, handler, max_body};
}
inline Operation post(Need need, Handler handler, std::size_t max_body = kSmallBody) {
  return {Method::kPost, need, handler, max_body};
}
inline Operation del(Need need, Handler handler) {
  return {Method::kDelete, need, handler};
}

// Call::is_current, whatever the request says.
inline Operation current(Operation operation) {
  operation.is_current = true;
  return operation;
}

inline Operation checked_first(Operation operation) {
  operation.checks_before_forwarding = true;
  return operation;
}

inline Operation monitored(Operation operation) {
  operation.is_monitored = true;
  return operation;
}

class RouteTable {
 public:
  // `pattern` lives as long as the program.
  void add(std::string_view pattern, std::initializer_list<Operation> operations);
  // As RabbitMQ's few endpoints that do not answer HEAD.
  void add_without_head(std::string_view pattern, std::initializer_list<Operation> operations);

  // Null: no pattern fits.
  const Route* find(const std::vector<std::string>& path) const;
  const std::vector<Route>& all() const { return routes_; }

 private:
  std::vector<Route> routes_;
};

}  // namespace coney::management
