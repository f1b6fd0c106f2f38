#include "broker/bridge/move/fetched_message.h"

#include "amqp/canonical_table.h"
#include "broker/config/plain_text.h"
#include "broker/model/amqp10_message/annotation_names.h"
#include "broker/model/amqp10_message/delivered_sections.h"
#include "broker/model/amqp10_message/published_sections.h"
#include "broker/model/message/expiration.h"
#include "broker/model/message/message_copy.h"
#include "broker/model/message/message_draft.h"
#include "protocols/amqp10/sections.h"

namespace coney::moving {
namespace {

// A view must have the body that RabbitMQ delivers over 0-9-1, whatever this node's settings are.
const Amqp10Config& view_settings() {
  static const Amqp10Config settings{.unwraps_values = false};
  return settings;
}

std::string payload_of(const Message& message) {
  DeliveredSections sections(view_settings());
  sections.take(message, {});
  return std::string(sections.front()).append(sections.body()).append(sections.back());
}

bool has_same_sections(const Message& converted, const Message& view) {
  const std::string own_payload = payload_of(converted), true_payload = payload_of(view);
  amqp10::Sections own, truth;
  if (amqp10::split_message(own_payload, own) || amqp10::split_message(true_payload, truth))
    return false;
  constexpr std::uint32_t kMostCompared = 128;
  if (own.bare != truth.bare || !truth.footer.is_null() ||
      truth.message_annotations.items().left() > kMostCompared)
    return false;
  for (amqp10::Items all = truth.message_annotations.items(); all.left() != 0;) {
    const auto found = own.message_annotations.find(all.next().data());
    if (!found || found->type() != all.next().type()) return false;
  }
  return true;
}

}  // namespace

MessageRef in_stored_form(MessageRef message) {
  const auto list = amqp::PropertyList::decode(message->header().substr(amqp::kContentHeaderSize));
  if (!list || (list->expiration && !parse_expiration(*list->expiration))) return {};
  if (!list->headers) return message;
  amqp::CanonicalTable order;
  if (order.read(*list->headers)) return {};
  return order.is_unchanged() ? message : MessageDraft(*message).finish();
}

MessageRef read_view(std::string_view payload) {
  PublishedSections sections(view_settings());
  if (!sections.take_leniently(payload)) return {};
  const auto name = [&sections](std::string_view key) {
    return sections.message_annotations()
        .find(key)
        .value_or(amqp10::Value())
        .as_text()
        .value_or("")
        .substr(0, UINT8_MAX);
  };
  return sections.make(name(annotation::kExchange), name(annotation::kRoutingKey));
}

bool is_view_of(const Message& view, const Message& delivered) {
  const amqp::PropertyList one = property_list_of(view), other = property_list_of(delivered);
  const bool may_have_same_id =
      !one.message_id || !other.message_id ||
      lower_case(*one.message_id) == lower_case(*other.message_id);  // A UUID loses its capitals.
  return view.routing() == delivered.routing() && view.body() == delivered.body() &&
         may_have_same_id;
}

MessageRef with_view(const Message& delivered, const Message& view) {
  MessageDraft draft(delivered);
  // A quorum queue has counted the look as a delivery.
  if (draft.headers.find("x-acquired-count")) {
    draft.headers.erase("x-acquired-count");
    draft.properties.headers.reset();
  }
  const MessageRef plain = draft.finish();
  return has_same_sections(*plain, view) ? plain : MessageCopy(*plain).finish_with(view.trailer());
}

MessageRef with_sections_of_headers(MessageRef delivered) {
  if (!delivered->header().contains("x-amqp-1.0-")) return delivered;
  const amqp::PropertyList list = property_list_of(*delivered);
  std::string payload;
  for (const char* name :
       {"x-amqp-1.0-message-annotations", "x-amqp-1.0-properties", "x-amqp-1.0-app-properties"}) {
    const amqp::Value section = header_in(list.headers.value_or(""), name);
    if (section.as_string()) payload += *section.as_string();
  }
  if (list.type == annotation::kTypeOfEncodedBody) {
    payload += delivered->body();
  } else {
    constexpr std::string_view kDataSection("\x00\x53\x75\xb0", 4);
    amqp::Encoder(payload.append(kDataSection)).long_string(delivered->body());
  }
  const MessageRef view = read_view(payload);
  if (!view || view->body() != delivered->body()) return delivered;
  return MessageCopy(*delivered).finish_with(view->trailer());
}

}  // namespace coney::moving
