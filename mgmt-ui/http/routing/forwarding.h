#pragma once
// A route can say that another node has to answer it, or that all nodes have a part in the answer.
// The router then asks them in the caller's name. A forwarded request is never forwarded again.

#include <boost/json/value.hpp>

#include "mgmt-ui/http/routing/route_table.h"

namespace coney::management {

// None: it is this node's name, or nobody's.
std::optional<NodeNumber> other_node(const Call& call, std::string_view name);
// None: the client is connected to this node.
std::optional<NodeNumber> other_node(ConnectionId connection);
// Where a client is connected.
std::string_view node_name_of(const Call& call, ConnectionId connection);
inline bool is_here(ConnectionId connection) {
  return node_of(connection.shard) == NodeNumber{};
}

// The call's own request, and a GET of its caller.
NodeRequest same_request(const Call& call);
NodeRequest get_request(const Call& call, std::vector<std::string> path, Query query = {});

// ---- attributes of routes ----

// The node that `find` names answers. If it does not, `if_down` answers here, or else 503.
Operation at_node(FindNode find, Operation operation, Handler if_down = nullptr);
// The same for the {node} in the path.
Operation at_named_node(Operation operation, Handler if_down = nullptr);
// All other nodes are asked first, and the handler finds their answers in Call::others.
Operation at_all_nodes(Operation operation, MakeNodeRequest request = same_request);

// For the router: runs the operation's handler, or has other nodes answer as the operation says.
Reply dispatch(const Operation& operation, Call& call);

// For the router: has the node that kNodeHeader names answer the call. REQUIRES: it is not this
// node.
void relay(Call& call, const Respond& respond);

// The elements of the lists that the answers are, or have in this field.
std::vector<boost::json::object> rows_in(const NodeAnswers& answers, std::string_view field = {});

}  // namespace coney::management
