#include "mgmt-ui/features/messages/watch/identity.h"

#include <fmt/format.h>

#include "broker/model/message/message_draft.h"
#include "broker/model/stats/fingerprint.h"

namespace coney::management::watch {
namespace {

std::string text_or_nothing(const amqp::Value* value) {
  return value && value->as_string() ? *value->as_string() : "";
}

std::string first_routing_key(const Message& message) {
  for (const FormerAddress& former : former_addresses(message)) {
    if (former.is_first) return former.routing_key;
  }
  return std::string(message.routing_key());
}

}  // namespace

std::vector<FormerAddress> former_addresses(const Message& message) {
  if (!message.has_died()) return {};
  const std::string_view headers = property_list_of(message).headers.value_or("");
  const amqp::Value deaths = header_in(headers, "x-death");
  const amqp::Value first_queue = header_in(headers, "x-first-death-queue");
  if (!deaths.as_array()) return {};
  std::vector<FormerAddress> addresses;
  for (const amqp::Value& entry : *deaths.as_array()) {
    const amqp::Table* death = entry.as_table();
    const amqp::Value* keys = death ? death->find("routing-keys") : nullptr;
    if (!keys || !keys->as_array() || keys->as_array()->empty()) continue;
    addresses.push_back({text_or_nothing(death->find("exchange")),
                         text_or_nothing(&keys->as_array()->front()),
                         text_or_nothing(death->find("queue")) == text_or_nothing(&first_queue)});
  }
  return addresses;
}

std::string fingerprint_of(const Message& message) {
  const amqp::PropertyList properties = property_list_of(message);
  const std::hash<std::string_view> hash;
  Fingerprint all;
  all.add(hash(message.body()));
  all.add(hash(properties.message_id.value_or("")));
  all.add(hash(properties.correlation_id.value_or("")));
  all.add(properties.timestamp.value_or(0));
  if (!properties.message_id && !properties.correlation_id)
    all.add(hash(first_routing_key(message)));
  return fmt::format("{:016x}", all.value());
}

}  // namespace coney::management::watch
