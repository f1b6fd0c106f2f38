#include "mgmt-ui/cli/erlang/term.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/model/arguments/erlang_term.h"

namespace coney::cli {
namespace {

bool is_plain_atom(std::string_view text) {
  const auto is_name = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
           c == '@';
  };
  return !text.empty() && text.front() >= 'a' && text.front() <= 'z' &&
         std::ranges::all_of(text, is_name);
}

std::string atom_text(std::string_view text) {
  if (is_plain_atom(text)) return std::string(text);
  std::string quoted = "'";
  for (const char c : text) {
    if (c == '\'' || c == '\\') quoted += '\\';
    quoted += c;
  }
  return quoted + "'";
}

std::string joined(const std::vector<Term>& elements) {
  std::string text;
  for (const Term& element : elements) text += (text.empty() ? "" : ",") + to_text(element);
  return text;
}

std::string map_text(const Term& map) {
  std::string text;
  for (const Term& pair : map.elements) {
    if (!text.empty()) text += ',';
    text.append(to_text(pair.elements[0])).append(" => ").append(to_text(pair.elements[1]));
  }
  return "#{" + text + "}";
}

std::string real_text(double value) {
  std::string text = fmt::format("{}", value);
  if (text.find_first_of(".en") == text.npos) text += ".0";
  return text;
}

std::string case_text(const Term& choice) {
  std::string text = "case " + to_text(choice.elements[0]) + " of ";
  for (const Term& clause : std::span(choice.elements).subspan(1))
    text += to_text(clause.elements[0]) + " -> " + to_text(clause.elements[1]) + "; ";
  return text.replace(text.size() - 2, 2, " end");
}

}  // namespace

std::string to_text(const Term& term) {
  switch (term.kind) {
    case Term::Kind::kAtom:
      return atom_text(term.text);
    case Term::Kind::kInteger:
      return std::to_string(term.integer);
    case Term::Kind::kFloat:
      return real_text(term.real);
    case Term::Kind::kString:
      return erlang_string(term.text);
    case Term::Kind::kBinary:
      return erlang_binary(term.text);
    case Term::Kind::kList:
      return "[" + joined(term.elements) + "]";
    case Term::Kind::kTuple:
      return "{" + joined(term.elements) + "}";
    case Term::Kind::kMap:
      return map_text(term);
    case Term::Kind::kCall:
      return (term.module.empty() ? "" : atom_text(term.module) + ":") + atom_text(term.text) +
             "(" + joined(term.elements) + ")";
    case Term::Kind::kSum:
      return to_text(term.elements[0]) + term.text + to_text(term.elements[1]);
    case Term::Kind::kVariable:
      return term.text;
    case Term::Kind::kMatch:
      return to_text(term.elements[0]) + " = " + to_text(term.elements[1]);
    case Term::Kind::kCase:
      return case_text(term);
  }
  return {};
}

}  // namespace coney::cli
