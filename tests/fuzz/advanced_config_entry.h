#pragma once
#include <string_view>

#include "broker/config/advanced/advanced_config.h"
#include "broker/config/advanced/erlang_arguments.h"
#include "broker/config/config_key.h"
#include "tests/fuzz/check.h"

namespace coney::fuzz {

// The text of advanced.config: every setting that comes of it has a row, and every message a line.
// The readers of Erlang's arguments and of its binary terms get the same text.
inline void advanced_config(std::string_view input) {
  using amqp::fuzz::check;
  ConfFile files;
  erlang::decode_external(input);
  for (const auto& flag : advanced::split_erlang_arguments(input))
    check(!flag.name.empty() || !flag.values.empty(), "an Erlang argument has a word");
  // A decoder may name any file, and ask for millions of iterations.
  if (input.find("passphrase") != input.npos) return;
  advanced::add_terms(std::array{advanced::parse_term_file(input, "fuzz", files.errors)}, files);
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
