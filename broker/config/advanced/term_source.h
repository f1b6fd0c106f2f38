#pragma once
// Settings in Erlang terms, from advanced.config, rabbitmq.config or an Erlang argument.

#include <string>
#include <string_view>
#include <vector>

#include "broker/config/conf_file.h"

namespace coney::advanced {

struct TermSource {
  std::string name;  // Of the file or the variable.
  erlang::Term applications = erlang::list({});
  // The source is dropped, with a warning, if an earlier one has set any of its keys.
  bool yields = false;
  std::vector<std::size_t> line_starts{};  // Empty for a variable.

  // Returns "name:line" for a Term::position.
  std::string place(std::size_t position) const;
};

// If the text is faulty, the source is empty, and `errors` gets the reason. Pure.
TermSource parse_term_file(std::string_view bytes, const std::string& name,
                           std::vector<Diagnostic>& errors);
TermSource read_term_file(const std::string& path, std::vector<Diagnostic>& errors);

}  // namespace coney::advanced
