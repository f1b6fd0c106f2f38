#pragma once
// What the name of a queue or an exchange says about its part in the handling of failures. The
// findings and the inbox share these rules, which docs/dead-letters.md states. Pure.

#include <string_view>

namespace coney::management::findings {

bool is_named_for_errors(std::string_view name);
// This includes words that also occur in the names of ordinary events, such as "payment.failed".
bool is_named_for_failures(std::string_view name);
bool is_named_for_waiting(std::string_view name);

}  // namespace coney::management::findings
