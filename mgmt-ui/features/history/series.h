#pragma once
// The objects that have a stored history, and their ids in the file. Pure.

#include "persistence/history/frame.h"

namespace coney::management {

enum class SeriesKind : char { kQueue = 'q', kVhost = 'v', kNode = 'n', kCluster = 'c' };

// The hash is cryptographic, so that no user can name a queue to share the id of another's queue.
history::SeriesId series_id(SeriesKind kind, std::string_view vhost = {},
                            std::string_view name = {});

}  // namespace coney::management
