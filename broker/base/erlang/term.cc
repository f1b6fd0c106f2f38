#include "broker/base/erlang/term.h"

#include <tuple>

namespace coney::erlang {

bool Term::operator==(const Term& other) const {
  return std::tie(kind, text, module, integer, real, elements) ==
         std::tie(other.kind, other.text, other.module, other.integer, other.real, other.elements);
}

Term atom(std::string_view text) {
  return {.kind = Term::Kind::kAtom, .text = std::string(text)};
}
Term integer(std::int64_t value) {
  return {.kind = Term::Kind::kInteger, .text = {}, .module = {}, .integer = value};
}
Term binary(std::string_view text) {
  return {.kind = Term::Kind::kBinary, .text = std::string(text)};
}
Term list(std::vector<Term> elements) {
  Term term{.kind = Term::Kind::kList};
  term.elements = std::move(elements);
  return term;
}
Term tuple(std::vector<Term> elements) {
  Term term{.kind = Term::Kind::kTuple};
  term.elements = std::move(elements);
  return term;
}

}  // namespace coney::erlang
