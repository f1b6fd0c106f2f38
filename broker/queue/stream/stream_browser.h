#pragma once
// Reads slices of a stream from its chunks and then from its tail. No client ever holds a message
// of a stream, so all messages count as ready. Used on the stream's shard.

#include "broker/queue/interfaces/browsing.h"
#include "broker/queue/stream/run_pages.h"

namespace coney {

class StreamQueue;

// Other replicas get runs as they are stored. A run is given whole if the call wants any of its
// offsets.
void browse_stored(StreamQueue& stream, const BrowseCall& call, const BrowseThen& then);
// All other callers get the messages in the runs.
void browse_unpacked(StreamQueue& stream, const RunPages& runs, const BrowseCall& call,
                     BrowseThen then);

}  // namespace coney
