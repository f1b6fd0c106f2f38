#include <cstddef>
#include <cstdint>

#include "tests/fuzz/manifest_entry.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  coney::fuzz::manifest({reinterpret_cast<const char*>(data), size});
  return 0;
}
