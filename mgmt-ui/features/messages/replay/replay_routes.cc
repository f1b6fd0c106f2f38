// A replay runs on the node that was asked to start it. Any node lists and cancels it.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json.hpp>

#include "mgmt-ui/base/body/row.h"
#include "mgmt-ui/features/messages/browse/move_messages.h"
#include "mgmt-ui/features/messages/replay/replay_start.h"
#include "mgmt-ui/features/messages/replay/replays.h"
#include "mgmt-ui/features/messages/replay/route_list.h"
#include "mgmt-ui/features/messages/replay/selection.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/rabbitmq/resources/declaring.h"
#include "mgmt-ui/rabbitmq/resources/queue_use.h"

namespace coney::management {

namespace json = boost::json;

namespace {

std::vector<Replay*> replays_of_path(const Call& call) {
  std::vector<Replay*> found;
  if (!call.services.component<Replays>()) return found;
  for (const auto& replay : call.services.component<Replays>()->all()) {
    if (replay->is_of(call)) found.push_back(replay.get());
  }
  return found;
}

Reply replay_dead_letters(Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  const CatalogQueue* queue = queue_of_path(call);
  if (auto refusal = check_move_source(call, queue)) return std::move(*refusal);
  Replay::Order order = read_replay_order(*body, {"groups"});
  order.task = std::make_unique<DeadLetterSelection>(DeadLetterSelection::read(*body));
  if (body->faults().any()) return bad_request(body->faults());
  return start_replay(call, *queue, std::move(order));
}

Reply list_replays(Call& call) {
  if (!call.vhost()) return not_found("Not Found");
  if (!call.may_use_queue(call.name("vhost"), Access::kRead, call.name("name")))
    return access_refused();
  json::array rows;
  for (json::object& row : rows_in(call.others)) rows.push_back(std::move(row));
  for (const Replay* replay : replays_of_path(call)) rows.push_back(replay->status());
  std::ranges::sort(rows, std::greater(), [](const json::value& row) {
    return findings::Row(row)["started_at"].number();
  });
  return json_answer(rows);
}

Reply cancel_replays(Call& call) {
  if (auto refusal = check_move_source(call, queue_of_path(call))) return std::move(*refusal);
  return Later([&call](const Respond& respond) {
    json::array rows;
    for (json::object& row : rows_in(call.others)) rows.push_back(std::move(row));
    for (Replay* replay : replays_of_path(call)) {
      if (replay->has_ended()) continue;
      replay->cancel();
      rows.push_back(replay->status());
    }
    respond(json_answer(rows));
  });
}

}  // namespace

// A misspelt "dry_run" must not move messages.
Replay::Order read_replay_order(JsonBody& body, const std::vector<std::string_view>& task_fields) {
  const std::string known =
      fmt::format("the fields are {}, rate and dry_run", fmt::join(task_fields, ", "));
  for (const auto& field : body.object()) {
    const std::string_view key = field.key();
    if (std::ranges::count(task_fields, key) == 0 && key != "rate" && key != "dry_run")
      body.faults().report(json_pointer(key), json::string(known));
  }
  const std::int64_t rate = body.optional_integer("rate").value_or(0);
  if (body.has("rate") && rate < 1)
    body.faults().report("/rate", "the rate must be at least 1 message a second");
  return {nullptr, static_cast<std::uint64_t>(rate), body.flag("dry_run", false)};
}

Answer start_replay(const Call& call, const CatalogQueue& source, Replay::Order order) {
  const auto replay = std::make_shared<Replay>(call, source, std::move(order));
  if (!std::ranges::all_of(replays_of_path(call), &Replay::has_ended))
    return error_answer(409, "in_use", "another replay from this queue is in progress");
  if (!call.services.component<Replays>() || !call.services.component<Replays>()->add(replay))
    return error_answer(503, "service_unavailable", "This node can start no further replay.");
  replay->start();
  return json_answer(replay->status(), 202);
}

void add_replays(RouteTable& table) {
  table.add("/api/coney/queues/{vhost}/{name}/replays",
            {checked_first(at_all_nodes(get(Need::kManagement, list_replays))),
             post(Need::kManagement, replay_dead_letters)});
  table.add("/api/coney/queues/{vhost}/{name}/replays/cancel",
            {checked_first(at_all_nodes(post(Need::kManagement, cancel_replays)))});
}

}  // namespace coney::management
