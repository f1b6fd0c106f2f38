#include <cstddef>
#include <cstdint>

#include "tests/fuzz/stream_run_entry.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  coney::fuzz::stream_run({reinterpret_cast<const char*>(data), size});
  return 0;
}
