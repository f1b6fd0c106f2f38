#include "mgmt-ui/features/findings/queue_names.h"

#include <algorithm>
#include <string>
#include <utility>

namespace coney::management::findings {
namespace {

// Both "orders.error" and "ordersErrorQueue" have the word "error".
bool has_word(std::string_view name, std::initializer_list<std::string_view> words) {
  std::string word;
  const auto end_word = [&] { return std::ranges::count(words, std::exchange(word, {})) != 0; };
  bool follows_small = false;
  for (const char letter : name) {
    const bool is_small = letter >= 'a' && letter <= 'z';
    const bool is_capital = letter >= 'A' && letter <= 'Z';
    if (!is_small && (!is_capital || follows_small) && end_word()) return true;
    if (is_small || is_capital) word += is_small ? letter : static_cast<char>(letter - 'A' + 'a');
    follows_small = is_small;
  }
  return end_word();
}

bool has_part(std::string_view name, std::initializer_list<std::string_view> parts) {
  const auto small = [](char letter) {
    return letter >= 'A' && letter <= 'Z' ? letter - 'A' + 'a' : letter;
  };
  return std::ranges::any_of(parts, [&](std::string_view part) {
    return std::search(name.begin(), name.end(), part.begin(), part.end(),
                       [&](char one, char other) { return small(one) == other; }) != name.end();
  });
}

}  // namespace

// Spring has no fixed name, MassTransit appends _error and _skipped, and NServiceBus uses "error".
bool is_named_for_errors(std::string_view name) {
  return has_word(name, {"error", "errors", "skipped", "dead", "poison", "parked"}) ||
         has_part(name, {"dlq", "deadletter", "deadqueue", "errorqueue", "parkinglot"});
}

bool is_named_for_failures(std::string_view name) {
  return is_named_for_errors(name) || has_word(name, {"fail", "fails"}) ||
         has_part(name, {"dlx", "failed", "failure", "parking"});
}

bool is_named_for_waiting(std::string_view name) {
  return has_part(name, {"retry", "retries", "delay", "wait", "backoff", "schedule"});
}

}  // namespace coney::management::findings
