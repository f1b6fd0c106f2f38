#include "mgmt-ui/features/messages/watch/event.h"

#include <fmt/format.h>

#include "broker/model/amqp10_message/shown_message.h"
#include "broker/model/message/message_draft.h"
#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/features/messages/browse/message_json.h"
#include "mgmt-ui/features/messages/watch/identity.h"
#include "mgmt-ui/features/messages/watch/route_walk.h"

namespace coney::management::watch {
namespace {

namespace json = boost::json;
using Kind = MessageStep::Kind;

constexpr std::array kKindNames{"published", "released",     "delivered", "acknowledged",
                                "requeued",  "rejected",     "expired",   "dropped",
                                "refused",   "dead_lettered"};
static_assert(kKindNames.size() == static_cast<std::size_t>(Kind::kDeadLettered) + 1);

std::string beginning_of(std::string_view text) {
  constexpr std::size_t kLongest = 120;
  return json_text(text.size() > kLongest ? text.substr(0, cut_of(text, kLongest)) : text);
}

json::object summary_of(const Message& message, const std::string& fingerprint) {
  const amqp::PropertyList properties = property_list_of(message);
  json::object summary{
      {"fingerprint", fingerprint},
      {"bytes", message.body().size()},
      {"preview", beginning_of(string_value_of(message).value_or(message.body()))}};
  if (properties.message_id) summary["message_id"] = json_text(*properties.message_id);
  if (properties.correlation_id) summary["correlation_id"] = json_text(*properties.correlation_id);
  return summary;
}

json::object summary_of(const MessageStep::Client& client) {
  return {{"user", json_text(client.user)},
          {"protocol", client.protocol},
          {"connection", json_text(client.connection)},
          {"name", beginning_of(client.name)},
          {"channel", client.channel},
          {"consumer", json_text(client.consumer)}};
}

void add_route(json::object& event, const Vhost& vhost, const Message& message,
               std::span<const QueueId> targets) {
  const auto reached = std::ranges::count_if(targets, &QueueId::valid);
  event["queues"] = reached;
  event["unreachable"] = reached != std::ssize(targets);
  event["route"] = hops_of(vhost, message, targets);
}

}  // namespace

json::object event_of(const Vhost& vhost, const MessageStep& step, const Message& message) {
  const std::string_view kind = kKindNames.at(static_cast<std::size_t>(step.kind));
  const std::string fingerprint = fingerprint_of(message);
  json::object event{{"kind", kind},
                     {"message", summary_of(message, fingerprint)},
                     {"exchange", json_text(message.exchange())},
                     {"routing_key", json_text(message.routing_key())},
                     {"queue", json_text(step.queue)},
                     {"reason", step.reason}};
  if (step.client) event["client"] = summary_of(*step.client);
  if (step.targets) add_route(event, vhost, message, *step.targets);
  if (step.kind == Kind::kDelivered) {
    event["redelivered"] = step.redelivered;
    event["no_ack"] = step.no_ack;
  }
  if (const CatalogQueue* queue = vhost.find_queue(step.queue); queue && step.position) {
    event["once"] = fmt::format("{}.{}.{}.{}", kind, static_cast<std::uint64_t>(queue->stored_id),
                                *step.position, fingerprint);
  }
  return event;
}

}  // namespace coney::management::watch
