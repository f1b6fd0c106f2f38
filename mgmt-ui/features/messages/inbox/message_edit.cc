#include "mgmt-ui/features/messages/inbox/message_edit.h"

#include <boost/json.hpp>

#include "broker/model/amqp10_message/derived_header.h"
#include "broker/model/message/header_value.h"
#include "broker/model/message/message_copy.h"
#include "broker/model/message/message_draft.h"
#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/base/http/base64.h"

namespace coney::management::inbox {

namespace json = boost::json;

namespace {

constexpr std::size_t kMostEditedHeaders = 100;

// JSON has one type of integer, but a consumer in Java or C# casts a header to the type it knows.
void keep_integer_type(amqp::Value& value, char old_tag) {
  const amqp::Value narrow{old_tag, value.data};
  if (!value.is_integer() || !narrow.is_integer()) return;
  std::string bytes;
  amqp::encode_value(bytes, narrow);
  amqp::Decoder decoder(bytes);
  if (const auto read = amqp::decode_value(decoder); read && *read == narrow) value = narrow;
}

// A table that was sorted stays sorted.
std::string edited_table(std::string_view table, const HeaderChanges& changes) {
  std::string result;
  auto next = changes.begin();
  const auto add_before = [&](std::optional<std::string_view> key) {
    for (; next != changes.end() && (!key || next->first < *key); ++next) {
      if (!next->second) continue;
      amqp::Encoder(result).short_string(next->first);
      amqp::encode_value(result, *next->second);
    }
  };
  for (amqp::Decoder from(table); !from.at_end();) {
    const std::string_view entry = from.rest(), key = from.short_string();
    read_header_value(from);
    add_before(key);
    if (!changes.contains(key)) result += entry.substr(0, entry.size() - from.rest().size());
  }
  add_before(std::nullopt);
  return result;
}

void add_reset_of_retries(std::string_view headers, HeaderChanges& changes) {
  const auto has = [headers](std::string_view name) {
    return !amqp::find_encoded(headers, name).empty();
  };
  if (has("task") && header_in(headers, "retries").is_integer())
    changes.try_emplace("retries", amqp::Value::int64(0));
  if (has("MT-Redelivery-Count")) changes.try_emplace("MT-Redelivery-Count");
}

MessageRef rebuilt(const Message& message, const HeaderChanges& changes, const EditedParts& parts) {
  amqp::PropertyList list = property_list_of(message);
  const std::string_view before = list.headers.value_or("");
  const std::string table = edited_table(before, changes);
  if (table.size() > std::max(before.size(), kLargestDerivedHeaders)) return {};
  if (list.headers || !table.empty()) list.headers = table;
  MessageCopy copy(message);
  if (parts.body) copy.body = *parts.body;
  std::string header;
  amqp::encode_content_header(header, copy.body.size(), list);
  copy.header = header;
  copy.trailer = parts.trailer;
  return copy.finish();
}

}  // namespace

MessageEdit MessageEdit::read(const json::value& given, Faults& faults) {
  MessageEdit edit;
  if (!given.is_object()) {
    faults.report("/edit", "edit must be an object");
    return edit;
  }
  for (const auto& field : given.get_object()) {
    const std::string_view fault = edit.take(field.key(), field.value());
    if (!fault.empty()) faults.report("/edit" + json_pointer(field.key()), json::string(fault));
  }
  if (edit.headers_.size() > kMostEditedHeaders)
    faults.report("/edit", "an edit can change up to 100 headers");
  return edit;
}

std::string_view MessageEdit::take(std::string_view key, const json::value& value) {
  if (key == "set_headers") return take_set_headers(value);
  if (key == "remove_headers") return take_remove_headers(value);
  if (key != "replace" && key != "body" && key != "body_base64")
    return "the fields of an edit are set_headers, remove_headers, replace, body and body_base64";
  if (body_ || replacement_) return "give only one of replace, body and body_base64";
  if (key == "replace") return take_replacement(value);
  if (!value.is_string()) return "the body must be a text";
  const std::string_view text = value.get_string();
  body_ = key == "body" ? std::optional<std::string>(text) : decode_base64(text);
  return body_ ? "" : "the body is not base64";
}

// A new x-death would pass for the broker's record, and CC would add routes to the next death.
std::string_view MessageEdit::take_set_headers(const json::value& value) {
  constexpr std::size_t kLargest = std::size_t{64} << 10;
  if (!value.is_object() || json::serialize(value).size() > kLargest)
    return "set_headers must be an object of up to 64 KiB";
  JsonErrors errors;
  const amqp::Table table = table_from_json(value.get_object(), JsonPlace(), errors);
  if (errors.any()) return "a header's name is too long, or its value does not fit into AMQP";
  for (const auto& [name, header] : table) {
    if (is_death_header(name) || name == "CC" || name == "BCC")
      return "CC, BCC and the headers that record deaths cannot be set";
    if (!headers_.emplace(name, header).second) return "a header is named twice";
  }
  return "";
}

std::string_view MessageEdit::take_remove_headers(const json::value& value) {
  const auto is_name = [](const json::value& name) {
    return name.is_string() && name.get_string().size() <= UINT8_MAX;
  };
  if (!value.is_array() || !std::ranges::all_of(value.get_array(), is_name))
    return "remove_headers must be a list of names";
  for (const json::value& name : value.get_array()) {
    if (!headers_.try_emplace(std::string(name.get_string())).second)
      return "a header is named twice";
  }
  return "";
}

std::string_view MessageEdit::take_replacement(const json::value& value) {
  constexpr std::size_t kLongestText = 1024;
  const json::object* fields = value.if_object();
  const auto has_text = [fields](const char* key) {
    return fields->contains(key) && fields->at(key).is_string();
  };
  if (!fields || fields->size() != 2 || !has_text("text") || !has_text("with"))
    return "replace must be an object with the strings text and with";
  replacement_ = Replacement{std::string(fields->at("text").get_string()),
                             std::string(fields->at("with").get_string())};
  const std::size_t size = replacement_->text.size();
  return size == 0 || size > kLongestText ? "the text to replace must have 1 to 1024 bytes" : "";
}

json::object MessageEdit::summary() const {
  json::object summary;
  for (const auto& [name, value] : headers_) {
    json::value& names = summary[value ? "set_headers" : "remove_headers"];
    (names.is_array() ? names.get_array() : names.emplace_array()).emplace_back(name);
  }
  if (body_ || replacement_) summary["body"] = body_ ? "rewritten" : "text replaced";
  return summary;
}

// Replacing bytes would corrupt a binary or compressed body.
std::optional<std::string> MessageEdit::new_content(const Message& message) const {
  if (!replacement_) return body_;
  std::string_view rest = content_of(message).value_or("");
  const std::size_t largest = 4 * rest.size() + (std::size_t{64} << 10);
  std::size_t at = rest.find(replacement_->text);
  if (at == std::string_view::npos || !amqp::is_utf8(rest)) return std::nullopt;
  std::string content;
  for (; at != std::string_view::npos; at = rest.find(replacement_->text)) {
    content.append(rest.substr(0, at)).append(replacement_->with);
    rest.remove_prefix(at + replacement_->text.size());
    if (content.size() > largest) return std::nullopt;
  }
  content += rest;
  return content;
}

MessageRef MessageEdit::apply(const Message& message, bool (*is_obsolete)(std::string_view),
                              std::size_t largest_body) const {
  std::optional<std::string> content = new_content(message);
  if (content ? content->size() > largest_body : replacement_.has_value()) return {};
  HeaderChanges changes = headers_;
  const std::string_view headers = property_list_of(message).headers.value_or("");
  if (resets_retries_) add_reset_of_retries(headers, changes);
  for (const Header& header : read_headers(headers)) {
    const auto change = changes.find(header.key);
    if (change != changes.end() && change->second)
      keep_integer_type(*change->second, header.value.tag);
    if (is_obsolete(header.key)) changes.try_emplace(std::string(header.key));
  }
  const auto parts = edited_parts(message, changes, std::move(content));
  return parts ? rebuilt(message, changes, *parts) : MessageRef();
}

bool is_death_header(std::string_view name) {
  return name == "x-death" || name == "x-opt-deaths" || name.starts_with("x-first-death-") ||
         name.starts_with("x-last-death-");
}

}  // namespace coney::management::inbox
