#include <cstddef>
#include <cstdint>

#include "tests/fuzz/export_parts_entry.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  coney::fuzz::export_parts({reinterpret_cast<const char*>(data), size});
  return 0;
}
