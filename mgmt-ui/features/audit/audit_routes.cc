// GET /api/coney/audit: the audit log of the cluster, as JSON or as CSV.
#include <fmt/chrono.h>

#include <charconv>

#include "mgmt-ui/base/http/csv.h"
#include "mgmt-ui/features/audit/audit_json.h"
#include "mgmt-ui/features/audit/audit_log.h"
#include "mgmt-ui/features/audit/route_list.h"
#include "mgmt-ui/features/audit/stored_answers.h"

namespace coney::management {

namespace json = boost::json;

namespace {

// A user sees the entries about those objects that the API lists to that user.
constexpr std::pair<std::string_view, Need> kAuditKinds[] = {
    {"queue", Need::kManagement},      {"exchange", Need::kManagement},
    {"binding", Need::kManagement},    {"vhost", Need::kManagement},
    {"finding", Need::kManagement},    {"retained_message", Need::kManagement},
    {"policy", Need::kPolicymaker},    {"operator_policy", Need::kPolicymaker},
    {"parameter", Need::kPolicymaker}, {"node", Need::kMonitoring},
    {"alarm", Need::kMonitoring},      {"connection", Need::kMonitoring},
    {"audit", Need::kMonitoring},      {"user", Need::kAdministrator},
    {"backup", Need::kMonitoring},     {"permission", Need::kAdministrator},
    {"access", Need::kAdministrator}};

std::string visible_kinds(const Call& call, Faults& faults) {
  const std::string wanted(call.request.parameter("kind").value_or(""));
  json::array kinds;
  std::ptrdiff_t known = 0;
  for (const auto& [kind, need] : kAuditKinds) {
    const bool is_wanted =
        ("," + wanted + ",").find(fmt::format(",{},", kind)) != std::string::npos;
    known += is_wanted ? 1 : 0;
    if ((is_wanted || wanted.empty()) && call.caller.meets(need)) kinds.emplace_back(kind);
  }
  if (!wanted.empty() && known <= std::ranges::count(wanted, ','))
    faults.report("/kind", "names an unknown kind of object");
  return json::serialize(kinds);
}

std::optional<AuditPosition> parse_position(std::string_view text) {
  AuditPosition position;
  for (std::int64_t* part : {&position.time, &position.origin, &position.sequence}) {
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *part);
    if (error != std::errc()) return std::nullopt;
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    if (text.starts_with('.')) text.remove_prefix(1);
  }
  return text.empty() ? std::optional(position) : std::nullopt;
}

AuditQuery read_audit_query(const Call& call, Faults& faults) {
  const Request& request = call.request;
  const auto text = [&request](std::string_view name) {
    return std::string(request.parameter(name).value_or(""));
  };
  AuditQuery query{
      .from = read_time(request, "from", 0, faults),
      .before = {read_time(request, "to", INT64_MAX, faults)},
      .limit = static_cast<std::int64_t>(read_number(request, "limit", 100, 1, 2000, faults)),
      .kinds = visible_kinds(call, faults),
      .vhosts = visible_vhosts(call),
      .name = text("name"),
      .user = text("user"),
      .action = text("action"),
      .text = text("search"),
      .shows_clients = call.caller.is_monitoring(),
      .shows_routine = read_flag(request, "routine", true, faults)};
  if (const auto cursor = request.parameter("cursor")) {
    const auto position = parse_position(*cursor);
    position ? void(query.before = *position)
             : faults.report("/cursor", "must be the value of next in an earlier answer");
  }
  return query;
}

// The byte order mark makes Excel read UTF-8.
std::string audit_csv(const AuditEntries& entries, bool has_heading) {
  std::string csv = has_heading ? "\xEF\xBB\xBFtime,node,user,address,client,route,kind,action,"
                                  "vhost,name,related,reason,details\r\n"
                                : "";
  for (const AuditEntry& entry : entries) {
    const auto time = std::clamp<std::int64_t>(entry.time, 0, std::int64_t{1} << 47);
    csv += fmt::format("{:%FT%T}.{:03}Z", fmt::gmtime(time / 1000), time % 1000);
    const auto add = [&](const std::string& text) {
      csv += "," + (&text == &entry.actor.address ? csv_cell(text) : csv_name(text));
    };
    with_texts(entry, [&add](const auto&... texts) { (add(texts), ...); });
    csv += "\r\n";
  }
  return csv;
}

// `entries` has one more than the limit if another page follows.
Answer audit_page(const Request& request, AuditEntries entries, std::int64_t limit) {
  json::object page{{"next", nullptr}};
  if (std::ssize(entries) > limit) {
    entries.pop_back();
    page["next"] = fmt::format("{}.{}.{}", entries.back().time, entries.back().origin,
                               entries.back().sequence);
  }
  if (request.parameter("format") == "csv") {
    page["csv"] = audit_csv(entries, !request.parameter("cursor"));
  } else {
    std::ranges::transform(entries, std::back_inserter(page["entries"].emplace_array()), audit_row);
  }
  return json_answer(page);
}

Reply search_audit(Call& call) {
  Faults faults;
  AuditQuery query = read_audit_query(call, faults);
  const std::string_view format = call.request.parameter("format").value_or("json");
  if (format != "json" && format != "csv") faults.report("/format", "must be json or csv");
  if (faults.any()) return bad_request(faults);
  AuditLog* const log = call.services.audit_log();
  if (!log) return audit_is_off();
  const std::int64_t limit = query.limit++;
  return Later([&call, log, query, limit](const Respond& respond) {
    log->write([](const auto& /*result*/) {});
    log->find({query}, [&call, limit, respond](const auto& found) {
      respond(found ? audit_page(call.request, *found, limit) : store_unavailable());
    });
  });
}

}  // namespace

void add_audit(RouteTable& table) {
  table.add("/api/coney/audit", {get(Need::kManagement, search_audit)});
}

}  // namespace coney::management
