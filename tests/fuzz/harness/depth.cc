#include "tests/fuzz/harness/depth.h"

#include <algorithm>

namespace coney::fuzz {

Depth& Depth::operator+=(const Depth& other) {
  runs += other.runs;
  for (std::size_t n = 0; n != kFeats; ++n) feats[n] += other.feats[n];
  return *this;
}

std::string Depth::summary() const {
  constexpr std::array<const char*, kFeats> kNames{"logged in",  "declared", "published",
                                                   "subscribed", "received", "acknowledged"};
  std::string line = std::to_string(runs) + " runs";
  for (std::size_t n = 0; n != kFeats; ++n) {
    const std::uint64_t percent = 100 * feats[n] / std::max<std::uint64_t>(runs, 1);
    line.append(", ").append(std::to_string(percent)).append("% ").append(kNames[n]);
  }
  return line;
}

}  // namespace coney::fuzz
