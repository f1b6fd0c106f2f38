#include "tests/bench/amqp10_transfer.h"

#include "amqp/table.h"
#include "protocols/amqp10/address.h"
#include "protocols/amqp10/frame.h"
#include "protocols/amqp10/performatives.h"
#include "protocols/amqp10/sections.h"
#include "tests/bench/failure.h"

namespace bench {
namespace {

// The id follows the frame's header, the descriptor, the list's head, the handle 0 and its own
// format code. The tag has a format code and a size.
constexpr std::size_t kDeliveryIdAt = amqp10::kFrameHeaderSize + 3 + 3 + 1 + 1;
constexpr std::size_t kDeliveryTagAt = kDeliveryIdAt + 4 + 2;

// Each kKeyDigit stays as it is, because a digit takes its place.
std::string address_of(const std::string& exchange, std::string_view key) {
  if (exchange.empty()) return amqp10::queue_address(key);
  const std::string_view number = key.substr(key.find_last_not_of(kKeyDigit) + 1);
  key.remove_suffix(number.size());
  return fmt::format("/exchanges/{}/{}{}", amqp10::percent_encode(exchange),
                     amqp10::percent_encode(key), number);
}

void write_header(amqp10::Writer& to, const amqp::PropertyList& properties) {
  amqp10::Header header{.durable = properties.delivery_mode == 2, .priority = properties.priority};
  if (properties.expiration)
    header.ttl = static_cast<std::uint32_t>(std::stoul(std::string(*properties.expiration)));
  amqp10::encode(to, header);
}

void write_properties(amqp10::Writer& to, const amqp::PropertyList& properties,
                      const std::optional<std::string>& address) {
  std::string message_id, correlation_id, time;
  if (properties.message_id) amqp10::Writer(message_id).string(*properties.message_id);
  if (properties.correlation_id) amqp10::Writer(correlation_id).string(*properties.correlation_id);
  if (properties.timestamp)
    amqp10::Writer(time).timestamp(static_cast<std::int64_t>(*properties.timestamp));
  if (!address && message_id.empty()) return;
  amqp10::encode(to, amqp10::Properties{.message_id = amqp10::Value::of(message_id),
                                        .to = address,
                                        .correlation_id = amqp10::Value::of(correlation_id),
                                        .content_type = properties.content_type,
                                        .creation_time = amqp10::Value::of(time)});
}

// REQUIRES: the values are text.
void write_application_properties(amqp10::Writer& to, std::string_view headers) {
  const amqp::Table table = amqp::decode_table(headers).value();
  to.descriptor(amqp10::kApplicationProperties.number);
  const amqp10::Writer::Mark mark = to.begin();
  for (const auto& [name, value] : table) {
    to.string(name);
    to.string(*value.as_string());
  }
  to.end_map(mark);
}

}  // namespace

std::optional<std::string> common_address(const PublishForm& form) {
  const std::string& key = form.routing_keys.front();
  if (form.routing_keys.size() != 1 || key.ends_with(kKeyDigit)) return std::nullopt;
  return address_of(form.exchange, key);
}

void append_transfer(std::string& out, const PublishForm& form, std::string_view routing_key,
                     const amqp::PropertyList& properties, std::string_view body) {
  std::string message;
  amqp10::Writer to(message);
  write_header(to, properties);
  write_properties(
      to, properties,
      common_address(form) ? std::nullopt : std::optional(address_of(form.exchange, routing_key)));
  if (properties.headers) write_application_properties(to, *properties.headers);
  to.descriptor(amqp10::kData.number);
  to.binary(body);
  const std::size_t begin = out.size();
  amqp10::append_frame(out, 0,
                       amqp10::Transfer{.delivery_id = UINT32_MAX,
                                        .delivery_tag = "four",
                                        .message_format = 0,
                                        .settled = form.is_settled},
                       message);
  if (out.size() - begin > form.frame_max)
    throw Failure("over AMQP 1.0, a message has to fit into a frame of {} bytes", form.frame_max);
}

void number_transfer(char* frame, std::uint32_t delivery_id) {
  amqp::wire::store(frame + kDeliveryIdAt, delivery_id);
  amqp::wire::store(frame + kDeliveryTagAt, delivery_id);
}

}  // namespace bench
