#include <cstddef>
#include <cstdint>

#include "tests/fuzz/amqp10_management_entry.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  coney::fuzz::amqp10_management({reinterpret_cast<const char*>(data), size});
  return 0;
}
