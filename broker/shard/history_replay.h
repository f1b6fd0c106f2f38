#pragma once
// Replays the messages that an x-recent-history exchange remembers to the destination of a new
// binding. Used on the shard's thread.

#include <functional>

#include "persistence/definitions/records.h"

namespace coney {

class Shard;

// `then` is called once the destination has the messages, possibly before the function returns.
void replay_history(Shard& shard, const BindingRecord& binding, std::function<void()> then);

}  // namespace coney
