#pragma once
// Prints Erlang terms for `eval`. Pure.

#include <string>

#include "broker/base/erlang/term.h"

namespace coney::cli {

using erlang::atom;
using erlang::binary;
using erlang::integer;
using erlang::list;
using erlang::parse_expressions;
using erlang::SyntaxFault;
using erlang::Term;
using erlang::tuple;

// As the Erlang shell prints it.
std::string to_text(const Term& term);

}  // namespace coney::cli
