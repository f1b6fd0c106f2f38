#pragma once
// Splits an SQL filter or a JMS selector into tokens. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/model/filter/message_operands.h"
#include "broker/model/filter/operand.h"

namespace coney::filtering {

// These limits are RabbitMQ's.
inline constexpr std::size_t kMostSqlCharacters = 4096, kMostSqlTokens = 200;

struct SqlToken {
  enum class Kind : std::uint8_t {
    kEnd,
    kSymbol,  // `text` is an operator, or a keyword in capitals.
    kScalar,  // `value` is a number or a boolean.
    kString,  // `text` has no quotes.
    kBinary,
    kField,
    kApplicationProperty,  // `text` is its name.
  };
  Kind kind = Kind::kEnd;
  std::string text{};
  Operand value{};
  Field field{};
  std::size_t offset = 0;  // In bytes.
};

// Returns nullopt, or what is wrong. The last token is kEnd.
std::optional<std::string> split_sql(std::string_view sql, Dialect dialect,
                                     std::vector<SqlToken>& tokens);

// "it has PROBLEM at offset 7"
std::string problem_at(std::string_view problem, std::size_t offset);
bool has_control_character(std::string_view text);

}  // namespace coney::filtering
