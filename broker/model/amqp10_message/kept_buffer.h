#pragma once
// For the buffers that serve one message after the other. Pure.

#include <cstddef>
#include <string>

namespace coney {

inline constexpr std::size_t kLargestKeptBuffer = std::size_t{64} << 10;

// Empties a buffer. It keeps its memory, unless an unusual message has made it large.
inline void reuse(std::string& buffer) {
  buffer.clear();
  if (buffer.capacity() > kLargestKeptBuffer) [[unlikely]]
    buffer.shrink_to_fit();
}

}  // namespace coney
