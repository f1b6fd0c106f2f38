#include "broker/topology/without_effect.h"

#include "broker/topology/amqp10_property.h"
#include "broker/topology/parameter_component.h"

namespace coney {
namespace {

std::string named(std::string_view what, const std::string& name, const std::string& vhost) {
  return std::string(what) + " '" + name + "' in vhost '" + vhost + "'";
}

// The entries that an end of AMQP 1.0 cannot apply, as "'a' of dest-properties".
std::string unusable_entries(const amqp::Value& shovel) {
  const auto table_at = [&shovel](std::string_view key, std::string_view protocol_key) {
    const amqp::Table* all = shovel.as_table();
    const amqp::Value* protocol = all ? all->find(protocol_key) : nullptr;
    const amqp::Value* value =
        protocol && *protocol == amqp::Value::text("amqp10") ? all->find(key) : nullptr;
    return value && value->as_table() ? *value->as_table() : amqp::Table();
  };
  std::string entries;
  for (const auto& [name, value] : table_at("src-consumer-args", "src-protocol")) {
    if (name != "x-priority" && name != "x-stream-offset")
      entries += ", '" + name + "' of src-consumer-args";
  }
  for (const auto& [name, text] : table_at("dest-properties", "dest-protocol")) {
    if (!text.as_string() || !amqp10_property(name, *text.as_string()))
      entries += ", '" + name + "' of dest-properties";
  }
  return entries.empty() ? entries : entries.substr(2);
}

}  // namespace

std::optional<std::string> why_without_effect(const ParameterRecord& parameter) {
  const std::string& component = parameter.component;
  if (component == "shovel") {
    const std::string entries = unusable_entries(parameter_value_of(parameter));
    if (entries.empty()) return std::nullopt;
    return named("shovel", parameter.name, parameter.vhost) +
           " runs without what AMQP 1.0 cannot express: " + entries;
  }
  if (is_parameter_component(component)) return std::nullopt;
  return named("parameter", parameter.name, parameter.vhost) + " has no effect: component " +
         component + " is not known here";
}

}  // namespace coney
