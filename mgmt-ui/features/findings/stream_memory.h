#pragma once
// What a node remembers of one stream between two looks at it: the progress of its subscriptions,
// the names of former ones, and where the stream began. Pure; times are milliseconds of a steady
// clock.

#include <map>
#include <string>
#include <string_view>

#include "broker/base/ids.h"
#include "broker/model/stats/stream_client_state.h"
#include "mgmt-ui/features/findings/watched_stream.h"

namespace coney::management::findings {

class StreamMemory {
 public:
  struct Round {
    std::uint64_t at = 0;
    std::uint64_t first = 0, end = 0;  // The stream's offsets.
    std::uint64_t bytes = 0;
  };

  // A round notes every subscription of the stream, and end_round() forgets all others.
  // `client` names the connection in sentences.
  void note(const Round& round, ConnectionId connection, std::string_view client,
            const StreamSubscriptionState& subscription);
  void end_round(std::uint64_t at);
  // Keeps two values an hour, for a little more than a day.
  void note_first_offset(std::uint64_t at, std::uint64_t offset);

  // The largest lag of an active subscription without a filter; nullopt if there is none.
  std::optional<std::uint64_t> largest_lag() const;
  // Sets the subscriptions, the former subscriptions and the former first offsets.
  void recall(std::uint64_t now, WatchedStream& to) const;

 private:
  static constexpr std::size_t kMostFormerNames = 256;

  struct Subscription {
    WatchedSubscription facts;
    SubscriptionProgress progress;
    std::uint64_t noted_at = 0, lag = 0;
  };
  struct FormerName {
    std::uint64_t left_at = 0;
    bool had_filter = false;
  };

  void remember_name(const Subscription& subscription);

  std::map<std::pair<ConnectionId, std::uint32_t>, Subscription> subscriptions_;
  std::map<std::string, FormerName> former_names_;
  std::vector<std::pair<std::uint64_t, std::uint64_t>> first_offsets_;  // Time and offset.
};

}  // namespace coney::management::findings
