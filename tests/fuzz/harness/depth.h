#pragma once
// How far the fuzzed clients have come, according to the broker's own statistics.

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

namespace coney::fuzz {

enum class Feat : std::uint8_t {
  kLoggedIn,
  kDeclared,  // The broker has created a queue or a stream.
  kPublished,
  kSubscribed,
  kReceived,
  kAcknowledged,
};
inline constexpr std::size_t kFeats = 6;

// Counts runs, and for each feat the runs that have achieved it.
struct Depth {
  std::uint64_t runs = 0;
  std::array<std::uint64_t, kFeats> feats{};

  std::uint64_t operator[](Feat feat) const { return feats[static_cast<std::size_t>(feat)]; }
  Depth& operator+=(const Depth& other);
  // One line, which gives each feat as a share of the runs.
  std::string summary() const;
};

}  // namespace coney::fuzz
