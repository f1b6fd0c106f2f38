#include <cstddef>
#include <cstdint>

#include "tests/fuzz/stream_frames_entry.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  coney::stream_protocol::fuzz::frames({reinterpret_cast<const char*>(data), size});
  return 0;
}
