#pragma once
// Which dead letters of a queue are meant. Pure.

#include "broker/model/dead_letter/death.h"
#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/features/messages/replay/replay_task.h"

namespace coney::management {

inline constexpr std::size_t kMostDeadLetterGroups = 1000;

// In milliseconds. A publisher can write any time into the header.
inline std::int64_t died_at(const LastDeath& death) {
  return static_cast<std::int64_t>(std::min<std::uint64_t>(death.time, UINT32_MAX)) * 1000;
}

class DeadLetterSelection final : public ReplayTask {
 public:
  // Reads "groups": [{"origin", "reason", "from", "to"}, ...]. A field that is missing matches
  // everything, and so does a missing list. Faults go to the body.
  static DeadLetterSelection read(JsonBody& body);
  std::optional<WayBack> select(const BrowsedMessage& browsed) override;

 private:
  struct Group {
    std::optional<std::string> origin, reason;
    std::int64_t from = 0, to = INT64_MAX;

    bool take(std::string_view key, const boost::json::value& value);
  };

  bool contains(const LastDeath& death) const;

  std::vector<Group> groups_;
};

}  // namespace coney::management
