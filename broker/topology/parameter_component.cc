#include "broker/topology/parameter_component.h"

#include <algorithm>
#include <boost/json.hpp>
#include <iterator>
#include <utility>
#include <vector>

#include "broker/topology/definitions/argument_json.h"
#include "broker/topology/parameter_value.h"
#include "broker/topology/threshold.h"
#include "broker/topology/vhost_quota.h"

namespace coney {
namespace {

namespace json = boost::json;
using Keys = std::vector<ValueKey>;
using Takes = ValueKey::Takes;

// ---- federation ----

constexpr std::string_view kAckModes[] = {"no-ack", "on-publish", "on-confirm"};
constexpr std::string_view kCleanupModes[] = {"default", "never"};
constexpr std::string_view kQueueTypes[] = {"classic", "quorum"};
constexpr std::string_view kChannelModes[] = {"multiple", "single"};

// `identity` names the upstream.
Keys upstream_keys(ValueKey identity) {
  return {identity,
          {"exchange", Takes::kText},
          {"queue", Takes::kText},
          {"consumer-tag", Takes::kText},
          {"prefetch-count", Takes::kNumber},
          {"reconnect-delay", Takes::kNumber},
          {"max-hops", Takes::kNumber},
          {"expires", Takes::kNumber},
          {"message-ttl", Takes::kNumber},
          {"trust-user-id", Takes::kBoolean},
          {"ack-mode", Takes::kChoice, false, kAckModes},
          {"ha-policy"},  // of RabbitMQ 3
          {"resource-cleanup-mode", Takes::kChoice, false, kCleanupModes},
          {"queue-type", Takes::kChoice, false, kQueueTypes},
          {"bind-nowait", Takes::kBoolean},
          {"channel-use-mode", Takes::kChoice, false, kChannelModes}};
}

std::string check_upstream(const json::value& value, const std::string& name) {
  static const Keys keys = upstream_keys({"uri", Takes::kUri, true});
  if (!value.is_object()) return name + " should be an object\n";
  return check_object(value.get_object(), keys, name);
}

std::string check_upstream_set(const json::value& value, const std::string& name) {
  static const Keys keys = upstream_keys({"upstream", Takes::kText, true});
  if (!value.is_array()) return name + " should be a list of objects\n";
  std::string faults;
  for (const json::value& one : value.get_array()) {
    if (!one.is_object()) return name + " should be a list of objects\n";
    faults += check_object(one.get_object(), keys, name);
  }
  return faults;
}

// ---- shovels ----

constexpr std::string_view kProtocols[] = {"amqp091", "amqp10", "local"};
constexpr std::string_view kShownProtocols[] = {"amqp10", "amqp091", "local"};

constexpr ValueKey kShovel[] = {{"internal", Takes::kBoolean},
                                {"internal_owner", Takes::kOwner},
                                {"reconnect-delay", Takes::kNumber},
                                {"ack-mode", Takes::kChoice, false, kAckModes},
                                {"src-protocol", Takes::kChoice, false, kShownProtocols},
                                {"dest-protocol", Takes::kChoice, false, kShownProtocols}};

constexpr ValueKey kSource091[] = {{"src-uri", Takes::kUri, true},
                                   {"src-exchange", Takes::kText},
                                   {"src-exchange-key", Takes::kText},
                                   {"src-queue", Takes::kText},
                                   {"src-queue-args", Takes::kQueueArguments},
                                   {"src-consumer-args", Takes::kConsumerArguments},
                                   {"src-consumer-name", Takes::kText},
                                   {"prefetch-count", Takes::kNumber},
                                   {"src-prefetch-count", Takes::kNumber},
                                   {"delete-after", Takes::kDeleteAfter},
                                   {"src-delete-after", Takes::kDeleteAfter},
                                   {"src-delete-after-duration", Takes::kSeconds},
                                   {"src-predeclared", Takes::kBoolean}};
constexpr ValueKey kSource10[] = {{"src-uri", Takes::kUri, true},
                                  {"src-address", Takes::kText, true},
                                  {"src-prefetch-count", Takes::kNumber},
                                  {"src-consumer-name", Takes::kText},
                                  {"src-delete-after", Takes::kDeleteAfterOrNever},
                                  {"src-delete-after-duration", Takes::kSeconds},
                                  {"src-predeclared", Takes::kBoolean},
                                  {"src-consumer-args", Takes::kConsumerArguments}};
constexpr ValueKey kSourceLocal[] = {{"src-uri", Takes::kUri, true},
                                     {"src-exchange", Takes::kText},
                                     {"src-exchange-key", Takes::kText},
                                     {"src-queue", Takes::kText},
                                     {"src-queue-args", Takes::kQueueArguments},
                                     {"src-consumer-args", Takes::kConsumerArguments},
                                     {"src-consumer-name", Takes::kText},
                                     {"src-delete-after", Takes::kDeleteAfter},
                                     {"src-delete-after-duration", Takes::kSeconds},
                                     {"src-predeclared", Takes::kBoolean}};

constexpr ValueKey kDestination091[] = {{"dest-uri", Takes::kUri, true},
                                        {"dest-exchange", Takes::kText},
                                        {"dest-exchange-key", Takes::kText},
                                        {"dest-queue", Takes::kQueueName},
                                        {"dest-queue-args", Takes::kQueueArguments},
                                        {"add-forward-headers", Takes::kBoolean},
                                        {"add-timestamp-header", Takes::kBoolean},
                                        {"dest-add-forward-headers", Takes::kBoolean},
                                        {"dest-add-timestamp-header", Takes::kBoolean},
                                        {"publish-properties", Takes::kProperties},
                                        {"dest-publish-properties", Takes::kProperties},
                                        {"dest-predeclared", Takes::kBoolean}};
constexpr ValueKey kDestination10[] = {{"dest-uri", Takes::kUri, true},
                                       {"dest-address", Takes::kText, true},
                                       {"dest-add-forward-headers", Takes::kBoolean},
                                       {"dest-add-timestamp-header", Takes::kBoolean},
                                       {"dest-application-properties", Takes::kTexts},
                                       {"dest-message-annotations", Takes::kTexts},
                                       {"dest-properties", Takes::kTexts},
                                       {"dest-predeclared", Takes::kBoolean}};
constexpr ValueKey kDestinationLocal[] = {{"dest-uri", Takes::kUri, true},
                                          {"dest-exchange", Takes::kText},
                                          {"dest-exchange-key", Takes::kText},
                                          {"dest-queue", Takes::kQueueName},
                                          {"dest-queue-args", Takes::kQueueArguments},
                                          {"dest-add-forward-headers", Takes::kBoolean},
                                          {"dest-add-timestamp-header", Takes::kBoolean},
                                          {"dest-predeclared", Takes::kBoolean}};

// In the order of kProtocols.
constexpr std::span<const ValueKey> kSources[] = {kSource091, kSource10, kSourceLocal};
constexpr std::span<const ValueKey> kDestinations[] = {kDestination091, kDestination10,
                                                       kDestinationLocal};

// Its number in kProtocols; the first when there is none or an unknown one.
std::size_t protocol(const json::object& shovel, std::string_view key) {
  const json::value* value = shovel.if_contains(key);
  if (!value || !value->is_string()) return 0;
  const auto found = std::ranges::find(kProtocols, std::string_view(value->get_string()));
  return found == std::end(kProtocols) ? 0 : static_cast<std::size_t>(found - kProtocols);
}

// What one end needs and what it cannot have both of; of AMQP 1.0 it is an address.
std::string check_ends(const json::object& shovel, bool from_address, bool to_address) {
  std::string faults;
  const bool from_exchange = shovel.contains("src-exchange"),
             from_queue = shovel.contains("src-queue");
  if (!from_address && !from_exchange && !from_queue) {
    faults += "Must specify 'src-exchange' or 'src-queue'\n";
  }
  if (!from_address && from_exchange && from_queue) {
    faults += "Cannot specify 'src-exchange' and 'src-queue'\n";
  }
  const json::value* after = shovel.if_contains("src-delete-after");
  if (!after) after = shovel.if_contains("delete-after");
  const json::value* mode = shovel.if_contains("ack-mode");
  if (after && after->is_int64() && mode && *mode == "no-ack") {
    faults += "Cannot specify 'no-ack' and numerical 'delete-after'\n";
  }
  if (!to_address && shovel.contains("dest-exchange") && shovel.contains("dest-queue")) {
    faults += "Cannot specify 'dest-exchange' and 'dest-queue'\n";
  }
  return faults;
}

std::string check_shovel(const json::value& value, const std::string& name) {
  if (!value.is_object()) return name + " should be an object\n";
  const json::object& shovel = value.get_object();
  const std::size_t from = protocol(shovel, "src-protocol"), to = protocol(shovel, "dest-protocol");
  std::vector<ValueKey> keys(std::begin(kShovel), std::end(kShovel));
  for (auto end : {kSources[from], kDestinations[to]})
    keys.insert(keys.end(), end.begin(), end.end());
  return check_ends(shovel, kProtocols[from] == "amqp10", kProtocols[to] == "amqp10") +
         check_object(shovel, keys, name);
}

// ---- limits of vhosts ----

std::string check_limits(const json::value& value, const std::string& name) {
  static constexpr ValueKey keys[] = {{"max-connections", Takes::kInteger},
                                      {"max-queues", Takes::kInteger},
                                      {VhostQuota::kStoredBytes, Takes::kInteger},
                                      {VhostQuota::kPublishRate, Takes::kInteger}};
  if (value.is_array() && value.get_array().empty()) return "";  // RabbitMQ exports no limits so.
  if (!value.is_object()) return name + " should be an object\n";
  const std::string faults = check_object(value.get_object(), keys, name);
  return faults.empty() ? check_quota(limits_from_json(json::serialize(value))) : faults;
}

std::string check_stored_quota(const json::value& value, const std::string& name) {
  if (name != kQuotaName) return "the name should be limits\n";
  if (std::string faults = check_limits(value, name); !faults.empty()) return faults;
  Limits others = limits_from_json(json::serialize(value)), quota;
  split_off_quota(others, quota);
  return others.empty() ? "" : others.begin()->first + " belongs to the component vhost-limits\n";
}

// ---- all ----

struct Component {
  std::string_view name;
  std::string (*check)(const json::value& value, const std::string& name);
};
constexpr Component kComponents[] = {
    {"federation-upstream", check_upstream},
    {"federation-upstream-set", check_upstream_set},
    {"shovel", check_shovel},
    {kThresholdComponent, check_threshold},
    {"vhost-limits", check_limits},
    {kQuotaComponent, check_stored_quota},
};

const Component* find_component(std::string_view name) {
  const auto found = std::ranges::find(kComponents, name, &Component::name);
  return found == std::end(kComponents) ? nullptr : found;
}

}  // namespace

bool is_parameter_component(std::string_view name) {
  return find_component(name) != nullptr;
}

std::optional<std::string> check_parameter(const ParameterRecord& parameter) {
  if (parameter.component == "policy" || parameter.component == "operator_policy") {
    return "policies may not be set using this method\n";
  }
  const Component* component = find_component(parameter.component);
  if (!component) return "component " + parameter.component + " not found\n";
  boost::system::error_code code;
  const json::value value = json::parse(parameter.value, code);
  if (code) return "the value is not JSON: " + code.message() + "\n";
  std::string faults = component->check(value, parameter.name);
  return faults.empty() ? std::nullopt : std::optional(std::move(faults));
}

Limits limits_from_json(std::string_view value) {
  Limits limits;
  const json::value parsed = json::parse(value);
  if (!parsed.is_object()) return limits;
  for (const auto& [key, limit] : parsed.as_object()) {
    limits[std::string(key)] = limit.as_int64();
  }
  return limits;
}

amqp::Value parameter_value_of(const ParameterRecord& parameter) {
  boost::system::error_code ignored;
  json::object whole;
  whole["value"] = json::parse(parameter.value, ignored);
  JsonErrors errors;
  const amqp::Table table = table_from_json(whole, JsonPlace(), errors);
  return table.empty() ? amqp::Value{} : table.begin()->second;
}

std::vector<AmqpUri> uris_in(const amqp::Table& definition, const std::string& end,
                             std::string_view usual_vhost) {
  const amqp::Value* given = definition.find(end + "uri");
  const amqp::Value* protocol = definition.find(end + "protocol");
  std::vector<AmqpUri> uris;
  if (!given) return uris;
  for (const amqp::Value& each : given->as_array() ? *given->as_array() : amqp::Array{*given}) {
    auto uri = each.as_string() ? parse_amqp_uri(*each.as_string(), usual_vhost) : std::nullopt;
    if (uri && protocol && *protocol == amqp::Value::text("local")) uri->host.clear();
    if (uri) uris.push_back(std::move(*uri));
  }
  return uris;
}

amqp::Value without_secrets(const amqp::Value& value) {
  if (const amqp::Table* table = value.as_table()) {
    amqp::Table shown;
    for (const auto& [key, each] : *table) shown.append(key, without_secrets(each));
    return amqp::Value::table(std::move(shown));
  }
  if (const amqp::Array* array = value.as_array()) {
    amqp::Array shown;
    std::ranges::transform(*array, std::back_inserter(shown), without_secrets);
    return amqp::Value::array(std::move(shown));
  }
  const auto uri = value.as_string() ? parse_amqp_uri(*value.as_string()) : std::nullopt;
  return uri ? amqp::Value::text(uri->shown) : value;
}

}  // namespace coney
