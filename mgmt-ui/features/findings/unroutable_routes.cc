#include "mgmt-ui/features/findings/unroutable_routes.h"

#include <boost/json.hpp>

#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/features/findings/route_list.h"
#include "mgmt-ui/features/findings/unroutable_watch.h"
#include "mgmt-ui/http/listing/listing.h"
#include "mgmt-ui/rabbitmq/resources/client_rows.h"
#include "mgmt-ui/views/stats/client_name.h"
#include "mgmt-ui/views/stats/statistics.h"

// GET /api/coney/unroutable: messages of the last hour that fitted no queue, by exchange, routing
// key and sender, the latest first. With ?stage=suspected or reported, only those of the
// UnroutableWatch.

namespace coney::management {

namespace json = boost::json;

namespace {

UnroutableView unroutable_view(const Call& call, const UnroutableTable::Row& row) {
  const ConnectionFacts& sender = *row.sender;
  UnroutableView made{.vhost = sender.vhost,
                      .exchange = json_text(row.messages.exchange),
                      .routing_key = json_text(row.messages.routing_key),
                      .user = sender.user,
                      .connection = sender.name,
                      .returned = row.messages.returned,
                      .dropped = row.messages.dropped,
                      .first_at = call.services.statistics().date_of(row.first_at),
                      .last_at = call.services.statistics().date_of(row.last_at),
                      .client = client_name_view(sender)};
  const Vhost* vhost = call.directory.find_vhost(sender.vhost);
  const Exchange* exchange = vhost ? vhost->find_exchange(row.messages.exchange) : nullptr;
  if (exchange && exchange->record->type == "fanout") made.broadcast = true;
  return made;
}

// Returns null for an unknown stage.
const UnroutableTable* unroutable_of_stage(const Call& call,
                                           std::optional<std::string_view> stage) {
  const auto* watch = call.services.component<findings::UnroutableWatch>();
  if (!stage || !watch) return &call.services.statistics().tables().unroutable();
  if (*stage == "suspected") return &watch->suspected();
  return *stage == "reported" ? &watch->reported() : nullptr;
}

std::vector<UnroutableView> visible_unroutable(const Call& call, const UnroutableTable& table) {
  std::vector<const UnroutableTable::Row*> seen;
  for (const auto& [key, row] : table.rows()) {
    if (sees(call, *row.sender) && call.sees(row.sender->vhost)) seen.push_back(&row);
  }
  std::ranges::stable_sort(seen, std::greater<>(), &UnroutableTable::Row::last_at);
  std::vector<UnroutableView> views;
  views.reserve(seen.size());
  for (const UnroutableTable::Row* row : seen) views.push_back(unroutable_view(call, *row));
  return views;
}

Reply list_unroutable(Call& call) {
  const UnroutableTable* table = unroutable_of_stage(call, call.request.parameter("stage"));
  if (!table) return bad_request(json::string("stage must be suspected or reported"));
  std::vector<json::object> rows;
  for (const UnroutableView& view : visible_unroutable(call, *table))
    rows.push_back(view_row(view));
  return list(call.request, ReadyRows(std::move(rows), "exchange"));
}

}  // namespace

std::vector<UnroutableView> reported_unroutable(const Call& call) {
  return visible_unroutable(call, *unroutable_of_stage(call, "reported"));
}

void add_unroutable(RouteTable& table) {
  table.add("/api/coney/unroutable", {get(Need::kManagement, list_unroutable)});
}

}  // namespace coney::management
