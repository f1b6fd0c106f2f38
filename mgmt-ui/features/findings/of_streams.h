#pragma once
// The rule for consumers that retention threatens or has overtaken. Pure.

#include "mgmt-ui/features/findings/finding.h"
#include "mgmt-ui/features/findings/watched_stream.h"

namespace coney::management::findings {

// If this is false, check_retention() finds nothing, whatever the consumers do. It needs no stored
// offsets, and of the arrivals at most that of the first message.
bool is_near_retention(const WatchedStream& stream);
// The few messages whose arrivals check_retention() uses. A missing arrival causes no finding.
std::vector<std::uint64_t> offsets_to_date(const WatchedStream& stream);
// A stream gets at most one finding of each kind, which is about its worst case and lists others.
void check_retention(const WatchedStream& stream, Findings& found);
// Returns such a finding for a user who may not learn the names of the stream's consumers.
Finding without_consumer_names(Finding finding);

}  // namespace coney::management::findings
