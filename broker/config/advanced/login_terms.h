#pragma once
// Translates those terms of the login backends in advanced.config whose shape differs from that of
// their keys. Pure.

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/erlang/term.h"

namespace coney::advanced {

using KeysAndValues = std::vector<std::pair<std::string, std::string>>;

// Returns the settings that the term stands for, or nullopt if it is no such term.
std::optional<KeysAndValues> login_settings_of(const std::string& key, const erlang::Term& term);

}  // namespace coney::advanced
