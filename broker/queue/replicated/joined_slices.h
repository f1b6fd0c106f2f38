#pragma once
// A queue answers a browse with one chunk from its disk at most, and a chunk may hold one message.
// A reader on another node would then need a round trip for each commit, and could fall behind the
// writers without end. So a leader joins small slices before it answers.

#include <functional>

#include "broker/queue/interfaces/browsing.h"

namespace coney {

using SliceSource = std::function<void(const BrowseCall&, BrowseThen)>;

// Joins slices until they fill the call's limits, or until 64 have been read. A slice that fails is
// left to the next call, unless it is the first. The result has its messages in the call's order.
void join_slices(SliceSource source, const BrowseCall& call, BrowseThen then);

}  // namespace coney
