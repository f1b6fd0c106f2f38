#include "broker/model/filter/property_filter.h"

namespace coney::filtering {
namespace {

using amqp10::Type;
using Problem = std::optional<std::string>;

bool is_type_of(Field field, Type type) {
  switch (field) {
    case Field::kMessageId:
    case Field::kCorrelationId:
      return type == Type::kUlong || type == Type::kUuid || type == Type::kBinary ||
             type == Type::kString;
    case Field::kUserId:
      return type == Type::kBinary;
    case Field::kContentType:
    case Field::kContentEncoding:
      return type == Type::kSymbol;
    case Field::kAbsoluteExpiryTime:
    case Field::kCreationTime:
      return type == Type::kTimestamp;
    case Field::kGroupSequence:
      return type == Type::kUint;
    default:
      return type == Type::kString;
  }
}

// Replaces the last operand with whether it matches.
Problem add_match(Condition& condition, const amqp10::Value& wanted) {
  const std::string_view text = wanted.as(Type::kString).value_or("");
  if (text.starts_with("&p:")) {
    condition.like(LikePattern::between(text.substr(3), ""));
  } else if (text.starts_with("&s:")) {
    condition.like(LikePattern::between("", text.substr(3)));
  } else if (text.starts_with('&') && !text.starts_with("&&")) {
    return "it has an unknown modifier";
  } else {
    condition.literal(text.starts_with("&&") ? Operand::text(text.substr(1)) : Operand::of(wanted));
    condition.compare(Comparison::kEqual, Dialect::kAmqp);
  }
  return std::nullopt;
}

Problem add_property(Condition& condition, const amqp10::Value& key, const amqp10::Value& wanted) {
  const std::optional<Field> field = find_property(key.as(Type::kSymbol).value_or(""), '-');
  if (!field) return "it has a key that is not the symbol of a property";
  if (!is_type_of(*field, wanted.type()))
    return std::string("it has the wrong type for ").append(key.data());
  condition.field(*field);
  return add_match(condition, wanted);
}

Problem add_application_property(Condition& condition, const amqp10::Value& key,
                                 const amqp10::Value& wanted) {
  if (key.type() != Type::kString) return "it has a key that is no string";
  if (wanted.is_null()) {
    condition.has_application_property(key.data());
    return std::nullopt;
  }
  condition.application_property(key.data());
  return add_match(condition, wanted);
}

Problem add_entries(Condition& condition, const amqp10::Value& map, decltype(add_property)* add) {
  amqp10::Items entries = map.items();
  if (map.type() != Type::kMap || entries.left() == 0) return "it is no map with entries";
  if (entries.left() > 2 * kMostFilteredProperties)
    return "it has more than " + std::to_string(kMostFilteredProperties) + " entries";
  while (entries.left() != 0) {
    const amqp10::Value key = entries.next();
    if (Problem problem = add(condition, key, entries.next())) return problem;
    condition.require();
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> add_properties_filter(Condition& condition, const amqp10::Value& map) {
  return add_entries(condition, map, add_property);
}

std::optional<std::string> add_application_properties_filter(Condition& condition,
                                                             const amqp10::Value& map) {
  return add_entries(condition, map, add_application_property);
}

}  // namespace coney::filtering
