#pragma once
// What the leader of a queue knows about one member of the queue's Raft group.

#include <cstdint>

#include "persistence/stored_ids.h"

namespace coney {

struct ReplicaState {
  // A kCurrent replica has everything that was committed this many milliseconds ago.
  static constexpr std::uint64_t kLongestLag = 3000;

  enum class Progress : std::uint8_t {
    kBehind,
    kCurrent,   // The replica lacks only the latest entries, as is usual under load.
    kComplete,  // The replica has all committed entries on its disk.
  };

  MemberId id{};
  bool votes = false;
  Progress progress = Progress::kBehind;

  bool operator==(const ReplicaState&) const = default;
};

}  // namespace coney
