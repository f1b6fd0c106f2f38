#include "mgmt-ui/cli/command/message_text.h"

#include <fmt/format.h>

#include "mgmt-ui/cli/output/cell_text.h"

namespace coney::cli {

namespace json = boost::json;

namespace {

const json::object& object_in(const json::object& outer, std::string_view name) {
  static const json::object kNoFields;
  const json::value* value = outer.if_contains(name);
  return value && value->is_object() ? value->get_object() : kNoFields;
}

std::string printable_lines(std::string_view text, std::string_view indent) {
  std::string lines;
  for (; !text.empty(); text.remove_prefix(1)) {
    const bool stays = text[0] == '\n' || text[0] == '\t' || text.starts_with("\r\n");
    lines += stays ? std::string(1, text[0]) : escape_controls(text.substr(0, 1));
    if (text[0] == '\n') lines += indent;
  }
  return lines;
}

std::string body_remarks(const json::object& body) {
  std::string remarks;
  if (const json::value* compression = body.if_contains("compression")) {
    remarks += ", unpacked from " + cell_text(*compression);
    if (body.at("damaged") == true) remarks += ", damaged";
  }
  if (body.at("payload_encoding") == "base64") remarks += ", in base64";
  if (body.at("payload_truncated") == true) remarks += ", only the beginning";
  return remarks;
}

}  // namespace

std::vector<std::pair<std::string, std::string>> header_texts(const json::object& message) {
  std::vector<std::pair<std::string, std::string>> texts;
  if (const json::value* exact = message.if_contains("exact_headers")) {
    for (const json::value& each : exact->as_array())
      texts.emplace_back(each.at("name").as_string(), each.at("text").as_string());
    return texts;
  }
  for (const auto& [name, value] : object_in(object_in(message, "properties"), "headers")) {
    texts.emplace_back(std::string(name), value.is_string() ? std::string(value.get_string())
                                                            : json::serialize(value));
  }
  return texts;
}

json::object readable_body(const json::object& message) {
  if (message.contains("unpacked")) return object_in(message, "unpacked");
  const json::object& fields = object_in(message, "amqp10");
  if (!fields.contains("value")) return message;
  return {{"payload", fields.at("value")},
          {"payload_encoding", "string"},
          {"payload_truncated", fields.at("value_truncated")}};
}

std::string message_text(const json::object& message) {
  std::string text;
  for (const char* name : {"exchange", "routing_key", "state", "delivery_count"})
    text += fmt::format("{}: {}\n", name, cell_text(message.at(name)));
  for (const char* part : {"consumer", "amqp10", "properties"}) {
    for (const auto& [name, value] : object_in(message, part)) {
      if (name != "headers" && !name.starts_with("value"))
        text += fmt::format("{}: {}\n", std::string(name), cell_text(value));
    }
  }
  text += "headers:\n";
  for (const auto& [name, value] : header_texts(message))
    text += fmt::format("  {}: {}\n", escape_controls(name), printable_lines(value, "    "));
  const json::object body = readable_body(message);
  return fmt::format("{}body ({} bytes{}):\n{}", text, cell_text(message.at("payload_bytes")),
                     body_remarks(body), printable_lines(body.at("payload").as_string(), ""));
}

}  // namespace coney::cli
