#pragma once
// Erlang terms and calls as text has them, as far as advanced.config and `coneyctl eval` need them:
// literals, lists, tuples, maps, binaries, variables and matches, calls of functions, sums and
// case expressions. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace coney::erlang {

struct Term {
  enum class Kind : std::uint8_t {
    kAtom,
    kInteger,
    kFloat,
    kString,  // "text"
    kBinary,  // <<"text">>
    kList,
    kTuple,
    kMap,   // Each element is a tuple of a key and a value.
    kCall,  // module:function(elements); the module may be missing
    kSum,   // elements[0] text elements[1], where text is +, - or *
    kVariable,
    kMatch,  // elements[0] = elements[1]
    kCase,   // elements[0] is the subject. Each further element is a tuple of a pattern and a body.
  };

  Kind kind = Kind::kAtom;
  std::string text;  // of an atom, a string or a binary; the function; the operator
  std::string module;
  std::int64_t integer = 0;
  double real = 0;
  std::vector<Term> elements;
  std::size_t position = 0;  // The offset of the term in the parsed text. Comparisons ignore it.

  bool operator==(const Term& other) const;
};

Term atom(std::string_view text);
Term integer(std::int64_t value);
Term binary(std::string_view text);
Term list(std::vector<Term> elements);
Term tuple(std::vector<Term> elements);

// Where a text ceases to be Erlang that can be read here.
struct SyntaxFault {
  std::size_t position = 0;  // of the character
  std::string what;
};

// Expressions with commas in between; the dot at the end may be missing.
std::variant<std::vector<Term>, SyntaxFault> parse_expressions(std::string_view text);

// Reads the result of Erlang's term_to_binary(), if it consists of atoms, integers of 32 bits,
// strings, binaries, lists, tuples and maps.
std::optional<Term> decode_external(std::string_view bytes);

}  // namespace coney::erlang
