// The webhooks that get alerts.
#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/features/alerts/reporter.h"
#include "mgmt-ui/features/alerts/route_list.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/views/health/alert_views.h"

namespace coney::management {

namespace json = boost::json;

namespace {

std::optional<alerts::Target> named_alert_target(const Call& call) {
  for (alerts::Target& target : alerts::targets_in(call.catalog())) {
    if (target.name == call.name("name")) return std::move(target);
  }
  return std::nullopt;
}

Answer no_such_alert_target() {
  return not_found("There is no alert target of this name.");
}

json::object alert_target_row(const alerts::Target& target, findings::Row reporter) {
  auto delivery =
      read_fields<AlertDeliveryView>(reporter[AlertDeliveryView::kByTarget][target.name]);
  if (delivery.succeeded_at == 0) delivery.succeeded_at.reset();
  if (!target.fault.empty()) delivery.error = target.fault;
  const char* state = !target.fault.empty()           ? AlertTargetView::kInvalid
                      : !reporter["reports"].is(true) ? "starting"
                      : delivery.failures != 0        ? "failing"
                                                      : "ready";
  json::object row = alerts::target_row(target);
  put_fields(AlertTargetView{target.name, delivery, state, reporter["node"].text()}, row);
  return row;
}

Reply list_alert_targets(Call& call) {
  if (alerts::targets_in(call.catalog()).empty()) return json_answer(json::array());
  return Later([&call](const Respond& respond) {
    alerts::ask_reporter(call.services, false, [&call, respond](findings::Row reporter) {
      json::array rows;
      for (const alerts::Target& target : alerts::targets_in(call.catalog()))
        rows.push_back(alert_target_row(target, reporter));
      respond(json_answer(rows));
    });
  });
}

Reply put_alert_target(Call& call) {
  const auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  json::object settings = body->object();
  const auto before = named_alert_target(call);
  // The secrets are never shown, so a change need not repeat them.
  if (before && !settings.contains("url")) {
    for (const auto& field : alerts::settings_of(*before))
      settings.emplace(field.key(), field.value());
  }
  Faults faults;
  const alerts::Target target = alerts::read_target(call.name("name"), settings, faults);
  if (!target.vhost.empty() && !call.directory.find_vhost(target.vhost))
    faults.report("/vhost", "there is no such vhost");
  if (!before && alerts::targets_in(call.catalog()).size() >= alerts::kMostTargets)
    faults.report("", "there can be at most 16 alert targets");
  if (faults.any()) return bad_request(faults);
  // A node of release 0.3.0 would show the parameter to policymakers.
  if (!call.services.has_stream_calls())
    return error_answer(409, "upgrading", "Alert targets can be set once all nodes are upgraded.");
  return carry_out(call, PutGlobalParameter{{alerts::parameter_of_target(target.name),
                                             json::serialize(settings)}});
}

Reply delete_alert_target(Call& call) {
  if (!named_alert_target(call)) return no_such_alert_target();
  return carry_out(call, DeleteGlobalParameter{alerts::parameter_of_target(call.name("name"))},
                   without_content);
}

// A test is worth most if it takes the way of a real alert.
std::optional<NodeNumber> sender_of_alerts(const Call& call) {
  const auto* reporter = call.services.component<alerts::Reporter>();
  return reporter && !call.is_passed_on ? reporter->other_reporter() : std::nullopt;
}

Reply test_alert_target(Call& call) {
  const auto target = named_alert_target(call);
  auto* reporter = call.services.component<alerts::Reporter>();
  if (!target || !reporter) return no_such_alert_target();
  return Later([&call, reporter, target](const Respond& respond) {
    reporter->test(*target, call.caller.name, [&call, respond](const alerts::Posted& posted) {
      if (posted.error.empty()) return respond(no_content());
      // A proxy might repeat the request after a 502, or replace the answer.
      respond(error_answer(
          409, "target_failed",
          json::string(call.config().node_name + " could not send the alert: " + posted.error)));
    });
  });
}

}  // namespace

void add_alerts(RouteTable& table) {
  table.add("/api/coney/alert-targets", {get(Need::kAdministrator, list_alert_targets)});
  table.add("/api/coney/alert-targets/{name}", {put(Need::kAdministrator, put_alert_target),
                                                del(Need::kAdministrator, delete_alert_target)});
  table.add("/api/coney/alert-targets/{name}/test",
            {at_node(sender_of_alerts, post(Need::kAdministrator, test_alert_target))});
}

}  // namespace coney::management
