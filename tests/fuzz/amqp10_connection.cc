#include <cstddef>
#include <cstdint>

#include "tests/fuzz/amqp10_connection_entry.h"
#include "tests/fuzz/sized_frame_mutator.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  coney::fuzz::amqp10_connection({reinterpret_cast<const char*>(data), size});
  return 0;
}

extern "C" std::size_t LLVMFuzzerCustomMutator(std::uint8_t* data, std::size_t size,
                                               std::size_t max_size, unsigned seed) {
  using namespace coney::fuzz;
  constexpr SizedFrameMutator kMutator{kAmqp10Head, amqp10::kFrameHeaderSize, 0, amqp10_parts};
  return kMutator.mutate(data, size, max_size, seed);
}
