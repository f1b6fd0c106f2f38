#include "broker/config/live_settings.h"

#include <boost/json.hpp>

#include "broker/base/log/log.h"
#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/features/operations/limit_json.h"
#include "mgmt-ui/features/operations/route_list.h"
#include "mgmt-ui/http/routing/change_log.h"

// Settings of a running node, and alarms that are raised by hand. What is changed holds until the
// node is started again.

namespace coney::management {

namespace json = boost::json;

namespace {

constexpr std::string_view kUnlimited = "infinity";

Reply show_settings(Call& call) {
  const LiveValues values = call.services.live_settings();
  json::value timeout = json::string(kUnlimited);
  if (values.consumer_timeout) timeout = values.consumer_timeout->count();
  return json_answer(
      json::object{{"channel_max", values.channel_max},
                   {"loopback_users", json::value_from(values.loopback_users)},
                   {"consumer_timeout", std::move(timeout)},
                   {"vm_memory_high_watermark", limit_to_json(values.memory_high_watermark)},
                   {"disk_free_limit", limit_to_json(values.disk_free_limit)}});
}

void read_channel_max(JsonBody& body, LiveValues& values) {
  const auto wanted = body.optional_integer("channel_max");
  if (!wanted) return;
  if (*wanted < 0 || *wanted > UINT16_MAX) {
    return body.faults().report("/channel_max",
                                json::string("expected 0 to 65535, where 0 means no limit"));
  }
  values.channel_max = static_cast<std::uint16_t>(*wanted);
}

void read_consumer_timeout(JsonBody& body, LiveValues& values) {
  const json::value* given = body.find("consumer_timeout");
  if (!given) return;
  if (*given == json::value(kUnlimited)) return values.consumer_timeout.reset();
  const auto wanted = body.optional_integer("consumer_timeout");
  if (!wanted) return;  // a fault already
  if (*wanted < 0) {
    return body.faults().report("/consumer_timeout",
                                json::string("expected milliseconds, or infinity"));
  }
  values.consumer_timeout = std::chrono::milliseconds(*wanted);
}

// {"relative": 0.4}, a share of the memory that the node may use, or {"absolute": bytes}.
void read_limit(JsonBody& body, std::string_view key, double most, ResourceLimit& limit) {
  const json::value* given = body.find(key);
  if (!given) return;
  const json::object* form = given->if_object();
  if (form && form->size() == 1) {
    boost::system::error_code error;
    if (const json::value* absolute = form->if_contains("absolute")) {
      const auto bytes = absolute->to_number<std::uint64_t>(error);
      if (!error) return void(limit = {bytes, std::nullopt});
    } else if (const json::value* relative = form->if_contains("relative")) {
      const auto share = relative->to_number<double>(error);
      if (!error && share >= 0 && share <= most) return void(limit = {std::nullopt, share});
    }
  }
  body.faults().report(json_pointer(key),
                       json::string("expected {\"relative\": share of the memory} or "
                                    "{\"absolute\": bytes}"));
}

Reply change_settings(Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  constexpr double kMostMemories = 1'000'000;  // a disk may be larger than the memory
  LiveValues values = call.services.live_settings();
  read_channel_max(*body, values);
  if (auto users = body->optional_words("loopback_users")) values.loopback_users = *users;
  read_consumer_timeout(*body, values);
  read_limit(*body, "vm_memory_high_watermark", 1, values.memory_high_watermark);
  read_limit(*body, "disk_free_limit", kMostMemories, values.disk_free_limit);
  if (body->faults().any()) return bad_request(body->faults());
  const auto shown = [&call] { return json::parse(std::get<Answer>(show_settings(call)).body); };
  const json::value before = shown();
  json::object known;
  for (const auto& field : body->object()) {
    if (before.get_object().contains(field.key())) known[field.key()] = field.value();
  }
  log::notice(log::Category::kDefault, "{} changes settings until the node restarts: {}",
              who(call.caller, call.request.peer), json::serialize(known));
  call.services.change_settings(values);
  call.services.audit({.actor = call.actor(),
                       .kind = "node",
                       .action = "changed",
                       .name = call.config().node_name,
                       .add_details = [before, after = shown()](json::object& details) {
                         details["before"] = before;
                         details["after"] = after;
                       }});
  return no_content();
}

Reply hold_alarm(Call& call, bool on) {
  const std::string& name = call.name("resource");
  if (name != "memory" && name != "disk") return not_found("Not Found");
  log::notice(log::Category::kDefault, "{} {} the {} alarm manually",
              who(call.caller, call.request.peer), on ? "raises" : "clears", name);
  call.services.hold_alarm(name == "memory" ? AlarmedResource::kMemory : AlarmedResource::kDisk,
                           on);
  return no_content();
}
Reply raise_alarm(Call& call) {
  return hold_alarm(call, true);
}
Reply take_back_alarm(Call& call) {
  return hold_alarm(call, false);
}

}  // namespace

void add_live_settings(RouteTable& table) {
  table.add("/api/coney/settings",
            {get(Need::kMonitoring, show_settings), put(Need::kAdministrator, change_settings)});
  table.add("/api/coney/alarms/{resource}",
            {put(Need::kAdministrator, raise_alarm), del(Need::kAdministrator, take_back_alarm)});
}

}  // namespace coney::management
