#include <cstddef>
#include <cstdint>

#include "tests/fuzz/sized_frame_mutator.h"
#include "tests/fuzz/stream_connection_entry.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  coney::fuzz::stream_connection({reinterpret_cast<const char*>(data), size});
  return 0;
}

extern "C" std::size_t LLVMFuzzerCustomMutator(std::uint8_t* data, std::size_t size,
                                               std::size_t max_size, unsigned seed) {
  using namespace coney::fuzz;
  constexpr SizedFrameMutator kMutator{kStreamHead, 4, 4, stream_frames};
  return kMutator.mutate(data, size, max_size, seed);
}
