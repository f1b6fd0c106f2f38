#pragma once
// Recognises parameters from RabbitMQ's definitions that Coney stores and exports, but ignores.

#include <optional>
#include <string>

#include "persistence/definitions/records.h"

namespace coney {

// Returns a text that names the parameter and says why it has no effect, or nullopt if it has one.
std::optional<std::string> why_without_effect(const ParameterRecord& parameter);

}  // namespace coney
