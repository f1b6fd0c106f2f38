#include "mgmt-ui/features/messages/browse/message_filter.h"

#include <boost/json.hpp>
#include <charconv>
#include <cmath>

#include "broker/model/amqp10_message/shown_message.h"
#include "broker/model/message/message_draft.h"
#include "mgmt-ui/base/body/query_values.h"
#include "mgmt-ui/features/messages/browse/exact_headers.h"
#include "mgmt-ui/features/messages/browse/message_json.h"
#include "mgmt-ui/features/messages/browse/unpacked_body.h"

namespace coney::management {

namespace json = boost::json;

namespace {

constexpr std::size_t kMostNamed = 32;

using Kind = TextMatch::Kind;

std::optional<TextMatch> text_match(std::string_view text, Kind kind, std::string_view parameter,
                                    Faults& faults) {
  if (kind != Kind::kExpression) return TextMatch(std::string(text), kind);
  auto expression = Pattern::compile(text, {.utf8 = true});
  if (!expression) {
    faults.report(json_pointer(parameter),
                  json::string("not a regular expression: " + expression.error().message));
    return std::nullopt;
  }
  if ((parameter == "body" || parameter == "text") && !expression->is_linear()) {
    faults.report(json_pointer(parameter),
                  "look-around and back-references are not allowed in a body filter because they "
                  "are too slow");
    return std::nullopt;
  }
  return TextMatch(std::move(*expression));
}

std::optional<double> seconds(const Request& request, std::string_view name, Faults& faults) {
  const auto text = request.parameter(name);
  if (!text) return std::nullopt;
  double value = 0;
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), value);
  if (error == std::errc() && end == text->data() + text->size() && std::isfinite(value) &&
      value >= 0) {
    return value;
  }
  faults.report(json_pointer(name), "must be a number of seconds");
  return std::nullopt;
}

// A value as a user would type it.
std::string plain_text(const json::value& value) {
  return value.is_string() ? std::string(value.get_string()) : json::serialize(value);
}

bool occurs_in_table(const TextMatch& wanted, const amqp::Table& table);

bool occurs_in_value(const TextMatch& wanted, const amqp::Value& value) {
  if (const amqp::Table* table = value.as_table()) return occurs_in_table(wanted, *table);
  if (const amqp::Array* values = value.as_array())
    return std::ranges::any_of(*values, std::bind_front(occurs_in_value, std::cref(wanted)));
  const auto* bytes = std::get_if<std::string>(&value.data);
  return bytes ? wanted.matches(*bytes) : wanted.matches(exact_text(value));
}

bool occurs_in_table(const TextMatch& wanted, const amqp::Table& table) {
  return std::ranges::any_of(table, [&wanted](const amqp::Table::Entry& entry) {
    return wanted.matches(entry.first) || occurs_in_value(wanted, entry.second);
  });
}

bool occurs_outside_body(const TextMatch& wanted, const Message& message) {
  const amqp::PropertyList list = property_list_of(message);
  for (const auto& text : {list.message_id, list.correlation_id, list.type, list.reply_to,
                           list.app_id, list.user_id}) {
    if (text && wanted.matches(*text)) return true;
  }
  return wanted.matches(message.routing_key()) || occurs_in_table(wanted, decoded_headers(message));
}

}  // namespace

// ---- one text ----

bool TextMatch::matches(std::string_view text) const {
  switch (kind_) {
    case Kind::kEqual:
      return text == text_;
    case Kind::kContained:
      return text.contains(text_);
    case Kind::kExpression:
      return expression_.matches(text);
  }
  return false;
}

// ---- all of a message ----

MessageFilter MessageFilter::parse(const Request& request, Faults& faults) {
  MessageFilter filter;
  const bool expressions = read_flag(request, "use_regex", false, faults);
  const Kind kind = expressions ? Kind::kExpression : Kind::kEqual;
  if (const auto text = request.parameter("routing_key")) {
    filter.routing_key_ = text_match(*text, kind, "routing_key", faults);
  }
  if (const auto text = request.parameter("exchange")) {
    filter.exchange_ = text_match(*text, kind, "exchange", faults);
  }
  if (const auto text = request.parameter("body")) {
    filter.body_ =
        text_match(*text, expressions ? Kind::kExpression : Kind::kContained, "body", faults);
  }
  filter.is_exact_ = read_flag(request, "exact", false, faults);
  filter.least_age_ = seconds(request, "min_age", faults);
  filter.most_age_ = seconds(request, "max_age", faults);
  for (const auto& [parameter, text] : request.query) {
    if (parameter != "header" && parameter != "property") continue;
    auto& named = parameter == "header" ? filter.headers_ : filter.properties_;
    if (named.size() == kMostNamed) {
      faults.report(json_pointer(parameter), "the parameter is given too many times");
      break;
    }
    const std::size_t equals = text.find('=');
    Named one{text.substr(0, equals), std::nullopt};
    if (equals != std::string::npos) {
      one.value = text_match(std::string_view(text).substr(equals + 1), kind, parameter, faults);
    }
    named.push_back(std::move(one));
  }
  return filter;
}

MessageFilter MessageFilter::parse_search(const Request& request, Faults& faults) {
  const auto read = [&](std::string_view name, Kind kind) -> std::optional<TextMatch> {
    const std::string_view text = request.parameter(name).value_or("");
    if (text.empty()) return std::nullopt;
    return text_match(text, request.flag("use_regex") ? Kind::kExpression : kind, name, faults);
  };
  MessageFilter filter = parse(request, faults);
  filter.is_exact_ = true;
  filter.text_ = read("text", Kind::kContained);
  filter.message_id_ = read("message_id", Kind::kEqual);
  filter.correlation_id_ = read("correlation_id", Kind::kEqual);
  return filter;
}

bool MessageFilter::is_empty() const {
  return !routing_key_ && !exchange_ && !body_ && headers_.empty() && properties_.empty() &&
         !least_age_ && !most_age_ && !condition_ && !text_ && !message_id_ && !correlation_id_;
}

bool MessageFilter::matches_age(const MessageAge& age) const {
  const auto seconds = [](std::uint64_t milliseconds) {
    return static_cast<double>(milliseconds) / 1000;
  };
  return (!least_age_ || seconds(age.least) >= *least_age_) &&
         (!most_age_ || (age.most && seconds(*age.most) <= *most_age_));
}

bool MessageFilter::matches_properties(const Message& message) const {
  if ((is_exact_ || headers_.empty()) && properties_.empty()) return true;
  const json::value all = properties_to_json(message);
  const auto has = [](const json::object* object, const Named& named) {
    const json::value* value = object ? object->if_contains(named.name) : nullptr;
    return value && (!named.value || named.value->matches(plain_text(*value)));
  };
  const json::object* properties = all.if_object();
  const json::value* table = properties ? properties->if_contains("headers") : nullptr;
  const json::object* headers = table ? table->if_object() : nullptr;
  return std::ranges::all_of(properties_,
                             [&](const Named& each) { return has(properties, each); }) &&
         (is_exact_ ||
          std::ranges::all_of(headers_, [&](const Named& each) { return has(headers, each); }));
}

bool MessageFilter::matches_exact_headers(const Message& message) const {
  if (!is_exact_ || headers_.empty()) return true;
  const amqp::Table table = decoded_headers(message);
  return std::ranges::all_of(headers_, [&table](const Named& wanted) {
    return std::ranges::any_of(table, [&wanted](const amqp::Table::Entry& entry) {
      return entry.first == wanted.name &&
             (!wanted.value || wanted.value->matches(exact_text(entry.second)));
    });
  });
}

bool MessageFilter::matches_ids(const Message& message) const {
  if (!message_id_ && !correlation_id_) return true;
  const auto fits = [](const std::optional<TextMatch>& wanted, std::optional<std::string_view> id) {
    return !wanted || (id && wanted->matches(*id));
  };
  const amqp::PropertyList list = property_list_of(message);
  return fits(message_id_, list.message_id) && fits(correlation_id_, list.correlation_id);
}

bool MessageFilter::matches_body(const TextMatch& wanted, const Message& message,
                                 Effort& effort) const {
  const auto unpacked = is_exact_ ? unpack_body(message, kMostUnpackedBytes) : std::nullopt;
  if (!unpacked) return wanted.matches(string_value_of(message).value_or(message.body()));
  effort.unpacked_bytes += unpacked->bytes.size();
  if (wanted.matches(unpacked->bytes)) return true;
  // The label may be wrong, and the body not compressed at all.
  if (unpacked->end == UnpackedBody::End::kDamage && wanted.matches(message.body())) return true;
  effort.is_partly_unpacked = unpacked->end != UnpackedBody::End::kWhole;
  return false;
}

bool MessageFilter::matches(const BrowsedMessage& message, Effort& effort) const {
  return matches_age(message.age) && (!condition_ || condition_(message)) &&
         (!routing_key_ || routing_key_->matches(message.message->routing_key())) &&
         (!exchange_ || exchange_->matches(message.message->exchange())) &&
         matches_properties(*message.message) && matches_ids(*message.message) &&
         matches_exact_headers(*message.message) &&
         (!body_ || matches_body(*body_, *message.message, effort)) &&
         (!text_ || occurs_outside_body(*text_, *message.message) ||
          matches_body(*text_, *message.message, effort));
}

}  // namespace coney::management
