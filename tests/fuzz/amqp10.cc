#include <cstddef>
#include <cstdint>

#include "tests/fuzz/amqp10_entry.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  amqp10::fuzz::codec({reinterpret_cast<const char*>(data), size});
  return 0;
}
