#pragma once
// What is known of a stream and of its consumers of the stream protocol at one moment, and who
// among them has a place in it. Pure; durations are milliseconds, and times are milliseconds since
// 1970.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "mgmt-ui/features/findings/subscription_progress.h"
#include "persistence/groups/stream_tracking.h"

namespace coney::management::findings {

struct RetentionLimit {
  double value = 0;
  bool is_argument = false;  // The stream was declared with it, so no policy can raise it.
};

struct WatchedSubscription {
  std::string name{};   // Its property `name`, which not every client sends.
  std::string label{};  // For a sentence about one without a name.
  bool is_standby = false, has_filter = false;
  Progress progress{};
};

// The last subscription that had a certain name.
struct FormerSubscription {
  double ago = 0;
  bool had_filter = false;
};

struct FormerFirstOffset {
  double ago = 0;
  std::uint64_t offset = 0;
};

struct WatchedStream {
  std::string vhost{}, name{};
  double now = 0;
  std::optional<RetentionLimit> max_age{}, max_bytes{};
  std::uint64_t first = 0, end = 0;  // It holds the offsets in [first, end).
  double bytes = 0;
  std::uint64_t segments = 0;                      // The full ones. Retention deletes only these.
  double publish_rate = 0;                         // Messages a second, within the last minute.
  std::map<std::uint64_t, double> arrivals{};      // The times of some messages, by offset.
  std::vector<FormerFirstOffset> former_firsts{};  // The oldest comes first.
  std::vector<WatchedSubscription> subscriptions{};
  std::map<std::string, FormerSubscription> former_subscriptions{};  // By name.
  std::vector<TrackedValue> offsets{};

  // The messages from this offset on that the stream holds.
  std::uint64_t lag_of(std::uint64_t next) const;
};

// A consumer that would go on reading at `next`, which only for a stored offset may lie before the
// stream's first offset. The pointers lead into the WatchedStream.
struct ReadingPlace {
  std::uint64_t next = 0;
  const WatchedSubscription* subscription = nullptr;  // Null if the consumer is away.
  const TrackedValue* stored = nullptr;               // Null if it is running.
};

// Returns the active subscriptions and the stored offsets of absent consumers, the hindmost first.
// Consumers with a filter are left out, because they may want none of the messages before them.
std::vector<ReadingPlace> places_in(const WatchedStream& stream);
// Of the absent consumers among these; nullopt if there are none.
std::optional<std::uint64_t> largest_stored_lag(const WatchedStream& stream);

}  // namespace coney::management::findings
