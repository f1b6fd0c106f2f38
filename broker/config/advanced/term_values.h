#pragma once
// Reads the values of Erlang terms in advanced.config. Pure.

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>

#include "broker/base/erlang/term.h"

namespace coney::advanced {

using erlang::Term;

inline bool is_list(const Term& term) {
  return term.kind == Term::Kind::kList || term.kind == Term::Kind::kMap;
}

inline bool is_tuple(const Term& term, std::size_t size) {
  return term.kind == Term::Kind::kTuple && term.elements.size() == size;
}

// Whether the term is {name, Value}.
inline bool is_property(const Term& term) {
  return is_tuple(term, 2) && term.elements[0].kind == Term::Kind::kAtom;
}

// Returns the value of the list's first {name, Value}, or null.
inline const Term* find_property(const Term& list, std::string_view name) {
  for (const Term& each : list.elements) {
    if (is_property(each) && each.elements[0].text == name) return &each.elements[1];
  }
  return nullptr;
}

inline bool is_text(const Term& term) {
  using enum Term::Kind;
  return term.kind == kAtom || term.kind == kString || term.kind == kBinary;
}

// Returns the value as rabbitmq.conf would have it, or nullopt if the term is not a single value.
inline std::optional<std::string> plain_value(const Term& term) {
  if (is_text(term)) return term.text;
  if (term.kind == Term::Kind::kInteger) return std::to_string(term.integer);
  if (term.kind == Term::Kind::kFloat) return fmt::format("{}", term.real);
  const auto is_integer = [](const Term& part) { return part.kind == Term::Kind::kInteger; };
  const bool is_ipv4 = is_tuple(term, 4), is_ipv6 = is_tuple(term, 8);
  if (!(is_ipv4 || is_ipv6) || !std::ranges::all_of(term.elements, is_integer)) return std::nullopt;
  std::string address;
  for (const Term& part : term.elements) {
    if (!address.empty()) address += is_ipv4 ? '.' : ':';
    address += is_ipv4 ? std::to_string(part.integer) : fmt::format("{:x}", part.integer);
  }
  return address;
}

}  // namespace coney::advanced
