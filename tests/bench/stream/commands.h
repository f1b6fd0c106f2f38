#pragma once
// The subcommands of coney-stream-bench. Each throws Failure.

#include "tests/bench/report.h"
#include "tests/bench/stream/options.h"

namespace bench::stream {

// Logs in, and reports the broker's product and version.
Report run_identify(const Target& target);
// Returns when the broker advertises the new stream's leader and followers.
Report run_create(const Target& target, const CreateOptions& options);
Report run_delete(const Target& target);
// Publishes at the leader, and measures from the first frame to the last confirm.
Report run_publish(const Target& target, const PublishOptions& options);
// Reads the whole stream at a follower, if it has one, and again until the time is over.
Report run_read(const Target& target, const ReadOptions& options);

}  // namespace bench::stream
