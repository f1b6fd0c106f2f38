#include "broker/config/advanced/term_source.h"

#include "broker/config/advanced/term_values.h"
#include "broker/config/plain_text.h"
#include "broker/config/text_encoding.h"
#include "broker/config/text_file.h"

namespace coney::advanced {

std::string TermSource::place(std::size_t position) const {
  if (line_starts.empty()) return name;
  return fmt::format("{}:{}", name,
                     std::ranges::upper_bound(line_starts, position) - line_starts.begin());
}

TermSource parse_term_file(std::string_view bytes, const std::string& name,
                           std::vector<Diagnostic>& errors) {
  std::string buffer;
  const std::string text = with_line_feeds(without_mark(bytes, buffer));
  TermSource source{.name = name, .line_starts = {0}};
  for (std::size_t at = 0; (at = text.find('\n', at)) != text.npos;)
    source.line_starts.push_back(++at);
  const auto fail = [&](std::size_t position, std::string message) {
    errors.push_back({source.place(position), std::move(message)});
    return source;
  };
  if (const auto fault = encoding_fault(text)) return fail(fault->offset, fault->message);
  if (after_comments(text, '%').empty()) return source;
  auto parsed = erlang::parse_expressions(text);
  if (const auto* fault = std::get_if<erlang::SyntaxFault>(&parsed))
    return fail(fault->position, "syntax error: " + fault->what);
  auto& terms = std::get<std::vector<Term>>(parsed);
  if (terms.size() != 1 || !is_list(terms[0]))
    return fail(terms.back().position, "expected one list of applications");
  source.applications = std::move(terms[0]);
  return source;
}

TermSource read_term_file(const std::string& path, std::vector<Diagnostic>& errors) {
  const FileText read = read_text_file(path);
  if (!read.error.empty()) errors.push_back({path, read.error});
  return parse_term_file(read.text, path, errors);
}

}  // namespace coney::advanced
