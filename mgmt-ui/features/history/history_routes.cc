// GET /api/coney/history/...: the stored history of an object, with the events to mark in a chart.
// The other nodes fill the gaps of this one.
#include "mgmt-ui/features/audit/audit_log.h"
#include "mgmt-ui/features/audit/stored_answers.h"
#include "mgmt-ui/features/history/history_json.h"
#include "mgmt-ui/features/history/route_list.h"
#include "mgmt-ui/features/history/stored_history.h"
#include "mgmt-ui/http/routing/forwarding.h"

namespace coney::management {

namespace json = boost::json;

namespace {

struct HistoryRequest {
  SeriesKind kind{};
  std::string vhost{}, name{};
  history::Period period{};
  std::int64_t points = 0;
};

HistoryRequest read_history_request(const Call& call, SeriesKind kind, Faults& faults) {
  HistoryRequest wanted{kind};
  for (const auto& [name, segment] : call.names)
    (name == "vhost" ? wanted.vhost : wanted.name) = call.name(name);
  const std::int64_t to = read_time(call.request, "to", call.services.wall_milliseconds(), faults);
  const auto age = static_cast<std::int64_t>(
      read_number(call.request, "age", history::kHour, 1, INT32_MAX, faults));
  const std::int64_t from =
      read_time(call.request, "from", std::max<std::int64_t>(0, to - 1000 * age), faults);
  if (from >= to) faults.report("/from", "the period has to begin before it ends");
  wanted.period = {from / 1000, (to + 999) / 1000};
  wanted.points =
      static_cast<std::int64_t>(read_number(call.request, "points", 1500, 1, 5000, faults));
  return wanted;
}

// Every user may know when nodes stopped and alarms were raised.
std::vector<AuditQuery> queries_for_marks(const Call& call, const HistoryRequest& wanted) {
  std::vector<AuditQuery> queries;
  const auto add = [&](std::string_view kind, const std::string& vhosts, const std::string& name) {
    queries.push_back({.from = wanted.period.begin * 1000,
                       .before = {wanted.period.end * 1000},
                       .limit = 200,
                       .kinds = fmt::format("[\"{}\"]", kind),
                       .vhosts = vhosts,
                       .name = name});
  };
  for (const char* kind : {"node", "alarm"})
    add(kind, "", wanted.kind == SeriesKind::kNode ? wanted.name : "");
  const bool is_in_vhost = !wanted.vhost.empty();
  const std::string vhosts =
      is_in_vhost ? "[" + json::serialize(json::string(wanted.vhost)) + "]" : "";
  if (is_in_vhost ? call.sees(wanted.vhost) : call.caller.is_administrator()) {
    for (const char* kind : {"policy", "operator_policy"}) add(kind, vhosts, "");
  }
  if (wanted.kind == SeriesKind::kQueue) add("queue", vhosts, wanted.name);
  return queries;
}

json::array marks_of(AuditEntries entries) {
  std::ranges::sort(entries, {},
                    [](const AuditEntry& entry) { return std::pair(entry.time, entry.sequence); });
  json::array marks;
  for (const AuditEntry& entry : entries) {
    const bool is_request =
        (entry.kind == "node" || entry.kind == "alarm") && entry.category != AuditCategory::kNodes;
    if (is_request) continue;
    marks.push_back(json::object{{"time", entry.time},
                                 {"kind", entry.kind},
                                 {"action", entry.action},
                                 {"name", entry.name},
                                 {"node", entry.node}});
  }
  return marks;
}

void answer_with_history(const Call& call, const HistoryRequest& wanted, history::Points points,
                         const Respond& respond) {
  for (const auto& [node, answer] : call.others)
    std::ranges::copy(history_from_json(wanted.kind, answer), std::back_inserter(points));
  json::object body = history_to_json(wanted.kind, merge_histories(wanted.kind, std::move(points)));
  body["from"] = wanted.period.begin * 1000;
  body["to"] = wanted.period.end * 1000;
  body["marks"] = json::array();
  AuditLog* const log = call.services.audit_log();
  if (!log || call.is_passed_on) return respond(json_answer(body));
  log->find(queries_for_marks(call, wanted),
            [body = std::move(body), respond](const auto& found) mutable {
              if (found) body["marks"] = marks_of(*found);
              respond(json_answer(body));
            });
}

template <SeriesKind kKind>
Reply show_history(Call& call) {
  Faults faults;
  const HistoryRequest wanted = read_history_request(call, kKind, faults);
  if (faults.any()) return bad_request(faults);
  // The router guards only vhosts that exist.
  const bool is_in_vhost = kKind == SeriesKind::kQueue || kKind == SeriesKind::kVhost;
  if (is_in_vhost && !call.vhost() && !call.caller.is_administrator())
    return not_found("Not Found");
  if (!call.services.stored_history()) return switched_off("management.history.max_size");
  return Later([&call, wanted](const Respond& respond) {
    const auto take = [&call, wanted, respond](const auto& own) {
      if (!own && call.others.empty()) return respond(store_unavailable());
      answer_with_history(call, wanted, own ? *own : history::Points(), respond);
    };
    call.services.stored_history()->read(series_id(kKind, wanted.vhost, wanted.name), wanted.period,
                                         wanted.points, take);
  });
}

}  // namespace

void add_history(RouteTable& table) {
  table.add("/api/coney/history/cluster",
            {at_all_nodes(get(Need::kMonitoring, show_history<SeriesKind::kCluster>))});
  table.add("/api/coney/history/nodes/{node}",
            {at_all_nodes(get(Need::kMonitoring, show_history<SeriesKind::kNode>))});
  table.add("/api/coney/history/vhosts/{vhost}",
            {at_all_nodes(monitored(get(Need::kManagement, show_history<SeriesKind::kVhost>)))});
  table.add("/api/coney/history/queues/{vhost}/{name}",
            {at_all_nodes(get(Need::kManagement, show_history<SeriesKind::kQueue>))});
}

}  // namespace coney::management
