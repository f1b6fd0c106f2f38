#include "mgmt-ui/cli/command/node_replicas.h"

#include <fmt/format.h>

#include <ostream>
#include <thread>

#include "mgmt-ui/base/http/request.h"
#include "mgmt-ui/cli/command/node_report.h"

namespace coney::cli {

QueueName queue_name_of(const boost::json::object& row) {
  return {text_at(row, "vhost"), text_at(row, "name")};
}

std::string troubles_text(std::string_view heading, const QueueTroubles& troubles) {
  std::string text(heading);
  for (const auto& [queue, trouble] : troubles)
    text += fmt::format("\n  queue '{}' in vhost '{}': {}", queue.second, queue.first, trouble);
  return text;
}

void warn_of(Context& context, std::string_view heading, const QueueTroubles& troubles) {
  if (!troubles.empty()) context.progress << troubles_text(heading, troubles) << '\n' << std::flush;
}

std::string critical_queues_text(const boost::json::object& departure) {
  const std::uint64_t count = number_at(departure, "without_majority.count");
  if (count == 0) return {};
  QueueTroubles critical;
  for (const boost::json::value& row : departure.at("without_majority").at("first").as_array())
    critical[queue_name_of(row.as_object())] = "has no majority if the node stops";
  std::string text = troubles_text("These queues need the node:", critical) + '\n';
  if (count > critical.size()) text += fmt::format("  and {} more\n", count - critical.size());
  return text;
}

Result<NodeReplicas> watch_replicas(Context& context, const std::string& node,
                                    const std::optional<QueueName>& only,
                                    const std::function<bool(const NodeReplicas&)>& is_over) {
  using namespace std::chrono_literals;
  std::string path = api_path({"coney", "nodes", node, "replicas"});
  if (only) {
    path += fmt::format("?vhost={}&name={}", management::percent_encode(only->first),
                        management::percent_encode(only->second));
  }
  for (auto pause = 50ms;; pause = std::min(2 * pause, 500ms)) {
    const auto rows = context.node.find(path);
    if (!rows) return rows.error();
    NodeReplicas replicas;
    if (!rows->is_array()) return replicas;
    for (const boost::json::value& row : rows->get_array()) {
      const bool has_leader = row.at("has_leader").as_bool();
      const auto* confirmed = row.as_object().if_contains("has_confirmed_leader");  // Not in 0.4.0.
      replicas[queue_name_of(row.as_object())] = {
          text_at(row.as_object(), "state"), row.at("wanted").as_bool(), has_leader,
          row.at("can_write").as_bool(), confirmed ? confirmed->as_bool() : has_leader};
    }
    if (is_over(replicas)) return replicas;
    std::this_thread::sleep_for(pause);
  }
}

}  // namespace coney::cli
