#pragma once
// Finds shards whose loop has stopped making progress. It has no clock and no thread of its own.

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace coney {

class Watchdog {
 public:
  static constexpr std::chrono::seconds kStalledAfter{5};

  enum class Change : std::uint8_t { kNone, kStalled, kRecovered };

  // Takes a shard's progress counter, read `elapsed` after the previous reading.
  Change observe(std::size_t shard, std::uint32_t progress, std::chrono::milliseconds elapsed);
  bool has_stalled_shard() const;

 private:
  struct Watched {
    std::uint32_t progress = 0;
    std::chrono::milliseconds unchanged_for{0};

    bool is_stalled() const { return unchanged_for >= kStalledAfter; }
  };

  std::vector<Watched> shards_;
};

}  // namespace coney
