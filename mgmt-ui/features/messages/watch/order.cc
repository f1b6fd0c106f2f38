#include "mgmt-ui/features/messages/watch/order.h"

#include <fmt/format.h>

#include "broker/model/message/message_draft.h"
#include "mgmt-ui/features/messages/watch/identity.h"

namespace coney::management::watch {

Order::Order(JsonBody& body)
    : duration_(body.optional_integer("seconds").value_or(kUsualSeconds)),
      message_id_(read_field(body, "message_id")),
      correlation_id_(read_field(body, "correlation_id")),
      exchange_(read_field(body, "exchange")),
      routing_key_(read_field(body, "routing_key")) {
  Faults& faults = body.faults();
  if (exchange_ == "amq.default") exchange_ = "";
  Request content;
  if (const auto header = read_field(body, "header")) content.query.emplace_back("header", *header);
  if (const auto text = read_field(body, "text")) content.query.emplace_back("body", *text);
  content_ = MessageFilter::parse(content, faults);
  if (duration_.count() < 1 || duration_.count() > kMostSeconds) {
    faults.report("/seconds",
                  fmt::format("a watch lasts from 1 to {} seconds", kMostSeconds).c_str());
  }
  for (const auto& field : body.object()) {
    const std::string_view key = field.key();
    if (key == "seconds" || filter_.contains(key) || field.value().is_null()) continue;
    faults.report(json_pointer(key),
                  "the fields are seconds and the texts message_id, correlation_id, header, "
                  "exchange, routing_key and text");
  }
}

std::optional<std::string> Order::read_field(JsonBody& body, std::string_view name) {
  std::optional<std::string> text = body.optional_text(name);
  if (!text) return text;
  filter_[name] = *text;
  // The time that a shard needs to search a body can grow with the length of the text.
  if (text->size() > UINT8_MAX)
    body.faults().report(json_pointer(name), "a field of the filter has at most 255 bytes");
  return text;
}

bool Order::matches_ids(const Message& message) const {
  if (!message_id_ && !correlation_id_) return true;
  const amqp::PropertyList properties = property_list_of(message);
  return (!message_id_ || properties.message_id == message_id_) &&
         (!correlation_id_ || properties.correlation_id == correlation_id_);
}

bool Order::matches_address(const Message& message) const {
  const auto fits = [this](std::string_view exchange, std::string_view key) {
    return (!exchange_ || exchange == *exchange_) && (!routing_key_ || key == *routing_key_);
  };
  return fits(message.exchange(), message.routing_key()) ||
         std::ranges::any_of(former_addresses(message), [&fits](const FormerAddress& former) {
           return fits(former.exchange, former.routing_key);
         });
}

bool Order::matches(const MessageRef& message) const {
  return matches_ids(*message) && matches_address(*message) &&
         content_.matches({.message = message});
}

}  // namespace coney::management::watch
