#pragma once
// What stands for something else in a value of a file: `$(NAME)` for an environment variable or
// another key, wherever that is set, and `$(<FILE)`, as the whole value, for what a file beside the
// configuration holds. Reads these files; called once, before threads.

#include <span>
#include <string>
#include <vector>

#include "broker/config/conf_file.h"

namespace coney {

struct ExpandedValue {
  std::string value;
  std::string error;  // a sentence; empty: none
};

// Returns a value for each setting. `settings` must be all that there are.
std::vector<ExpandedValue> expand_values(std::span<const Setting> settings,
                                         const Environment& environment);

}  // namespace coney
