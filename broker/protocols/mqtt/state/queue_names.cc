#include "broker/protocols/mqtt/state/queue_names.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>

#include "broker/protocols/mqtt/state/mqtt_queues.h"
#include "protocols/mqtt/topic.h"

namespace coney {
namespace {

constexpr std::string_view kFilterArgument = "x-mqtt-filter";
constexpr std::string_view kOptionsArgument = "x-mqtt-subscription-opts";

std::string queue_name(std::string_view prefix, std::string_view subject, std::string_view suffix) {
  constexpr std::size_t kLongest = 255, kDigestBytes = 16;
  const std::size_t room = kLongest - prefix.size() - suffix.size();
  if (subject.size() <= room) return fmt::format("{}{}{}", prefix, subject, suffix);
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(reinterpret_cast<const unsigned char*>(subject.data()), subject.size(), digest.data());
  return fmt::format("{}{}{:02x}{}", prefix, cut_text(subject, room - 2 * kDigestBytes),
                     fmt::join(digest.begin(), digest.begin() + kDigestBytes, ""), suffix);
}

amqp::Table table_of(const mqtt::SubscriptionOptions& options) {
  const auto byte = [](auto value) { return amqp::Value{'B', static_cast<std::int64_t>(value)}; };
  amqp::Table table;
  if (options.id != 0) table.append("id", {'i', std::int64_t{options.id}});
  table.append("no-local", amqp::Value::boolean(options.no_local));
  table.append("qos", byte(options.qos));
  table.append("retain-as-published", amqp::Value::boolean(options.retain_as_published));
  table.append("retain-handling", byte(options.retain_handling));
  return table;
}

}  // namespace

std::string subscription_queue_name(std::string_view client_id, std::uint8_t qos) {
  return queue_name(kMqttSubscriptionPrefix, client_id, qos == 0 ? "qos0" : "qos1");
}

// No client id may lead to the same name.
std::string shared_queue_name(std::string_view filter) {
  const bool is_ambiguous = filter.ends_with("qos0") || filter.ends_with("qos1");
  return queue_name(kMqttSubscriptionPrefix, filter, is_ambiguous ? "+" : "");
}

std::string will_queue_name(std::string_view client_id) {
  return queue_name(kMqttWillPrefix, client_id, "");
}

amqp::Table binding_arguments(std::string_view filter, std::string_view key,
                              const mqtt::SubscriptionOptions& options, mqtt::Version version) {
  const bool has_options = version == mqtt::Version::k5 || options.qos == 2 || options.no_local;
  amqp::Table arguments;
  if (has_options) {
    arguments.set("x-binding-key", amqp::Value::text(key));
    arguments.set(kOptionsArgument, amqp::Value::table(table_of(options)));
  }
  if (mqtt::filter_of(key) != filter) arguments.set(kFilterArgument, amqp::Value::text(filter));
  arguments.canonicalize();
  return arguments;
}

std::string filter_of_binding(const BindingRecord& binding) {
  const amqp::Value* filter = binding.arguments.find(kFilterArgument);
  return filter && filter->as_string() ? *filter->as_string()
                                       : mqtt::filter_of(binding.routing_key);
}

// An operator may have made the binding, so each argument may be anything.
mqtt::SubscriptionOptions options_of_binding(const BindingRecord& binding) {
  const amqp::Value* argument = binding.arguments.find(kOptionsArgument);
  const auto value_of = [argument](std::string_view key) {
    const amqp::Table* table = argument ? argument->as_table() : nullptr;
    const amqp::Value* value = table ? table->find(key) : nullptr;
    return value ? *value : amqp::Value();
  };
  const auto number = [&value_of](std::string_view key, std::int64_t least, std::int64_t most) {
    return std::clamp(value_of(key).as_integer().value_or(least), least, most);
  };
  return {.qos = static_cast<std::uint8_t>(
              binding.destination.ends_with('0') ? 0 : number("qos", 1, 2)),
          .no_local = value_of("no-local").as_bool() == true,
          .retain_as_published = value_of("retain-as-published").as_bool() == true,
          .retain_handling = static_cast<mqtt::RetainHandling>(number("retain-handling", 0, 2)),
          .id = static_cast<std::uint32_t>(number("id", 0, mqtt::kLargestVarint))};
}

std::string_view cut_text(std::string_view text, std::size_t size) {
  if (text.size() <= size) return text;
  while (size != 0 && (text[size] & 0xC0) == 0x80) --size;
  return text.substr(0, size);
}

}  // namespace coney
