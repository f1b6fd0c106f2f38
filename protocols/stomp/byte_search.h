#pragma once
// Searches short texts for several bytes at once. A frame has dozens of such texts, and a call of
// memchr for each text and byte would take longer than the search. Pure.

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace stomp {

// `matches` gets a signed char or a vector of them, so it has to join comparisons with `|`.
template <typename Matches>
[[gnu::always_inline]] inline bool has_byte(std::string_view text, Matches matches) {
  using Bytes [[gnu::vector_size(16)]] = signed char;
  using Halves [[gnu::vector_size(16)]] = std::uint64_t;
  const std::size_t size = text.size();
  if (size < 4)
    return std::ranges::any_of(text, [=](signed char byte) { return matches(byte) != 0; });
  const auto load = [text](auto into, std::size_t at) {
    std::memcpy(&into, text.data() + at, sizeof into);
    return into;
  };
  // The last load may overlap the one before it.
  Halves last;
  if (size >= 16) {
    last = load(Halves{}, size - 16);
  } else if (size >= 8) {
    last = Halves{load(std::uint64_t{}, 0), load(std::uint64_t{}, size - 8)};
  } else {
    const std::uint64_t both = std::uint64_t{load(0U, 0)} << 32 | load(0U, size - 4);
    last = Halves{both, both};
  }
  auto found = matches(std::bit_cast<Bytes>(last));
  for (std::size_t at = 0; at + 16 < size; at += 16) found |= matches(load(Bytes{}, at));
  const auto halves = std::bit_cast<Halves>(found);
  return (halves[0] | halves[1]) != 0;
}

}  // namespace stomp
