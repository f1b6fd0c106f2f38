#include <cstddef>
#include <cstdint>

#include "tests/fuzz/bridge_client_entry.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  coney::fuzz::bridge_client({reinterpret_cast<const char*>(data), size});
  return 0;
}
