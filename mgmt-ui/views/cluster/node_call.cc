#include "mgmt-ui/views/cluster/node_call.h"

#include <boost/json/parse.hpp>
#include <memory>
#include <utility>

#include "broker/topology/catalog.h"

namespace coney::management {

boost::json::value body_of(const std::optional<Answer>& answer) {
  if (!answer || answer->status / 100 != 2) return nullptr;
  boost::system::error_code ignored;
  return boost::json::parse(answer->body, ignored);
}

std::optional<NodeNumber> NodeCall::find(std::string_view name) const {
  for (const auto& [number, node] : catalog_.nodes()) {
    if (node->name == name) return number;
  }
  return name == services_.config().node_name ? std::optional(NodeNumber{}) : std::nullopt;
}

NodeNumber NodeCall::self() const {
  return *find(services_.config().node_name);
}

std::vector<NodeNumber> NodeCall::all() const {
  std::vector<NodeNumber> numbers;
  for (const auto& [number, node] : catalog_.nodes()) numbers.push_back(number);
  if (numbers.empty()) numbers.push_back(self());
  return numbers;
}

std::vector<NodeNumber> NodeCall::others() const {
  std::vector<NodeNumber> numbers = all();
  std::erase(numbers, self());
  return numbers;
}

void NodeCall::ask(NodeNumber node, const NodeRequest& request, const ThenNode& then) const {
  node == self() ? services_.answer_here(request, then) : services_.ask_node(node, request, then);
}

void NodeCall::ask(std::string_view name, const NodeRequest& request, const ThenNode& then) const {
  const std::optional<NodeNumber> node = find(name);
  node ? ask(*node, request, then) : then(std::nullopt);
}

void NodeCall::gather(const std::vector<NodeNumber>& nodes, const NodeRequest& request, Then then,
                      std::optional<std::chrono::milliseconds> patience) const {
  struct Round {
    Then then;
    std::size_t awaited = 0;
    AnswersByNode answers{};
    void end() {
      if (then) std::exchange(then, nullptr)(answers);
    }
  };
  const auto round = std::make_shared<Round>(Round{std::move(then), nodes.size()});
  if (nodes.empty()) return round->end();
  for (const NodeNumber node : nodes) round->answers[node];
  if (patience) services_.run_after(*patience, [round] { round->end(); });
  for (const NodeNumber node : nodes) {
    ask(node, request, [round, node](std::optional<Answer> answer) {
      if (answer) complete(*answer);
      round->answers[node] = std::move(answer);
      if (--round->awaited == 0) round->end();
    });
  }
}

}  // namespace coney::management
