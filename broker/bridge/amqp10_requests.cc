#include "broker/bridge/amqp10_requests.h"

#include <algorithm>

#include "broker/bridge/amqp10_framer.h"
#include "broker/bridge/bridge_session.h"
#include "protocols/amqp10/address.h"
#include "protocols/amqp10/outcome.h"
#include "protocols/amqp10/sections.h"
#include "protocols/amqp10/terminus.h"

namespace coney {
namespace {

// With an address of RabbitMQ 3 this makes the queue durable, and with a topic the subscription.
constexpr std::uint32_t kDurableTerminus = 2;
constexpr std::uint64_t kLargestManagementAnswer = 1 << 20;

template <typename WriteValue>
std::string map_with_one_entry(std::string_view key, const WriteValue& write_value) {
  std::string map;
  amqp10::Writer to(map);
  const amqp10::Writer::Mark mark = to.begin();
  to.symbol(key);
  write_value(to);
  to.end_map(mark);
  return map;
}

std::string stream_offset_filter(const amqp::Value* offset) {
  constexpr std::string_view kName = "rabbitmq:stream-offset-spec";
  if (!offset) return "";
  return map_with_one_entry(kName, [offset, kName](amqp10::Writer& to) {
    to.descriptor(kName);
    if (offset->as_string()) return to.string(*offset->as_string());
    if (offset->tag == 'T')
      return to.timestamp(1000 * static_cast<std::int64_t>(std::get<std::uint64_t>(offset->data)));
    to.uint64(static_cast<std::uint64_t>(offset->as_integer().value_or(0)));
  });
}

std::string priority_property(const amqp::Value* priority) {
  if (!priority) return "";
  return map_with_one_entry("rabbitmq:priority", [priority](amqp10::Writer& to) {
    to.int32(static_cast<std::int32_t>(
        std::clamp<std::int64_t>(priority->as_integer().value_or(0), INT32_MIN, INT32_MAX)));
  });
}

// A delivery that is unsettled when the connection is lost goes back to its queue.
std::string source_of(const Amqp10Terminus& terminus) {
  const std::string released = amqp10::encoded(amqp10::Released{});
  const std::string filter =
      stream_offset_filter(terminus.consumer_arguments.find("x-stream-offset"));
  return amqp10::encoded(amqp10::Source{
      .address = terminus.address,
      .durable = kDurableTerminus,
      .filter = amqp10::Value::of(filter),
      .default_outcome = amqp10::Value::of(released),
      .outcomes = {amqp10::Accepted::kDescriptor.name, amqp10::Released::kDescriptor.name}});
}

}  // namespace

Amqp10Attach::Amqp10Attach(const Amqp10Terminus& terminus)
    : attach_{.name = terminus.link_name,
              .role = terminus.role,
              .snd_settle_mode =
                  terminus.is_settled ? amqp10::kSendsSettled : amqp10::kSendsUnsettled} {
  if (terminus.role == amqp10::kReceiver) {
    source_ = source_of(terminus);
    target_ = amqp10::encoded(amqp10::Target{});
    properties_ = priority_property(terminus.consumer_arguments.find("x-priority"));
    attach_.max_message_size = kLargestBridgedMessage;
  } else {
    source_ = amqp10::encoded(amqp10::Source{
        .outcomes = {amqp10::Accepted::kDescriptor.name, amqp10::Rejected::kDescriptor.name,
                     amqp10::Released::kDescriptor.name, amqp10::Modified::kDescriptor.name}});
    target_ =
        amqp10::encoded(amqp10::Target{.address = terminus.address, .durable = kDurableTerminus});
  }
  complete();
}

Amqp10Attach::Amqp10Attach(bool role)
    : attach_{.name = "management",
              .role = role,
              .snd_settle_mode = amqp10::kSendsSettled,
              .max_message_size = kLargestManagementAnswer},
      source_(amqp10::encoded(amqp10::Source{.address = amqp10::kManagementAddress})),
      target_(amqp10::encoded(amqp10::Target{.address = amqp10::kManagementAddress})),
      properties_(map_with_one_entry("paired", [](amqp10::Writer& to) { to.boolean(true); })) {
  complete();
}

void Amqp10Attach::complete() {
  attach_.source = amqp10::Value::of(source_);
  attach_.target = amqp10::Value::of(target_);
  attach_.properties = amqp10::Value::of(properties_);
  if (attach_.role == amqp10::kSender) attach_.initial_delivery_count = 0;
}

bool is_declarable(const Amqp10Terminus& terminus) {
  const std::optional<amqp10::Address> address = amqp10::parse_source(terminus.address);
  return terminus.may_declare && address && !address->is_version_1;
}

std::string queue_declaration(std::string_view address) {
  std::string id, message;
  amqp10::Writer(id).string("declare");
  amqp10::Writer to(message);
  amqp10::encode(
      to,
      amqp10::Properties{
          .message_id = amqp10::Value::of(id), .to = address, .subject = "PUT", .reply_to = "$me"});
  to.descriptor(amqp10::kAmqpValue.number);
  const amqp10::Writer::Mark mark = to.begin();
  to.string("durable");
  to.boolean(true);
  to.end_map(mark);
  return message;
}

// 409 means that somebody else has just declared the queue, with other arguments.
std::optional<std::string> declaration_fault(std::string_view answer) {
  amqp10::Sections sections;
  amqp10::Properties properties;
  if (amqp10::split_message(answer, sections) ||
      !amqp10::decode_fields(sections.properties, properties))
    return "the answer is malformed";
  const std::string_view status = properties.subject.value_or("");
  if (status == "200" || status == "201" || status == "409") return std::nullopt;
  return servers_words(status) + " " + servers_words(sections.first_body.as_text().value_or(""));
}

}  // namespace coney
