#include "mgmt-ui/api/routing/passing_on.h"

#include <boost/json.hpp>

namespace coney::management {

namespace json = boost::json;

namespace {

struct Gathering {
  std::function<Reply(const NodeAnswers&)> make;
  Respond respond;
  std::size_t left = 0;
  NodeAnswers answers{};

  void take(NodeNumber node, const std::optional<Answer>& answer) {
    boost::system::error_code ignored;
    if (answer && answer->status / 100 == 2) answers[node] = json::parse(answer->body, ignored);
    if (--left != 0) return;
    Reply reply = error_answer(500, "internal_error", "The request could not be carried out.");
    attempt([&] { reply = make(answers); });
    if (auto* made = std::get_if<Answer>(&reply)) return respond(std::move(*made));
    std::get<Later>(reply)(respond);
  }
};

}  // namespace

std::optional<NodeNumber> other_node(const Call& call, std::string_view name) {
  for (const auto& [number, node] : call.catalog().nodes()) {
    if (node->name == name && name != call.config().node_name) return number;
  }
  return std::nullopt;
}

std::string_view node_name_of(const Call& call, ConnectionId connection) {
  if (is_here(connection)) return call.config().node_name;
  return call.catalog().node_name(node_of(connection.shard));
}

NodeRequest get_request(const Call& call, std::vector<std::string> path, Query query) {
  return {{.path = std::move(path), .query = std::move(query), .peer = call.request.peer},
          call.caller.name,
          call.caller.tags};
}

NodeRequest same_request(const Call& call) {
  NodeRequest same = get_request(call, call.request.path, call.request.query);
  if (call.request.method != Method::kHead) same.request.method = call.request.method;
  same.request.body = call.request.body;
  for (const std::string_view name : {"content-type", "x-reason"}) {
    same.request.headers.emplace_back(name, call.request.header(name));
  }
  return same;
}

Reply pass_on(Call& call, NodeNumber node) {
  if (call.is_passed_on) return no_such_object();
  return Later([&call, node](const Respond& respond) {
    call.services.ask_node(
        node, same_request(call), [&call, node, respond](std::optional<Answer> answer) {
          if (answer) return respond(std::move(*answer));
          const std::string name(call.catalog().node_name(node));
          respond(
              error_answer(503, "node_down", json::string("Node " + name + " does not answer")));
        });
  });
}

Reply with_other_nodes(Call& call, NodeRequest request,
                       std::function<Reply(const NodeAnswers&)> make) {
  std::vector<NodeNumber> nodes;
  for (const auto& [number, node] : call.catalog().nodes()) {
    if (node->name != call.config().node_name) nodes.push_back(number);
  }
  if (nodes.empty() || call.is_passed_on) return make({});
  return Later([&call, nodes, request = std::move(request),
                make = std::move(make)](Respond respond) {
    const auto all = std::make_shared<Gathering>(Gathering{make, std::move(respond), nodes.size()});
    for (const NodeNumber node : nodes) {
      call.services.ask_node(node, request,
                             [all, node](const auto& answer) { all->take(node, answer); });
    }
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
