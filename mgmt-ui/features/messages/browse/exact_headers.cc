#include "mgmt-ui/features/messages/browse/exact_headers.h"

#include <fmt/format.h>

#include <boost/algorithm/hex.hpp>
#include <boost/json.hpp>
#include <set>

#include "broker/model/message/message_draft.h"

namespace coney::management {
namespace {

std::string text_or_hex(const std::string& bytes, bool is_quoted) {
  if (!amqp::is_utf8(bytes)) return "0x" + boost::algorithm::hex_lower(bytes);
  return is_quoted ? boost::json::serialize(boost::json::string_view(bytes)) : bytes;
}

struct ExactText {
  char tag;
  bool is_nested;

  static std::string nested(const amqp::Value& value) {
    return std::visit(ExactText{value.tag, true}, value.data);
  }
  std::string operator()(std::monostate) const { return "null"; }
  std::string operator()(std::integral auto value) const { return fmt::format("{}", value); }
  std::string operator()(double value) const {
    return tag == 'f' ? fmt::format("{}", static_cast<float>(value)) : fmt::format("{}", value);
  }
  std::string operator()(const amqp::Decimal& decimal) const {
    std::string digits =
        fmt::format("{:0{}}", std::abs(std::int64_t{decimal.value}), decimal.scale + 1);
    if (decimal.scale != 0) digits.insert(digits.size() - decimal.scale, ".");
    return decimal.value < 0 ? "-" + digits : digits;
  }
  std::string operator()(const std::string& bytes) const { return text_or_hex(bytes, is_nested); }
  std::string operator()(const amqp::Array& values) const {
    std::string text;
    for (const amqp::Value& value : values) text += (text.empty() ? "" : ",") + nested(value);
    return "[" + text + "]";
  }
  std::string operator()(const amqp::Table& table) const {
    std::string text;
    for (const auto& [name, value] : table)
      text +=
          fmt::format("{}{}:{}", text.empty() ? "" : ",", text_or_hex(name, true), nested(value));
    return "{" + text + "}";
  }
};

bool value_survives_json(const amqp::Value& value) {
  constexpr std::int64_t kFirstUnsafe = std::int64_t{1} << 53;
  if (const auto* number = std::get_if<std::int64_t>(&value.data))
    return *number > -kFirstUnsafe && *number < kFirstUnsafe;
  if (const auto* time = std::get_if<std::uint64_t>(&value.data))
    return *time < std::uint64_t{kFirstUnsafe};
  if (const auto* bytes = std::get_if<std::string>(&value.data)) return amqp::is_utf8(*bytes);
  if (const auto* values = value.as_array())
    return std::ranges::all_of(*values, value_survives_json);
  if (const auto* table = value.as_table()) return survives_json(*table);
  return value.as_bool().has_value();
}

}  // namespace

amqp::Table decoded_headers(const Message& message) {
  auto table = amqp::decode_table(property_list_of(message).headers.value_or(""));
  return table ? std::move(*table) : amqp::Table();
}

std::string exact_text(const amqp::Value& value) {
  return std::visit(ExactText{value.tag, false}, value.data);
}

bool survives_json(const amqp::Table& table) {
  std::set<std::string_view> names;
  for (const auto& [name, value] : table) {
    const bool is_numeric = name.find_first_not_of("0123456789") == std::string::npos;
    if (is_numeric || !amqp::is_utf8(name) || !names.insert(name).second) return false;
    if (!value_survives_json(value)) return false;
  }
  return true;
}

boost::json::array exact_headers(const amqp::Table& table) {
  boost::json::array rows;
  for (const auto& [name, value] : table) {
    rows.push_back(boost::json::object{{"name", text_or_hex(name, false)},
                                       {"type", amqp::type_name(value.tag)},
                                       {"text", exact_text(value)}});
  }
  return rows;
}

}  // namespace coney::management
