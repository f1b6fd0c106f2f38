#include <fmt/format.h>
#include <fmt/ranges.h>

#include "mgmt-ui/features/messages/watch/event.h"
#include "mgmt-ui/features/messages/watch/fields.h"

namespace coney::management::watch {
namespace {

namespace json = boost::json;

// The first row that fits counts, and an empty reason fits all.
struct Wording {
  std::string_view kind, reason, text;
};
constexpr Wording kWordings[] = {
    {"published", "direct_reply", "Published by {client} as a direct reply."},
    {"published", "will", "Published as the will of an MQTT client to {address}. {route}"},
    {"published", "returned",
     "Published by {client} to {address}. No queue is bound for it, and the publisher is told."},
    {"published", "stream", "Published by {client} to the stream '{queue}'."},
    {"published", "", "Published by {client} to {address}. {route}"},
    {"released", "", "Released by {address}. {route}"},
    {"delivered", "direct_reply", "Delivered to {client} as a direct reply."},
    {"delivered", "", "Delivered{again} from '{queue}' to {client}.{no_ack}"},
    {"acknowledged", "", "Acknowledged, and removed from '{queue}'."},
    {"requeued", "", "Requeued in '{queue}': the consumer has given it back, timed out or left."},
    {"rejected", "", "Rejected by the consumer, and removed from '{queue}'."},
    {"expired", "", "Expired in '{queue}'."},
    {"dropped", "maxlen", "Dropped from '{queue}', which is over its length limit."},
    {"dropped", "delivery_limit", "Dropped from '{queue}' after too many failed deliveries."},
    {"dropped", "duplicate", "Dropped by '{queue}' as a duplicate."},
    {"dropped", "purged", "Purged from '{queue}'."},
    {"dropped", "removed", "Moved or removed from '{queue}' by an operator."},
    {"refused", "", "Refused by '{queue}', which is full."},
    {"dead_lettered", "no_exchange",
     "Lost, because the dead letter exchange of '{queue}' does not exist."},
    {"dead_lettered", "", "Dead-lettered from '{queue}' to {address}. {route}"},
};

bool is_set(const json::object& event, std::string_view flag) {
  return event.contains(flag) && event.at(flag).as_bool();
}

std::string client_text(const json::object& event) {
  if (!event.contains("client")) return "another user";
  const json::object& client = event.at("client").as_object();
  std::vector<std::string_view> facts{text_at(client, "name"), text_at(client, "protocol"),
                                      text_at(client, "connection")};
  std::erase(facts, "");
  return fmt::format("{} ({})", text_at(client, "user"), fmt::join(facts, ", "));
}

std::string address_text(const json::object& event) {
  const std::string_view exchange = text_at(event, "exchange");
  return fmt::format("{} with the key '{}'",
                     exchange.empty() ? "the default exchange" : fmt::format("'{}'", exchange),
                     text_at(event, "routing_key"));
}

std::string hop_text(const json::object& hop) {
  const std::string_view by = text_at(hop, "by"), to = text_at(hop, "destination");
  if (by == "alternate") return fmt::format("to the alternate exchange '{}'", to);
  if (by == "holding") return fmt::format("to the exchange's own queue '{}'", to);
  if (by == "name") return fmt::format("to '{}' by its name", to);
  const std::string arguments(text_at(hop, "arguments"));
  return fmt::format("from '{}' to '{}' by the binding '{}'{}", text_at(hop, "source"), to,
                     text_at(hop, "routing_key"), arguments == "{}" ? "" : " " + arguments);
}

std::string route_text(const json::object& event) {
  if (!event.contains("route")) return {};
  const auto queues = event.at("queues").to_number<std::int64_t>();
  const bool misses = is_set(event, "unreachable");
  if (queues == 0 && !misses) return "It reaches no queue, and is dropped.";
  std::vector<std::string> hops;
  for (const json::value& each : event.at("route").as_array())
    hops.push_back(hop_text(each.as_object()));
  return fmt::format("Routed to {} queue{}{}{}{}.", queues, queues == 1 ? "" : "s",
                     misses ? ", and to at least one that cannot be reached" : "",
                     hops.empty() ? "" : ": ", fmt::join(hops, "; "));
}

}  // namespace

std::string text_of_event(const json::object& event) {
  const auto* wording = std::ranges::find_if(kWordings, [&event](const Wording& row) {
    return row.kind == text_at(event, "kind") &&
           (row.reason.empty() || row.reason == text_at(event, "reason"));
  });
  if (wording == std::end(kWordings)) return std::string(text_at(event, "kind"));
  return fmt::format(
      fmt::runtime(wording->text), fmt::arg("queue", text_at(event, "queue")),
      fmt::arg("client", client_text(event)), fmt::arg("address", address_text(event)),
      fmt::arg("route", route_text(event)),
      fmt::arg("again", is_set(event, "redelivered") ? " again" : ""),
      fmt::arg("no_ack", is_set(event, "no_ack") ? " It needs no acknowledgement." : ""));
}

}  // namespace coney::management::watch
