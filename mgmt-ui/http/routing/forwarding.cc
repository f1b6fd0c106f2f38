#include "mgmt-ui/http/routing/forwarding.h"

#include <boost/json.hpp>

#include "mgmt-ui/http/routing/passed_grants.h"
#include "mgmt-ui/views/cluster/node_call.h"

namespace coney::management {

namespace json = boost::json;

namespace {

void respond_by(Handler handler, Call& call, const Respond& respond) {
  respond_with([&] { return handler(call); }, respond);
}

Answer node_is_down(const std::string& name) {
  return error_answer(503, "node_down", json::string("Node " + name + " does not answer"));
}

void ask_one_node(const Operation& operation, Call& call, NodeNumber node, const Respond& respond) {
  call.services.ask_node(node, same_request(call),
                         [&, node, respond](std::optional<Answer> answer) {
                           if (answer) return respond(std::move(*answer));
                           if (operation.if_node_is_down)
                             return respond_by(operation.if_node_is_down, call, respond);
                           respond(node_is_down(std::string(call.catalog().node_name(node))));
                         });
}

void ask_all_nodes(const Operation& operation, Call& call, const std::vector<NodeNumber>& nodes,
                   const Respond& respond) {
  const auto take = [&operation, &call, respond](const AnswersByNode& answers) {
    call.others.clear();
    for (const auto& [node, answer] : answers) {
      if (answer && answer->status / 100 == 2) call.others[node] = body_of(answer);
    }
    respond_by(operation.handler, call, respond);
  };
  NodeCall(call.services, call.catalog()).gather(nodes, operation.for_all_nodes(call), take);
}

}  // namespace

std::optional<NodeNumber> other_node(const Call& call, std::string_view name) {
  for (const auto& [number, node] : call.catalog().nodes()) {
    if (node->name == name && name != call.config().node_name) return number;
  }
  return std::nullopt;
}

std::optional<NodeNumber> other_node(ConnectionId connection) {
  return is_here(connection) ? std::nullopt : std::optional(node_of(connection.shard));
}

std::string_view node_name_of(const Call& call, ConnectionId connection) {
  if (is_here(connection)) return call.config().node_name;
  return call.catalog().node_name(node_of(connection.shard));
}

NodeRequest get_request(const Call& call, std::vector<std::string> path, Query query) {
  Request request{.path = std::move(path), .query = std::move(query), .peer = call.request.peer};
  pass_grants_on(call, request);
  return {std::move(request), call.caller.name, call.caller.tags};
}

NodeRequest same_request(const Call& call) {
  NodeRequest same = get_request(call, call.request.path, call.request.query);
  if (call.request.method != Method::kHead) same.request.method = call.request.method;
  same.request.body = call.request.body;
  for (const std::string_view name :
       {"content-type", "x-reason", "user-agent", "x-requested-with"}) {
    same.request.headers.emplace_back(name, call.request.header(name));
  }
  return same;
}

Operation at_node(FindNode find, Operation operation, Handler if_down) {
  operation.find_node = find;
  operation.if_node_is_down = if_down;
  return operation;
}

Operation at_named_node(Operation operation, Handler if_down) {
  const auto find = [](const Call& call) { return other_node(call, call.name("node")); };
  return at_node(find, operation, if_down);
}

Operation at_all_nodes(Operation operation, MakeNodeRequest request) {
  operation.for_all_nodes = request;
  return operation;
}

Reply dispatch(const Operation& operation, Call& call) {
  if (const auto node = operation.find_node ? operation.find_node(call) : std::nullopt) {
    if (call.is_passed_on) return no_such_object();
    return Later([&, to = *node](const Respond& then) { ask_one_node(operation, call, to, then); });
  }
  std::vector<NodeNumber> nodes;
  if (operation.for_all_nodes && !call.is_passed_on)
    nodes = NodeCall(call.services, call.catalog()).others();
  if (nodes.empty()) return operation.handler(call);
  return Later([&, nodes](const Respond& then) { ask_all_nodes(operation, call, nodes, then); });
}

void relay(Call& call, const Respond& respond) {
  const std::string name(call.request.header(kNodeHeader));
  const auto node = other_node(call, name);
  if (!node) return respond(bad_request(json::string("The cluster has no node " + name)));
  NodeRequest request = same_request(call);
  request.request.headers.emplace_back(kNodeHeader, name);
  Gate::pass_session_on(call.request, request.request);
  request.request.headers.emplace_back("cache-control", call.request.header("cache-control"));
  call.services.ask_node(*node, request, [name, respond](std::optional<Answer> answer) {
    respond(answer ? std::move(*answer) : node_is_down(name));
  });
}

std::vector<json::object> rows_in(const NodeAnswers& answers, std::string_view field) {
  std::vector<json::object> rows;
  for (const auto& [node, answer] : answers) {
    const json::value* list = answer.is_object() ? answer.get_object().if_contains(field) : &answer;
    if (!list || !list->is_array()) continue;
    for (const json::value& row : list->get_array()) {
      if (row.is_object()) rows.push_back(row.get_object());
    }
  }
  return rows;
}

}  // namespace coney::management
