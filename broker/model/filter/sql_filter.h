#pragma once
// Compiles an SQL filter or a JMS selector. Pure.
//
//   condition   conjunction {OR conjunction}
//   conjunction negation {AND negation}
//   negation    NOT negation | predicate
//   predicate   name IS [NOT] NULL | sum [comparison sum | [NOT] test]
//   test        LIKE string [ESCAPE string] | IN (sum {, sum}) | BETWEEN sum AND sum
//   sum         product {+|- product}
//   product     signed {*|/|% signed}
//   signed      [+|-] primary
//   primary     literal | name | UTC() | (condition)
//
// Only Dialect::kAmqp has UTC(). Only kJms has BETWEEN and several signs in a row, and it refuses
// a literal or a result of the wrong type, such as the number in `1 AND x`.

#include <optional>
#include <string>
#include <string_view>

#include "broker/model/filter/condition.h"

namespace coney::filtering {

// Parentheses, NOT and signs count as one level each.
inline constexpr int kMostSqlDepth = 100;

// Returns nullopt, or what is wrong; `condition` must not be run then. A selector that is only
// white space adds nothing.
std::optional<std::string> add_sql_filter(Condition& condition, std::string_view sql,
                                          Dialect dialect);

}  // namespace coney::filtering
