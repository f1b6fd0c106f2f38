#pragma once
// What definitions of RabbitMQ may bring that is kept here, exported again and does nothing.

#include <optional>
#include <string>

#include "persistence/definitions/records.h"

namespace coney {

// A sentence that names it and says why; none: it has an effect.
std::optional<std::string> why_without_effect(const ParameterRecord& parameter);

}  // namespace coney
