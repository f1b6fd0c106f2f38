#include <boost/json.hpp>

#include "mgmt-ui/features/messages/browse/message_rights.h"
#include "mgmt-ui/features/messages/browse/move_messages.h"
#include "mgmt-ui/features/messages/route_list.h"
#include "mgmt-ui/http/listing/listing.h"
#include "mgmt-ui/rabbitmq/resources/declaring.h"
#include "mgmt-ui/rabbitmq/resources/object_statistics.h"

// Delayed messages: how many wait for each exchange, and sending or cancelling those that match.
// They are listed by browsing their queue.

namespace coney::management {

namespace json = boost::json;

namespace {

Reply list_delayed(Call& call) {
  const Vhost* vhost = call.vhost();
  if (!vhost) return no_such_object();
  std::vector<json::object> rows;
  for (const auto& [name, queue] : vhost->queues) {
    if (queue->settings->purpose != QueuePurpose::kDelay) continue;
    const std::string_view exchange = exchange_of_queue(QueuePurpose::kDelay, name);
    rows.push_back({{"vhost", vhost->record->name},
                    {"exchange", exchange},
                    {"exchange_exists", vhost->find_exchange(exchange) != nullptr},
                    {"queue", name},
                    {"messages", messages_delayed(call, *queue)}});
  }
  std::ranges::sort(rows, {}, [](const json::object& row) {
    return std::string_view(row.at("queue").get_string());
  });
  return list(call.request, std::move(rows));
}

bool may_send_delayed(const Call& call) {
  return call.may_all(publish_questions(*call.vhost(), call.name("exchange")));
}

// One for a queue whose node is away stays.
MoveRoute route_at_once(const Call& call, const MessageRef& message) {
  const Exchange* exchange =
      call.vhost() ? call.vhost()->find_exchange(call.name("exchange")) : nullptr;
  if (!exchange) return {.fault = MoveRoute::Fault::kGone};
  if (!may_send_delayed(call)) return refused_route(call);
  const RelayRoute found = call.services.route_delayed(*exchange, *message);
  MoveRoute route{.message = found.message};
  for (const CatalogQueue* queue : found.queues) route.queues.push_back(queue->id);
  return std::ranges::all_of(route.queues, &QueueId::valid) ? route : MoveRoute{};
}

template <bool sends>
Reply end_delays(Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  const CatalogQueue* queue =
      call.vhost() ? call.vhost()->find_queue(QueuePurpose::kDelay, call.name("exchange"))
                   : nullptr;
  if (auto refusal = check_move_source(call, queue)) return std::move(*refusal);
  if (sends && !may_send_delayed(call)) return access_refused();
  MoveRequest request = read_move(call, *body);
  if (body->faults().any()) return bad_request(body->faults());
  request.order.publishes = sends;
  const AuditEvent event{.kind = "exchange",
                         .action = sends ? "delayed_messages_sent" : "delayed_messages_cancelled",
                         .name = call.name("exchange")};
  return start_move(call, *queue, request, event, [&call](const MessageRef& message) {
    return sends ? route_at_once(call, message) : MoveRoute{.is_dropped = true};
  });
}

}  // namespace

void add_delayed(RouteTable& table) {
  table.add("/api/coney/delayed/{vhost}", {current(get(Need::kManagement, list_delayed))});
  table.add("/api/coney/delayed/{vhost}/{exchange}/send",
            {post(Need::kManagement, end_delays<true>)});
  table.add("/api/coney/delayed/{vhost}/{exchange}/cancel",
            {post(Need::kManagement, end_delays<false>)});
}

}  // namespace coney::management
