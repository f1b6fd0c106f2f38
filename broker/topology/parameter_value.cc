#include "broker/topology/parameter_value.h"

#include <algorithm>
#include <boost/json.hpp>

#include "broker/model/arguments/consumer_arguments.h"
#include "broker/model/arguments/erlang_term.h"
#include "broker/model/arguments/queue_argument_table.h"
#include "broker/topology/amqp_uri.h"
#include "broker/topology/definitions/argument_json.h"

namespace coney {
namespace {

namespace json = boost::json;
using Takes = ValueKey::Takes;

constexpr std::size_t kMaxQueueName = 255;

constexpr ValueKey kProperties[] = {
    {"app_id", Takes::kText},           {"cluster_id", Takes::kText},
    {"content_encoding", Takes::kText}, {"content_type", Takes::kText},
    {"correlation_id", Takes::kText},   {"delivery_mode", Takes::kNumber},
    {"expiration", Takes::kText},       {"message_id", Takes::kText},
    {"priority", Takes::kNumber},       {"reply_to", Takes::kText},
    {"timestamp", Takes::kNumber},      {"type", Takes::kText},
    {"user_id", Takes::kText},
};

constexpr std::string_view kOwnerKinds[] = {"exchange", "queue"};
constexpr ValueKey kOwnerKeys[] = {{"name", Takes::kText},
                                   {"kind", Takes::kChoice, false, kOwnerKinds},
                                   {"virtual_host", Takes::kText}};

std::string term(const json::value& value) {
  JsonErrors errors;
  const amqp::Table table = table_from_json({{"value", value}}, JsonPlace(), errors);
  return erlang_json_term(*table.find("value"));
}

std::string should_be(std::string_view name, std::string_view what, const json::value& value) {
  return std::string(name) + " should be " + std::string(what) + ", actually was " + term(value) +
         "\n";
}

std::string check_text(std::string_view name, const json::value& value) {
  return value.is_string() ? "" : should_be(name, "binary", value);
}

std::string check_queue_name(std::string_view name, const json::value& value) {
  if (!value.is_string()) return check_text(name, value);
  const std::size_t size = value.get_string().size();
  if (size <= kMaxQueueName) return "";
  return std::string(name) + " should be less than 255 bytes, actually was " +
         std::to_string(size) + "\n";
}

std::string check_choice(const ValueKey& key, const json::value& value) {
  if (!value.is_string()) return check_text(key.name, value);
  if (std::ranges::find(key.choices, std::string_view(value.get_string())) != key.choices.end()) {
    return "";
  }
  std::string all;
  for (std::string_view one : key.choices) all += (all.empty() ? "" : ",") + erlang_binary(one);
  return should_be(key.name, "one of [" + all + "]", value);
}

std::string check_uris(std::string_view name, const json::value& value) {
  if (value.is_string()) {
    auto fault = amqp_uri_fault(value.get_string());
    return fault ? *fault + "\n" : "";
  }
  if (!value.is_array()) return should_be(name, "list", value);
  for (const json::value& one : value.get_array()) {
    if (auto fault = check_uris(name, one); !fault.empty()) return fault;
  }
  return "";
}

std::string check_delete_after(std::string_view name, const json::value& value, bool by_length) {
  if (value.is_int64() && value.get_int64() >= 0) return "";
  if (value == "never" || (by_length && value == "queue-length")) return "";
  return should_be(name,
                   by_length ? "a number greater than or equal to 0, \"never\" or \"queue-length\""
                             : "a number greater than or equal to 0 or \"never\"",
                   value);
}

// RabbitMQ accepts an empty list in place of an object.
const json::object* object_in(const json::value& value) {
  static const json::object empty;
  if (value.is_array() && value.get_array().empty()) return &empty;
  return value.if_object();
}

std::string not_a_list(std::string_view name, const json::value& value) {
  return std::string(name) + " not a list " + term(value) + "\n";
}

std::string check_arguments(const ValueKey& of, const json::value& value) {
  const std::string_view name = of.name;
  const json::object* object = object_in(value);
  if (!object) return not_a_list(name, value);
  JsonErrors errors;
  const amqp::Table arguments = table_from_json(*object, JsonPlace(), errors);
  std::string faults;
  for (const auto& [key, argument] : arguments) {
    std::optional<std::string> reason;
    if (of.takes == Takes::kConsumerArguments) {
      reason = check_consumer_argument(key, argument);
    } else if (const QueueArgumentRow* row = find_queue_argument(key)) {
      reason = row->check(argument, arguments);
    }
    if (!reason) continue;
    faults += "invalid arg '" + key + "' in " + std::string(name) + ": " + *reason + "\n";
  }
  return faults;
}

std::string check_texts(std::string_view name, const json::value& value) {
  const json::object* object = object_in(value);
  if (!object) return not_a_list(name, value);
  std::string faults;
  for (const auto& [key, text] : *object) faults += check_text(key, text);
  return faults;
}

std::string check_nested(std::string_view name, const json::value& value,
                         std::span<const ValueKey> keys) {
  const json::object* object = object_in(value);
  return object ? check_object(*object, keys, name) : not_a_list(name, value);
}

std::string check_value(const ValueKey& key, const json::value& value) {
  switch (key.takes) {
    case Takes::kAny:
      return "";
    case Takes::kNumber:
      return value.is_number() ? "" : should_be(key.name, "a number", value);
    case Takes::kInteger:
      return value.is_int64() ? "" : should_be(key.name, "a number", value);
    case Takes::kText:
      return check_text(key.name, value);
    case Takes::kQueueName:
      return check_queue_name(key.name, value);
    case Takes::kBoolean:
      return value.is_bool() ? "" : should_be(key.name, "boolean", value);
    case Takes::kChoice:
      return check_choice(key, value);
    case Takes::kUri:
      return check_uris(key.name, value);
    case Takes::kDeleteAfter:
    case Takes::kDeleteAfterOrNever:
      return check_delete_after(key.name, value, key.takes == Takes::kDeleteAfter);
    case Takes::kSeconds:
      if (value.is_int64() && value.get_int64() > 0) return "";
      return should_be(key.name, "a positive integer (seconds)", value);
    case Takes::kQueueArguments:
    case Takes::kConsumerArguments:
      return check_arguments(key, value);
    case Takes::kProperties:
      return check_nested(key.name, value, kProperties);
    case Takes::kOwner:
      return check_nested(key.name, value, kOwnerKeys);
    case Takes::kTexts:
      return check_texts(key.name, value);
  }
  return "";
}

// Strings may contain passwords, for example in a URI under a misspelt key.
json::value shown(const json::value& value) {
  return value.is_string() || value.is_structured() ? json::value("[redacted]") : value;
}

std::string unknown_keys(const json::object& object, std::span<const ValueKey> keys,
                         std::string_view name) {
  std::string unknown;
  for (const auto& [key, value] : object) {
    if (std::ranges::find(keys, std::string_view(key), &ValueKey::name) != keys.end()) continue;
    if (!unknown.empty()) unknown += ',';
    unknown += "{" + erlang_binary(key) + "," + term(shown(value)) + "}";
  }
  if (unknown.empty()) return "";
  return "Unrecognised terms [" + unknown + "] in " + std::string(name) + "\n";
}

}  // namespace

std::string check_object(const json::object& object, std::span<const ValueKey> keys,
                         std::string_view name) {
  std::string faults = unknown_keys(object, keys, name);
  for (auto key = keys.rbegin(); key != keys.rend(); ++key) {
    if (const json::value* value = object.if_contains(key->name)) {
      faults += check_value(*key, *value);
    } else if (key->needed) {
      faults += "Key \"" + std::string(key->name) + "\" not found in " + std::string(name) + "\n";
    }
  }
  return faults;
}

}  // namespace coney
