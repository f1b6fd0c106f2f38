// What needs attention, and the findings that operators have muted. A mute is one of the
// SharedRecords, so it reaches all nodes and needs no majority.
#include "mgmt-ui/base/body/field_list.h"
#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/features/alerts/current_findings.h"
#include "mgmt-ui/features/alerts/route_list.h"
#include "mgmt-ui/features/audit/audit_json.h"
#include "mgmt-ui/features/audit/shared_records.h"
#include "mgmt-ui/features/audit/stored_answers.h"
#include "mgmt-ui/features/findings/finding.h"
#include "mgmt-ui/views/health/alert_views.h"

namespace coney::management {

namespace json = boost::json;

namespace {

constexpr std::int64_t kMostMuteEntries = 2000;
constexpr std::int64_t kLongestMute = std::chrono::seconds(std::chrono::days(30)).count();

Reply list_findings(Call& call) {
  return Later([&call](const Respond& respond) { alerts::current_findings(call, respond); });
}

// The newest entry about a finding decides.
Answer mutes_in(const Call& call, const AuditEntries& entries) {
  json::array rows;
  std::set<std::array<std::string_view, 3>> seen;
  for (const AuditEntry& entry : entries) {
    if (!seen.insert({entry.related, entry.vhost, entry.name}).second) continue;
    const json::value row = audit_row(entry);
    const auto until = entry.time + 1000 * static_cast<std::int64_t>(
                                               findings::Row(row)["details"]["seconds"].number());
    const bool is_visible =
        entry.vhost.empty() ? call.caller.is_monitoring() : call.sees(entry.vhost);
    if (entry.action != "muted" || until <= call.services.wall_milliseconds() || !is_visible)
      continue;
    rows.push_back(view_row(
        MuteView{entry.related, entry.vhost, entry.name, until, entry.actor.user, entry.reason}));
  }
  return json_answer(rows);
}

Reply list_mutes(Call& call) {
  if (!call.services.shared_records()) return store_unavailable();
  const AuditQuery query{.from = call.services.wall_milliseconds() - 1000 * kLongestMute,
                         .limit = kMostMuteEntries,
                         .kinds = R"(["finding"])",
                         .limits_each_share = true};
  return Later([&call, query](const Respond& respond) {
    call.services.shared_records()->find({query}, [&call, respond](const auto& found) {
      respond(found ? mutes_in(call, *found) : store_unavailable());
    });
  });
}

void read_muted_finding(JsonBody& body, AuditEvent& event) {
  event.related = body.text("kind");
  const auto* kind = std::ranges::find(findings::kKinds, event.related, &findings::Kind::name);
  if (kind == std::end(findings::kKinds))
    return body.faults().report("/kind", "there is no such kind of finding");
  if (kind->scope == findings::Scope::kVhost) event.vhost = body.text("vhost");
  event.name = body.optional_text("name").value_or("");
  if (event.name.empty() != (kind->scope == findings::Scope::kCluster)) {
    body.faults().report("/name", event.name.empty() ? "this kind of finding needs a name"
                                                     : "this kind of finding has no name");
  }
}

Reply mute_finding(Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  const std::int64_t seconds = body->integer("seconds");
  AuditEvent event{
      .actor = call.actor(),
      .kind = "finding",
      .action = seconds == 0 ? "unmuted" : "muted",

      .reason = body->optional_text("reason").value_or(""),
      .add_details = [seconds](json::object& details) { details["seconds"] = seconds; }};
  if (seconds < 0 || seconds > kLongestMute)
    body->faults().report(
        "/seconds",
        json::string(fmt::format("a finding can be muted for up to {} seconds", kLongestMute)));
  read_muted_finding(*body, event);
  if (body->faults().any()) return bad_request(body->faults());
  if (event.vhost.empty() && !call.caller.is_administrator())
    return not_authorised(refusal_text(Need::kAdministrator));
  if (!event.vhost.empty() && !(call.directory.find_vhost(event.vhost) && call.sees(event.vhost)))
    return not_found("vhost_not_found");
  if (!call.services.shared_records()) return store_unavailable();
  return Later([&call, event](const Respond& respond) {
    call.services.shared_records()->add({event}, [respond](const auto& written) {
      respond(written ? no_content() : store_unavailable());
    });
  });
}

}  // namespace

void add_findings(RouteTable& table) {
  table.add("/api/coney/findings", {get(Need::kManagement, list_findings)});
  table.add("/api/coney/mutes",
            {get(Need::kManagement, list_mutes), post(Need::kPolicymaker, mute_finding)});
}

}  // namespace coney::management
