#pragma once
// Only for the shard's own files.

#include "broker/shard/shard.h"

namespace coney {

// `visit` may have connections removed at the end of the turn, and may not add any.
template <typename Visit>
void Shard::for_each_connection(Visit visit) {
  for (ConnectionSlot& slot : connections_) {
    if (slot.client) visit(*slot.client);
  }
  for (const auto& [id, guest] : guests_) visit(*guest);
}

}  // namespace coney
