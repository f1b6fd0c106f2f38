#pragma once
#include <string_view>

#include "broker/config/advanced/advanced_config.h"
#include "broker/config/config_key.h"
#include "tests/fuzz/check.h"

namespace coney::fuzz {

// The text of advanced.config: every setting that comes of it has a row, and every message a line.
inline void advanced_config(std::string_view input) {
  using amqp::fuzz::check;
  ConfFile files;
  add_advanced_config(input, "fuzz", files);
  for (const Setting& setting : files.settings) {
    const auto match = find_key(setting.key);
    check(match && match->row, "a setting has a row in the table");
  }
  for (const auto& diagnostics : {files.errors, files.warnings}) {
    for (const Diagnostic& each : diagnostics) {
      check(each.where.starts_with("fuzz:") && !each.message.empty(), "a message has a line");
    }
  }
}

}  // namespace coney::fuzz
