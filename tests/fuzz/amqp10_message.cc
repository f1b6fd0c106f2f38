#include <cstddef>
#include <cstdint>

#include "tests/fuzz/amqp10_message_entry.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  coney::fuzz::amqp10_message({reinterpret_cast<const char*>(data), size});
  return 0;
}
