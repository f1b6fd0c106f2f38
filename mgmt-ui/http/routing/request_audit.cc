#include "mgmt-ui/http/routing/request_audit.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json.hpp>

namespace coney::management {
namespace {

constexpr AuditedRequest kAuditedRequests[] = {
    {Method::kPost, "/api/coney/queues/{vhost}/{name}/pause", "queue", "paused"},
    {Method::kPost, "/api/coney/queues/{vhost}/{name}/resume", "queue", "resumed"},
    {Method::kPost, "/api/coney/queues/{vhost}/{name}/replays/cancel", "queue", "replay_cancelled"},
    {Method::kPost, "/api/coney/queues/{vhost}/{name}/leader", "queue", "leader_moved", {"node"}},
    {Method::kPost,
     "/api/queues/{vhost}/{name}/get",
     "queue",
     "messages_fetched",
     {"count", "ackmode", "encoding", "truncate"}},
    {Method::kDelete, "/api/consumers/{vhost}/{name}/{tag}", "queue", "consumer_cancelled"},
    {Method::kDelete, "/api/connections/{name}", "connection", "closed"},
    {Method::kDelete, "/api/stream/connections/{vhost}/{name}", "connection", "closed"},
    {Method::kPost, "/api/coney/streams/{vhost}/{name}/restart", "queue", "restarted"},
    {Method::kPost, "/api/coney/streams/{vhost}/{name}/groups/{reference}/activate", "queue",
     "group_activated"},
    {Method::kDelete, "/api/connections/username/{user}", "user", "connections_closed"},
    {Method::kDelete, "/api/shovels/vhost/{vhost}/{name}/restart", "parameter", "restarted"},
    {Method::kDelete, "/api/federation-links/vhost/{vhost}/{id}/{node}/restart", "parameter",
     "restarted"},
    {Method::kPost, "/api/coney/alert-targets/{name}/test", "parameter", "alert_target_tested"},
    {Method::kPut, "/api/coney/alarms/{resource}", "alarm", "held"},
    {Method::kDelete, "/api/coney/alarms/{resource}", "alarm", "released"},
    {Method::kPost, "/api/coney/log-level", "node", "log_level_set", {"level"}},
    {Method::kPost, "/api/coney/stop", "node", "stop_requested"},
    {Method::kPost, "/api/coney/stop-app", "node", "stop_requested"},
    {Method::kPost, "/api/coney/drain", "node", "drained"},
    {Method::kPost, "/api/coney/revive", "node", "revived"},
    {Method::kPost, "/api/rebalance/queues", "node", "leaders_rebalanced"},
    {Method::kDelete, "/api/reset", "node", "statistics_reset"},
    {Method::kDelete, "/api/reset/{node}", "node", "statistics_reset"},
    {Method::kDelete, "/api/coney/login/cache", "node", "login_cache_cleared"},
};

// The first of these names that the path has. Other names may stand for a password.
std::string first_name(const Call& call, std::initializer_list<std::string_view> wanted) {
  for (const auto& [name, segment] : call.names) {
    if (std::ranges::count(wanted, name) != 0) return call.request.path[segment];
  }
  return {};
}

std::string object_name(const Call& call) {
  return first_name(call, {"name", "user", "resource", "id", "node", "exchange", "destination"});
}

std::string pattern_text(const Route& route) {
  return fmt::format("/{}", fmt::join(route.pattern, "/"));
}

// Any other field may hold a secret that was meant for another request.
boost::json::value audited_fields(const AuditedRequest& audited, const std::string& body) {
  boost::system::error_code ignored;
  const boost::json::value given = boost::json::parse(body, ignored);
  if (!given.is_object()) return nullptr;
  boost::json::object known;
  for (const auto& field : given.get_object()) {
    const std::string_view key = field.key();
    if (!key.empty() && std::ranges::count(audited.fields, key) != 0) known[key] = field.value();
  }
  return known;
}

}  // namespace

std::span<const AuditedRequest> audited_requests() {
  return kAuditedRequests;
}

void audit_refusal(const Route& route, const Call& call) {
  constexpr std::array kMethodNames{"GET", "HEAD", "PUT", "POST", "DELETE"};
  call.services.audit(
      {.actor = call.actor(),
       .category = AuditCategory::kRefusals,
       .kind = "access",
       .action = "refused",
       .vhost = first_name(call, {"vhost"}),
       .name = call.caller.name,
       .related = object_name(call),
       .reason = fmt::format("{} {} is not permitted",
                             kMethodNames.at(static_cast<std::size_t>(call.request.method)),
                             pattern_text(route))});
}

// RabbitMQ answers a forbidden publish with 400 and the text of AMQP.
void audit_request(const Route& route, const Call& call, const Answer& answer) {
  const bool is_refusal =
      answer.status == 401 || (answer.status == 400 && answer.body.contains("ACCESS_REFUSED"));
  if (is_refusal && !call.caller.name.empty()) return audit_refusal(route, call);
  if (answer.status / 100 != 2 || call.request.method == Method::kGet) return;
  const std::string pattern = pattern_text(route);
  const auto* const audited =
      std::ranges::find_if(kAuditedRequests, [&](const AuditedRequest& one) {
        return one.method == call.request.method && one.pattern == pattern;
      });
  if (audited == std::end(kAuditedRequests)) return;
  AuditEvent event{.actor = call.actor(),
                   .kind = audited->kind,
                   .action = audited->action,
                   .vhost = first_name(call, {"vhost"}),
                   .name = object_name(call),
                   .related = first_name(call, {"reference"}),
                   .reason = std::string(call.request.header("x-reason"))};
  if (event.name.empty()) event.name = call.request.header(kNodeHeader);
  if (event.name.empty()) event.name = call.config().node_name;
  // Scripts poll queues in this way.
  if (event.action == "messages_fetched") event.category = AuditCategory::kTemporary;
  if (!audited->fields.front().empty()) {
    event.add_details = [audited,
                         body = call.request.body.substr(0, 1024)](boost::json::object& details) {
      details["request"] = audited_fields(*audited, body);
    };
  }
  call.services.audit(event);
}

}  // namespace coney::management
