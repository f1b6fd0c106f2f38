#pragma once
// For handlers: what only another node knows or can do is asked of it, in the caller's name.

#include <boost/json/value.hpp>
#include <map>

#include "mgmt-ui/api/routing/call.h"

namespace coney::management {

// None: it is this node's name, or nobody's.
std::optional<NodeNumber> other_node(const Call& call, std::string_view name);
// Where a client is connected.
std::string_view node_name_of(const Call& call, ConnectionId connection);
inline bool is_here(ConnectionId connection) {
  return node_of(connection.shard) == NodeNumber{};
}

// The call's own request, and a GET of its caller.
NodeRequest same_request(const Call& call);
NodeRequest get_request(const Call& call, std::vector<std::string> path, Query query = {});

// The node's answer to the same request; 503 when there is none.
Reply pass_on(Call& call, NodeNumber node);

// Of the nodes that have answered with success; null: without a body.
using NodeAnswers = std::map<NodeNumber, boost::json::value>;
// Asks all other nodes, unless one of them has asked this one; `make` answers then.
Reply with_other_nodes(Call& call, NodeRequest request,
                       std::function<Reply(const NodeAnswers&)> make);
// The elements of the lists that the answers are, or have in this field.
std::vector<boost::json::object> rows_in(const NodeAnswers& answers, std::string_view field = {});

}  // namespace coney::management
