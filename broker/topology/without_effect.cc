#include "broker/topology/without_effect.h"

#include "broker/topology/parameter_component.h"

namespace coney {
namespace {

std::string named(std::string_view what, const std::string& name, const std::string& vhost) {
  return std::string(what) + " '" + name + "' in vhost '" + vhost + "'";
}

}  // namespace

std::optional<std::string> why_without_effect(const ParameterRecord& parameter) {
  const std::string& component = parameter.component;
  if (component == "shovel" && speaks_amqp10(parameter_value_of(parameter))) {
    return named("shovel", parameter.name, parameter.vhost) +
           " does not run: this broker does not speak AMQP 1.0";
  }
  if (is_parameter_component(component)) return std::nullopt;
  return named("parameter", parameter.name, parameter.vhost) + " has no effect: component " +
         component + " is not known here";
}

}  // namespace coney
