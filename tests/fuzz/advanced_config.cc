#include <cstddef>
#include <cstdint>

#include "tests/fuzz/advanced_config_entry.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  coney::fuzz::advanced_config({reinterpret_cast<const char*>(data), size});
  return 0;
}
