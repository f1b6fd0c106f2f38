#pragma once
// Scenarios in which memory, disk, bandwidth or a right clock runs short (guarantees 5 and 13 to
// 15). Each draws its nodes, queue types, sizes and times from the dice.

#include <cstdint>
#include <span>
#include <string_view>

#include "tests/sim/dice.h"

namespace coney::sim::cluster {

struct World;

struct Shortage {
  std::string_view name;
  // The shortage has ended when this returns, and an audit of all queues follows.
  // REQUIRES: all is calm, there are three nodes, and none has lost data.
  void (*run)(World& world, Dice& dice);
  // The drill needs a memory budget of at most this many bytes.
  std::int64_t most_cached = INT64_MAX;
};

std::span<const Shortage> memory_shortages();
std::span<const Shortage> backup_shortages();
std::span<const Shortage> link_shortages();
std::span<const Shortage> alarm_shortages();
std::span<const Shortage> alert_shortages();
std::span<const Shortage> consumer_shortages();
std::span<const Shortage> finding_shortages();
std::span<const Shortage> disk_shortages();
std::span<const Shortage> clock_shortages();
std::span<const Shortage> copy_shortages();

// The scenarios whose names begin with `prefix` take turns by `number`; "all" stands for every one.
// Throws std::invalid_argument if there is none.
const Shortage& shortage_of(std::string_view prefix, std::uint64_t number);

}  // namespace coney::sim::cluster
