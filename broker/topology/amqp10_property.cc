#include "broker/topology/amqp10_property.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "protocols/amqp10/writer.h"

namespace coney {
namespace {

struct Amqp10Field {
  std::string_view name;
  amqp10::Type type = amqp10::Type::kString;
};

constexpr std::array<Amqp10Field, kAmqp10PropertyCount> kAmqp10Fields{
    {{"message_id"},
     {"user_id", amqp10::Type::kBinary},
     {"to"},
     {"subject"},
     {"reply_to"},
     {"correlation_id"},
     {"content_type", amqp10::Type::kSymbol},
     {"content_encoding", amqp10::Type::kSymbol},
     {"absolute_expiry_time", amqp10::Type::kTimestamp},
     {"creation_time", amqp10::Type::kTimestamp},
     {"group_id"},
     {"group_sequence", amqp10::Type::kUint},
     {"reply_to_group_id"}}};

template <typename Number>
bool write_parsed(std::string_view text, amqp10::Writer& to,
                  void (amqp10::Writer::*write)(Number)) {
  Number number = 0;
  const char* const end = text.data() + text.size();
  const std::from_chars_result parsed = std::from_chars(text.data(), end, number);
  (to.*write)(number);
  return parsed.ec == std::errc() && parsed.ptr == end;
}

}  // namespace

std::optional<Amqp10Property> amqp10_property(std::string_view name, std::string_view text) {
  using amqp10::Type, amqp10::Writer;
  const auto field = std::ranges::find(kAmqp10Fields, name, &Amqp10Field::name);
  if (field == kAmqp10Fields.end()) return std::nullopt;
  Amqp10Property property{static_cast<std::size_t>(field - kAmqp10Fields.begin()), {}};
  Writer to(property.encoded);
  if (field->type == Type::kString) to.string(text);
  if (field->type == Type::kSymbol) to.symbol(text);
  if (field->type == Type::kBinary) to.binary(text);
  if (field->type == Type::kUint && !write_parsed(text, to, &Writer::uint32)) return std::nullopt;
  if (field->type == Type::kTimestamp && !write_parsed(text, to, &Writer::timestamp))
    return std::nullopt;
  return property;
}

}  // namespace coney
