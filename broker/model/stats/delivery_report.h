// What a queue's groups, rate and delivery times hold back.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/ids.h"

namespace coney {

struct GroupReport {
  std::string key;              // Its first 255 bytes. It is empty if it is only on disk.
  std::uint64_t messages = 0;   // Those that are not in flight.
  std::uint64_t in_flight = 0;  // Unacknowledged, requeued, or waiting for a retry.
  // Since when the group's other messages wait for one that has been delivered, by steady_time().
  // It is 0 if they do not.
  std::uint64_t blocked_at = 0;
  // These describe the message that has been in flight for the longest time.
  std::optional<ConsumerKey> holder{};
  bool awaits_retry = false;
  bool operator==(const GroupReport&) const = default;
};

struct DeliveryReport {
  // Milliseconds after `measured_at`: a minute, an hour, a day and a week.
  static constexpr std::array<std::uint64_t, 4> kHorizons{60'000, 3'600'000, 86'400'000,
                                                          604'800'000};

  bool holds_back = false;  // A consumer has room, and a rule keeps the ready messages from it.
  bool is_full = false;     // See MessageSorter::is_full().
  std::uint64_t groups = 0;
  std::vector<GroupReport> notable_groups;
  std::uint64_t measured_at = 0,
                next_due_at = 0;   // Milliseconds since 1970; 0 without waiting messages.
  std::vector<std::uint64_t> due;  // For each of kHorizons, and for later times.
  bool operator==(const DeliveryReport&) const = default;
};

}  // namespace coney
