// Any node starts, lists, reads and stops a watch. A node answers another node with a list of its
// own parts; see api/watch/report.h.
#include <fmt/format.h>

#include <random>

#include "mgmt-ui/base/body/query_values.h"
#include "mgmt-ui/features/messages/watch/fields.h"
#include "mgmt-ui/features/messages/watch/report.h"
#include "mgmt-ui/features/messages/watch/route_list.h"
#include "mgmt-ui/features/messages/watch/watches.h"
#include "mgmt-ui/http/routing/forwarding.h"

namespace coney::management::watch {
namespace {

namespace json = boost::json;

std::string random_name() {
  std::random_device device;
  return fmt::format("{:08x}{:04x}", device(), device() & 0xFFFF);
}

// Only its owner and administrators know of a watch.
std::vector<WatchPtr> known_watches(const Call& call, std::optional<std::string_view> id = {}) {
  const auto* watches = call.services.component<Watches>();
  std::vector<WatchPtr> known = watches ? watches->all() : std::vector<WatchPtr>();
  std::erase_if(known, [&](const WatchPtr& watch) {
    return watch->vhost != call.name("vhost") || (id && watch->id != *id) ||
           (!watch->owner.are_of(call.caller) && !call.caller.is_administrator());
  });
  return known;
}

Answer list_answer(const Parts& parts) {
  return json_answer(json::array(parts.begin(), parts.end()));
}

// All users of the vhost can read the entry, so it has the filter's fields without their values.
void audit_watch(const Call& call, std::string_view action, const json::object& status) {
  json::object request{{"seconds", status.at("seconds")}, {"filter", json::array()}};
  for (const auto& field : status.at("filter").as_object())
    request["filter"].as_array().emplace_back(field.key());
  call.services.audit(
      {.actor = call.actor(),
       .kind = "vhost",
       .action = action,
       .vhost = call.name("vhost"),
       .name = call.name("vhost"),
       .related = std::string(text_at(status, "id")),
       .add_details = [request](json::object& details) { details["request"] = request; }});
}

// The query of another node names a watch that runs already; see Watches::spread().
WatchPtr make_watch(const Call& call, const Order& order, Faults& faults) {
  const Request offer{.query = call.is_passed_on ? call.request.query : Query()};
  const auto number = [&](std::string_view name, std::int64_t usual) {
    return static_cast<std::int64_t>(
        read_number(offer, name, static_cast<std::uint64_t>(usual), 0, INT64_MAX, faults));
  };
  const std::chrono::milliseconds whole = order.duration();
  const std::chrono::milliseconds remaining(number("remaining_ms", whole.count()));
  return WatchPtr(new Watch{.id = std::string(offer.parameter("id").value_or(random_name())),
                            .vhost = call.name("vhost"),
                            .part = random_name(),
                            .started_at = number("started_at", call.services.wall_milliseconds()),
                            .is_late = offer.flag("late"),
                            .order = order,
                            .owner = OwnerRights(call),
                            .request = same_request(call),  // With the grants of the line above.
                            .recording = Recording(Recording::Clock::now() + remaining)});
}

Reply start_watch(Call& call) {
  if (!call.vhost()) return not_found("Not Found");
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  const Order order(*body);
  const WatchPtr watch = body->faults().any() ? nullptr : make_watch(call, order, body->faults());
  if (body->faults().any()) return bad_request(body->faults());
  if (!known_watches(call, watch->id).empty()) return no_content();
  auto* watches = call.services.component<Watches>();
  if (!watches || !watches->has_room_for(call.caller.name))
    return error_answer(409, "in_use", "Too many watches are running. Stop one of them first.");
  return Later([&call, watches, watch](const Respond& respond) {
    watches->add(watch);
    if (call.is_passed_on) return respond(no_content());
    json::object status = status_of(call, Parts(1, part_of(call, *watch)));
    status.erase("gaps");
    audit_watch(call, "watch_started", status);
    watches->spread(*watch, [status, respond] { respond(json_answer(status, 201)); });
  });
}

Reply list_watches(Call& call) {
  if (!call.vhost()) return not_found("Not Found");
  Parts parts = rows_in(call.others);
  for (const WatchPtr& watch : known_watches(call)) parts.push_back(part_of(call, *watch));
  if (call.is_passed_on) return list_answer(parts);
  std::map<std::pair<std::int64_t, std::string_view>, Parts, std::greater<>> newest_first;
  for (const json::object& part : parts)
    newest_first[{part.at("started_at").as_int64(), text_at(part, "id")}].push_back(part);
  json::array rows;
  for (const auto& each : newest_first) rows.push_back(status_of(call, each.second));
  return json_answer(rows);
}

Answer no_such_watch() {
  return not_found("There is no such watch, or it has ended too long ago.");
}

Reply read_watch(Call& call) {
  Faults faults;
  check_cursor(call.request, faults);
  if (faults.any()) return bad_request(faults);
  const auto parts = std::make_shared<Parts>(rows_in(call.others));
  for (const WatchPtr& watch : known_watches(call, call.name("id")))
    parts->push_back(part_with_events(call, *watch));
  if (parts->empty()) return no_such_watch();
  if (call.is_passed_on) return list_answer(*parts);
  return Later([&call, parts](const Respond& respond) {
    const auto answer = std::make_shared<Answer>();
    const auto make = [&call, parts, answer] {
      *answer = call.vhost() ? json_answer(page_of(call, *parts)) : no_such_watch();
      // The cursor must not pass events that are hidden only because the backend has failed.
      if (call.caller.user && call.caller.user->permits.has_failure())
        *answer = error_answer(503, "service_unavailable", "The login backend does not answer.");
    };
    call.decide(make, [answer, respond] { respond(std::move(*answer)); });
  });
}

Reply stop_watch(Call& call) {
  Parts parts = rows_in(call.others);
  for (const WatchPtr& watch : known_watches(call, call.name("id"))) {
    watch->recording.end(Recording::State::kStopped, Recording::Clock::now());
    parts.push_back(part_of(call, *watch));
  }
  if (parts.empty()) return no_such_watch();
  if (call.is_passed_on) return list_answer(parts);
  const json::object status = status_of(call, parts);
  if (state_of(status) == Recording::State::kStopped) audit_watch(call, "watch_stopped", status);
  return json_answer(status);
}

}  // namespace
}  // namespace coney::management::watch

void coney::management::add_watches(RouteTable& table) {
  table.add("/api/coney/watches/{vhost}",
            {at_all_nodes(get(Need::kManagement, watch::list_watches)),
             post(Need::kManagement, watch::start_watch, watch::Order::kMostBytes)});
  table.add("/api/coney/watches/{vhost}/{id}",
            {at_all_nodes(get(Need::kManagement, watch::read_watch))});
  table.add("/api/coney/watches/{vhost}/{id}/stop",
            {at_all_nodes(post(Need::kManagement, watch::stop_watch))});
}
