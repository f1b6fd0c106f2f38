#pragma once
// Changes the inputs of a connection fuzzer frame by frame. libFuzzer's own changes rarely leave
// the sizes of frames right, so that the broker would close the connection at the first of them.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <random>
#include <string>
#include <string_view>

#include "tests/fuzz/harness/dialect.h"

namespace coney::fuzz {

class FrameMutator {
 public:
  // The signature of LLVMFuzzerMutate().
  using MutateBytes = std::size_t (*)(std::uint8_t* data, std::size_t size, std::size_t max_size);

  FrameMutator(const Dialect& dialect, MutateBytes mutate_bytes, unsigned seed)
      : dialect_(dialect), mutate_bytes_(mutate_bytes), random_(seed) {}

  // Mostly repeats, drops, swaps or changes a whole frame, and sometimes changes any bytes.
  std::string mutate(std::string_view input);
  // Inserts a few consecutive frames of `other` between two frames of `input`.
  std::string cross(std::string_view input, std::string_view other);

 private:
  std::size_t below(std::size_t limit) { return random_() % limit; }
  // Prefers the end, because a broken frame mostly ends the connection.
  std::size_t late_below(std::size_t limit) { return std::max(below(limit), below(limit)); }
  std::string change_frames(std::string_view bytes);
  std::string change_bytes(std::string_view bytes, bool keeps_size);

  const Dialect& dialect_;
  const MutateBytes mutate_bytes_;
  std::mt19937 random_;
};

}  // namespace coney::fuzz
