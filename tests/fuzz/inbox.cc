#include "tests/fuzz/inbox_entry.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  coney::fuzz::failed_message({reinterpret_cast<const char*>(data), size});
  return 0;
}
