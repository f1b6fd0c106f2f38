#include "mgmt-ui/base/body/query_values.h"
#include "mgmt-ui/features/operations/route_list.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/views/cluster/remote_log.h"

// GET /api/coney/log: the log as it is written, as server-sent events; with follow=false what has
// been written so far. GET /api/coney/nodes/{node}/log does the same for any node of the cluster.

namespace coney::management {
namespace {

constexpr std::uint64_t kUsualBacklog = 100;

struct WantedLog {
  LogFilter filter;
  std::uint64_t backlog = 0;
  bool follows = true;
};

WantedLog wanted_log(const Request& request, Faults& faults) {
  LogFilter filter;
  const std::string_view name = request.parameter("level").value_or("info");
  const auto level = std::ranges::find(log::kLevelNames, name);
  if (level == log::kLevelNames.end()) {
    faults.report("/level", "unknown log level");
  } else {
    filter.level = static_cast<log::Level>(level - log::kLevelNames.begin());
  }
  filter.text = request.parameter("text").value_or("");
  return {std::move(filter),
          read_number(request, "backlog", kUsualBacklog, 0, log::LogTail::kMostLines, faults),
          read_flag(request, "follow", true, faults)};
}

Answer log_stream_of(const std::string& node, std::shared_ptr<EventSubscription> events) {
  Answer answer;
  answer.content_type = "text/event-stream";
  answer.headers.emplace_back(kNodeHeader, node);
  answer.events = std::move(events);
  return answer;
}

Reply follow_log(Call& call) {
  Faults faults;
  const auto [filter, backlog, follows] = wanted_log(call.request, faults);
  if (faults.any()) return bad_request(faults);
  if (auto cursor = call.is_passed_on ? log_cursor_in(call.request) : std::nullopt) {
    const std::string events = read_log_after(log::tail(), filter, backlog, *cursor);
    return remote_log_answer(events, *cursor);
  }
  Answer answer = log_stream_of(call.config().node_name, call.services.follow_log(filter, backlog));
  if (!answer.events) return no_such_object();
  if (!follows) {
    answer.body = answer.events->take();
    answer.events.reset();
  }
  return answer;
}

// Only an answer that ends can be forwarded.
std::optional<NodeNumber> node_of_finite_log(const Call& call) {
  Faults faults;
  if (wanted_log(call.request, faults).follows) return std::nullopt;
  return other_node(call, call.name("node"));
}

Reply follow_log_of_node(Call& call) {
  if (call.name("node") == call.config().node_name) return follow_log(call);
  const auto node = other_node(call, call.name("node"));
  if (!node) return no_such_object();
  Faults faults;
  const WantedLog wanted = wanted_log(call.request, faults);
  if (faults.any()) return bad_request(faults);
  const NodeRequest request = get_request(call, {"api", "coney", "log"},
                                          {{"level", std::string(log::name(wanted.filter.level))},
                                           {"text", wanted.filter.text},
                                           {"backlog", std::to_string(wanted.backlog)}});
  return log_stream_of(call.name("node"), follow_remote_log(call.services, *node, request));
}

}  // namespace

void add_log_stream(RouteTable& table) {
  Operation operation = get(Need::kAdministrator, follow_log);
  operation.any_type = true;
  table.add_without_head("/api/coney/log", {operation});
  operation.handler = follow_log_of_node;
  table.add_without_head("/api/coney/nodes/{node}/log", {at_node(node_of_finite_log, operation)});
}

}  // namespace coney::management
