#include "mgmt-ui/cli/command/wait_report.h"

#include <fmt/format.h>

#include "mgmt-ui/cli/command/columns.h"
#include "mgmt-ui/cli/command/node_report.h"

namespace coney::cli {

namespace json = boost::json;

std::optional<json::object> get_wait(Context& context) {
  auto node = context.node.get("/api/coney/node");
  if (!node || !node->is_object()) return std::nullopt;
  if (!field_at(node->get_object(), "waiting.nodes").is_array()) return std::nullopt;
  return std::move(node->get_object());
}

std::string wait_text(const json::object& node) {
  std::string text = fmt::format("Node {} is alive, but serves no clients yet: it is {}",
                                 text_at(node, "name"), text_at(node, "waiting.goal"));
  for (const json::value& other : node.at("waiting").at("nodes").as_array()) {
    text += fmt::format("\n * {}: {}", text_at(other.as_object(), "name"),
                        text_at(other.as_object(), "state"));
  }
  return text;
}

Document waiting_status(const json::object& node) {
  json::object status{{"listeners", json::array()}, {"alarms", json::array()}};
  for (const char* field :
       {"pid", "product_name", "product_version", "rabbitmq_version", "waiting"}) {
    status[field] = field_at(node, field);
  }
  return {std::move(status), fmt::format("{}\n\nOS PID: {}\nProduct version: {}", wait_text(node),
                                         number_at(node, "pid"), text_at(node, "product_version"))};
}

// No node counts as running, because scripts take that to mean that it serves clients.
Document waiting_cluster_status(const json::object& node) {
  return {json::object{{"running_nodes", json::array()},
                       {"alarms", json::array()},
                       {"partitions", json::object()},
                       {"waiting", field_at(node, "waiting")}},
          wait_text(node)};
}

}  // namespace coney::cli
