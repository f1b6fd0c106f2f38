#include "mgmt-ui/features/findings/frameworks.h"

namespace coney::management::findings {
namespace {

bool has_client_property(const ConnectionFacts& client, std::string_view key,
                         std::string_view text) {
  const amqp::Value* value =
      client.client_properties ? client.client_properties->find(key) : nullptr;
  return value && value->as_string() && *value->as_string() == text;
}

// Celery names the queue of a client's results by a UUID.
bool is_name_of_reply_queue(std::string_view name) {
  constexpr int kUuidLength = 36, kUuidDashes = 4;
  const bool is_uuid = std::ssize(name) == kUuidLength &&
                       std::ranges::count(name, '-') == kUuidDashes &&
                       name.find_first_not_of("0123456789abcdef-") == name.npos;
  return is_uuid || name.starts_with("amq.gen-") || name.starts_with("spring.gen-") ||
         name.starts_with("amq.rabbitmq.reply-to");
}

}  // namespace

bool may_go_unrouted(const Vhost& vhost, const Unroutable& messages,
                     const ConnectionFacts& sender) {
  const std::string& name = messages.exchange;
  if (name.empty()) return is_name_of_reply_queue(messages.routing_key);
  if (name == "celeryev" || name.ends_with(".pidbox") || name == "springCloudBus") return true;
  const Exchange* exchange = vhost.find_exchange(name);
  if (exchange && exchange->record->type != "fanout") return false;
  // MassTransit sends responses to the temporary endpoint "HOST_PROCESS_bus_ID".
  if (name.find("_bus_") != name.npos) return true;
  // MassTransit and NServiceBus publish each event and fault to the exchange "Namespace:Type". A
  // publisher that sets the mandatory flag does expect a subscriber.
  return messages.returned == 0 &&
         (name.find(':') != name.npos || has_client_property(sender, "client_api", "MassTransit"));
}

bool may_hold_scheduled_tasks(const ConnectionFacts& consumer) {
  return has_client_property(consumer, "product", "py-amqp");
}

}  // namespace coney::management::findings
