#include <boost/json.hpp>

#include "broker/definitions/argument_json.h"
#include "mgmt-ui/api/listing/listing.h"
#include "mgmt-ui/api/resources/client_rows.h"
#include "mgmt-ui/api/resources/resources.h"
#include "mgmt-ui/api/stats/client_name.h"
#include "mgmt-ui/api/stats/statistics.h"

// GET /api/coney/unroutable: messages of the last hour that fitted no queue, by exchange, routing
// key and sender, the latest first.

namespace coney::management {

namespace json = boost::json;

namespace {

json::object row_of(const UnroutableTable::Row& row) {
  const ConnectionFacts& sender = *row.sender;
  json::object made{{"vhost", sender.vhost},
                    {"exchange", json_text(row.messages.exchange)},
                    {"routing_key", json_text(row.messages.routing_key)},
                    {"user", sender.user},
                    {"connection", sender.name},
                    {"returned", row.messages.returned},
                    {"dropped", row.messages.dropped},
                    {"first_at", row.first_at},
                    {"last_at", row.last_at}};
  put_client_name(sender, made);
  return made;
}

Reply list_unroutable(Call& call) {
  std::vector<const UnroutableTable::Row*> seen;
  for (const auto& [key, row] : call.services.statistics().tables().unroutable().rows()) {
    if (sees(call, *row.sender) && call.sees(row.sender->vhost)) seen.push_back(&row);
  }
  std::ranges::stable_sort(seen, std::greater<>(), &UnroutableTable::Row::last_at);
  std::vector<json::object> rows;
  rows.reserve(seen.size());
  for (const UnroutableTable::Row* row : seen) rows.push_back(row_of(*row));
  return list(call.request, ReadyRows(std::move(rows), "exchange"));
}

}  // namespace

void add_unroutable(RouteTable& table) {
  table.add("/api/coney/unroutable", {get(Need::kManagement, list_unroutable)});
}

}  // namespace coney::management
