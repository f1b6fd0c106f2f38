#include "tests/sim/cluster/checks/listing.h"

#include <fmt/ranges.h>

#include <algorithm>

namespace coney::sim::cluster {
namespace {

namespace json = boost::json;

void add_names(const json::object& row, const char* field, std::set<std::string>& names) {
  const json::value* list = row.if_contains(field);
  if (!list) return;
  for (const json::value& name : list->as_array()) names.emplace(name.as_string());
}

std::int64_t count_of(const json::object& row, const char* field) {
  const json::value* number = row.if_contains(field);
  return number ? number->to_number<std::int64_t>() : 0;
}

// A classic queue has a node and mirrors; the others have members.
QueueRow read_row(const json::object& fields) {
  QueueRow row{std::string(fields.at("name").as_string())};
  if (!fields.contains("members"))
    row.online = row.members = {fields.at("node").as_string().c_str()};
  add_names(fields, "members", row.members);
  add_names(fields, "online", row.online);
  add_names(fields, "slave_nodes", row.members);
  add_names(fields, "synchronised_slave_nodes", row.online);
  if (fields.contains("state")) row.state = fields.at("state").as_string();
  row.messages = count_of(fields, "messages");
  row.unacknowledged = count_of(fields, "messages_unacknowledged");
  row.consumers = count_of(fields, "consumers");
  return row;
}

}  // namespace

std::optional<Listing> list_queues(const Node& node) {
  const HttpAnswer rows = node.get("/api/queues/%2F");
  if (!rows) return std::nullopt;
  Listing listing;
  for (const json::value& fields : rows.body.as_array()) {
    const QueueRow row = read_row(fields.as_object());
    trace(Verbosity::kLogs, "{} lists {}: {} messages, members {}, online {}", node.name(),
          row.name, row.messages, row.members, row.online);
    listing[row.name] = row;
  }
  return listing;
}

Listing existing_queues(const Node& node) {
  std::optional<Listing> listing = list_queues(node);
  if (!listing) violate(6, "{} cannot list the queues", node.name());
  return std::move(*listing);
}

bool shows_finding(const Node& asked, std::string_view kind, const Node& subject) {
  const HttpAnswer answer = asked.get("/api/coney/findings");
  return answer && std::ranges::any_of(answer.body.at("findings").as_array(), [&](const auto& row) {
           return row.at("kind").as_string() == kind &&
                  row.at("name").as_string() == subject.name();
         });
}

}  // namespace coney::sim::cluster
