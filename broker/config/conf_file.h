#pragma once
// The text of a rabbitmq.conf: `key = value` lines, `#` comments, `include FILES`; values in single
// quotes when they have a `#` or outer blanks, between ''' when they have quotes or lines. UTF-8,
// or UTF-16 as some editors save it. Pure; any thread; any bytes give settings and errors, nothing
// throws.

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/table.h"
#include "broker/base/erlang/term.h"

namespace coney {

// Something to tell the user. `where` is "file:line", a variable's or a flag's name, or empty.
struct Diagnostic {
  std::string where;
  std::string message;

  bool operator==(const Diagnostic&) const = default;
};

// "where: message"
std::string to_string(const Diagnostic& diagnostic);

using Environment = std::map<std::string, std::string, std::less<>>;

// Returns an empty text if the variable is not set.
std::string variable_in(const Environment& environment, std::string_view name);

// Reading ends at these limits, so that a wrong file is refused quickly.
inline constexpr std::size_t kMostSettings = 20'000, kMostErrors = 100, kLongestConfigKey = 1000;

struct Setting {
  enum class Kind : unsigned char {
    kPlain,
    kQuoted,
    kLiteral,  // `$(...)` in the value is not substituted.
    kInclude,  // no setting: `value` says which files belong here
  };
  std::string where;
  std::string key;    // as written, `\.` for a dot inside of a segment
  std::string value;  // as written, see conf_value.h
  Kind kind = Kind::kPlain;
};

struct ConfFile {
  std::vector<std::string> paths;  // of the files that were read
  std::vector<Setting> settings;   // in the order of the lines
  std::vector<Diagnostic> warnings;
  std::vector<Diagnostic> errors;
  std::map<std::string, amqp::Table> shovels;  // From advanced.config; see Config::static_shovels.
  std::map<std::string, erlang::Term> ldap_queries;  // From advanced.config.
  // By key. Each is an error if its backend turns out to be in use, and otherwise a warning.
  std::vector<std::pair<std::string, Diagnostic>> backend_faults;
  erlang::Term decoder;  // The term `config_entry_decoder`; see encrypted_value.h.
  // The place of the Erlang argument that asks for TLS between nodes, or empty.
  std::string asks_for_link_tls;
};

// `name` is for messages only.
ConfFile parse_conf(std::string_view text, std::string_view name);

}  // namespace coney
