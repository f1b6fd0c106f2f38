#pragma once
// Translates a static shovel of advanced.config. Pure.

#include <string>
#include <variant>

#include "amqp/table.h"
#include "broker/base/erlang/term.h"

namespace coney::advanced {

// Returns the definition as Config::static_shovels has it, or the reason why Coney cannot run the
// shovel. The reason has no values, because URIs contain passwords.
std::variant<amqp::Table, std::string> static_shovel_of(const erlang::Term& properties);

}  // namespace coney::advanced
