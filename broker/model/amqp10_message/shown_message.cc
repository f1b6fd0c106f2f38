#include "broker/model/amqp10_message/shown_message.h"

#include "broker/model/message/amqp10_trailer.h"
#include "protocols/amqp10/sections.h"

namespace coney {

std::optional<std::string_view> string_value_of(const Message& message) {
  const std::optional<Amqp10Trailer> trailer = Amqp10Trailer::of(message);
  if (!trailer || trailer->body != Amqp10Trailer::Body::kEncoded) return std::nullopt;
  return amqp10::Value::of(message.body()).described().as(amqp10::Type::kString);
}

}  // namespace coney
