#pragma once
// Translates the Erlang terms of advanced.config into the settings that they stand for, so that the
// configuration table checks them like any others. A term without such a setting gives a warning,
// or an error if it concerns access or encryption. No message repeats a value. Pure.

#include <string>
#include <string_view>

#include "broker/config/conf_file.h"

namespace coney {

// Adds the file's content to `files`. As in RabbitMQ, it takes precedence over what `files` has,
// and a list replaces the whole list. `name` is for messages only.
void add_advanced_config(std::string_view text, const std::string& name, ConfFile& files);

}  // namespace coney
