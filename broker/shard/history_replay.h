#pragma once
// Gives what an exchange of type x-recent-history remembers to the destination of a new binding.
// Used on the shard's thread.

#include <functional>

#include "persistence/definitions/records.h"

namespace coney {

class Shard;

// `then` is called once the destination has it, maybe at once.
void replay_history(Shard& shard, const BindingRecord& binding, std::function<void()> then);

}  // namespace coney
