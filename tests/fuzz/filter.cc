#include <cstddef>
#include <cstdint>

#include "tests/fuzz/filter_entry.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  coney::fuzz::filter({reinterpret_cast<const char*>(data), size});
  return 0;
}
