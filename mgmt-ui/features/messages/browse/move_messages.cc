#include "mgmt-ui/features/messages/browse/move_messages.h"

#include <boost/json.hpp>

#include "amqp/properties.h"
#include "broker/model/dead_letter/death.h"
#include "broker/model/exchange/routed_message.h"
#include "broker/model/message/cc_header.h"
#include "broker/model/message/message_copy.h"
#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/features/messages/browse/browse_query.h"
#include "mgmt-ui/features/messages/browse/message_cursor.h"
#include "mgmt-ui/features/messages/browse/message_rights.h"
#include "mgmt-ui/features/messages/browse/mover.h"
#include "mgmt-ui/features/messages/browse/publishing.h"
#include "mgmt-ui/features/messages/browse/route_list.h"
#include "mgmt-ui/rabbitmq/resources/declaring.h"
#include "mgmt-ui/rabbitmq/resources/queue_use.h"

// POST /api/coney/queues/{vhost}/{name}/move: ready messages that match go to another queue, or
// are published to an exchange. A request moves a bounded number; `next` is where the following one
// goes on.

namespace coney::management {

namespace json = boost::json;

namespace {

constexpr std::int64_t kMostMoved = 100'000;

struct Destination {
  std::string queue;  // empty: the exchange
  std::string exchange;
  std::optional<std::string> routing_key;  // none: each message keeps its own
};

Destination read_destination(JsonBody& body) {
  const auto queue = body.optional_text("destination_queue");
  const auto exchange = body.optional_text("exchange");
  Destination destination{queue.value_or(""), exchange.value_or(""),
                          body.optional_text("routing_key")};
  if (queue.has_value() == exchange.has_value() || (queue && queue->empty())) {
    body.faults().report("", "specify either destination_queue or exchange");
  }
  const auto& key = destination.routing_key;
  if (queue && key) body.faults().report("/routing_key", "is only allowed together with exchange");
  if (key && key->size() > 255) body.faults().report("/routing_key", "is too long");
  return destination;
}

// ---- where to ----

// An AMQP client reaches a queue of its choice through the default exchange.
bool may_move_to(const Call& call, const std::string& queue) {
  return call.may_all(publish_questions(*call.vhost(), "")) &&
         call.may_use_queue(call.name("vhost"), Access::kWrite, queue);
}

MoveRoute route_to_queue(const Call& call, const Vhost& vhost, const Destination& destination,
                         const MessageRef& message) {
  const CatalogQueue* queue = vhost.find_queue(destination.queue);
  if (!queue) return {.fault = MoveRoute::Fault::kGone};
  if (!may_move_to(call, destination.queue)) return refused_route(call);
  if (!queue->settings->dead_letter_exchange) return {.message = message, .queues = {queue->id}};
  return {.message = with_cycle_broken(message, destination.queue), .queues = {queue->id}};
}

// The copy counts as published anew, so its deaths are no longer the broker's.
MessageCopy published_to(const Destination& destination, const Message& message) {
  MessageCopy copy(message);
  copy.exchange = destination.exchange;
  copy.has_died = false;
  if (destination.routing_key) copy.readdress(*destination.routing_key);
  return copy;
}

// As publishing it there would: the keys of CC and BCC count, unless one key is given for all. The
// header CC stays in the message even then, so its keys have to be permitted.
MoveRoute route_to_exchange(const Call& call, const Vhost& vhost, const Destination& destination,
                            const MessageRef& message) {
  const Exchange* exchange = vhost.find_exchange(destination.exchange);
  if (!exchange) return {.fault = MoveRoute::Fault::kGone};
  const auto properties =
      amqp::PropertyList::decode(message->header().substr(amqp::kContentHeaderSize));
  if (!properties) return {.message = message};
  const MessageCopy copy = published_to(destination, *message);
  std::vector<std::string_view> keys{copy.routing_key};
  if (properties->headers) {
    const auto copies = read_carbon_copies(*properties->headers);
    if (copies) keys.insert(keys.end(), copies->routing_keys.begin(), copies->routing_keys.end());
  }
  append_routing_keys(copy.trailer, keys);
  if (check_publish(call, *exchange, keys)) return refused_route(call);
  if (destination.routing_key) keys.resize(1);
  MoveRoute route;
  call.services.route(
      vhost, *exchange,
      {.keys = keys, .headers = properties->headers.value_or(""), .properties = &*properties},
      route.queues);
  if (!route.queues.empty()) route.message = copy.finish();
  return route;
}

// What is there now: it may go in the middle.
MoveRoute route(const Call& call, const Destination& destination, const MessageRef& message) {
  const Vhost* vhost = call.vhost();
  if (!vhost) return {.fault = MoveRoute::Fault::kGone};
  if (!may_keep_user_id(call, *message, destination.queue)) return refused_route(call);
  return destination.queue.empty() ? route_to_exchange(call, *vhost, destination, message)
                                   : route_to_queue(call, *vhost, destination, message);
}

std::optional<Answer> check_destination(const Call& call, const CatalogQueue& source,
                                        Destination& destination) {
  if (destination.queue.empty()) {
    destination.exchange = exchange_name(destination.exchange);
    const Exchange* exchange = call.vhost()->find_exchange(destination.exchange);
    if (!exchange) return not_found("exchange_not_found");
    std::vector<std::string_view> keys;
    if (destination.routing_key) keys.emplace_back(*destination.routing_key);
    return check_publish(call, *exchange, keys);
  }
  if (destination.queue == source.record->name) {
    return bad_request("the destination is the same as the source queue");
  }
  const CatalogQueue* queue = call.vhost()->find_queue(destination.queue);
  if (!queue) return not_found("queue_not_found");
  if (queue->is_of_exchange() || !may_move_to(call, destination.queue)) return access_refused();
  if (queue->owner.valid()) return locked(*queue);
  return std::nullopt;
}

// ---- the answer ----

Answer outcome_answer(const MoveOutcome& outcome) {
  if (outcome.scanned == 0 && outcome.stopped == "source_gone") return no_such_object();
  if (outcome.scanned == 0 && outcome.stopped == "source_unavailable") return queue_unavailable();
  if (outcome.scanned == 0 && outcome.stopped == "in_use") {
    return error_answer(409, "in_use", "another move from this queue is in progress");
  }
  const auto& next = outcome.next;
  const bool ended = outcome.stopped.empty();
  return json_answer(
      json::object{{"matched", outcome.matched},
                   {"bytes", outcome.bytes},
                   {"moved", outcome.moved},
                   {"unroutable", outcome.unroutable},
                   {"rejected", outcome.rejected},
                   {"left_meanwhile", outcome.left_meanwhile},
                   {"scanned", outcome.scanned},
                   {"scan_limited", outcome.scan_limited},
                   {"next", next ? json::value(cursor_text(*next)) : json::value()},
                   {"stopped", ended ? json::value() : json::value(outcome.stopped)}});
}

void audit_move(const Call& call, AuditEvent event, const MoveOutcome& outcome) {
  event.actor = call.actor();
  event.vhost = call.name("vhost");
  event.messages = outcome.moved + outcome.left_meanwhile;
  if (event.messages != 0) call.services.audit(event);
}

Reply move(Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  const CatalogQueue* queue = queue_of_path(call);
  if (auto refusal = check_move_source(call, queue)) return std::move(*refusal);
  Destination destination = read_destination(*body);
  const MoveRequest request = read_move(call, *body);
  if (body->faults().any()) return bad_request(body->faults());
  if (auto refusal = check_destination(call, *queue, destination)) return std::move(*refusal);
  const AuditEvent event{.kind = "queue",
                         .action = "messages_moved",
                         .name = queue->record->name,
                         .related = destination.queue + destination.exchange};
  return start_move(call, *queue, request, event, [&call, destination](const MessageRef& message) {
    return route(call, destination, message);
  });
}

}  // namespace

std::optional<Answer> check_move_source(const Call& call, const CatalogQueue* queue) {
  if (!queue) return no_such_object();
  if (!may_move_from(call, queue->record->name)) return access_refused();
  if (queue->settings->type == QueueType::kStream) {
    return bad_request("messages of a stream cannot be moved");
  }
  if (queue->owner.valid()) return locked(*queue);
  return std::nullopt;
}

MoveRequest read_move(const Call& call, JsonBody& body) {
  const std::int64_t count = body.optional_integer("count").value_or(kMostMoved);
  if (count < 1 || count > kMostMoved)
    body.faults().report("/count", "must be a number from 1 to 100000");
  const bool dry_run = body.flag("dry_run", false);
  const BrowseOrder order = read_order(call.request, body.faults());
  if (order.call.backward) body.faults().report("/direction", "must be forward");
  if (!order.call.ready) body.faults().report("/state", "only ready messages can be moved");
  // Without a word about it all that may be moved may be looked at.
  const bool says_scan = call.request.parameter("scan").has_value();
  return {{.from = order.call.from.value_or(MessagePlace{UINT8_MAX, 0}),
           .scan = says_scan ? order.scan : static_cast<std::uint64_t>(kMostMoved),
           .count = static_cast<std::uint64_t>(count),
           .dry_run = dry_run},
          std::make_shared<const MessageFilter>(MessageFilter::parse(call.request, body.faults()))};
}

MoveRoute refused_route(const Call& call) {
  return {call.unanswered.empty() ? MoveRoute::Fault::kRefused : MoveRoute::Fault::kUndecided};
}

Reply start_move(Call& call, const CatalogQueue& source, const MoveRequest& request,
                 const AuditEvent& event, const Mover::Route& route) {
  const Mover::Guard guard = move_guard(call, source.record->name);
  return Later([&call, id = source.id, guard, request, event, route](Respond respond) {
    std::make_shared<Mover>(
        call.services, id, request.order, *request.filter, guard, route,
        [&call, request, event, respond = std::move(respond)](const MoveOutcome& outcome) {
          if (!request.order.dry_run) audit_move(call, event, outcome);
          respond(outcome_answer(outcome));
        })
        ->start();
  });
}

void add_move_messages(RouteTable& table) {
  table.add("/api/coney/queues/{vhost}/{name}/move", {post(Need::kManagement, move)});
}

}  // namespace coney::management
