#pragma once
// What a channel has published lately that fitted no queue: to which exchange, by which key, how
// often. Of many keys the first are named; the channel's counters have all. Pure.

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace coney {

struct Unroutable {
  std::string exchange;
  std::string routing_key;
  std::uint64_t returned = 0;  // mandatory ones, given back to the publisher
  std::uint64_t dropped = 0;
  bool operator==(const Unroutable&) const = default;
};

class UnroutableNotes {
 public:
  static constexpr std::size_t kMost = 16;  // between two looks

  void add(std::string_view exchange, std::string_view routing_key, bool returned);
  // What has come since the last time.
  std::vector<Unroutable> take() { return std::exchange(notes_, {}); }

 private:
  std::vector<Unroutable> notes_;  // in front what was counted last
};

}  // namespace coney
