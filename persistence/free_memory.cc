#include "persistence/free_memory.h"

#include <malloc.h>
#include <sys/mman.h>

#include <memory>

// A function of mimalloc. Only the broker's executable links mimalloc, and not in every build.
extern "C" void mi_collect(bool force) noexcept __attribute__((weak));

namespace coney {

void release_free_memory() {
  if (mi_collect) {
    mi_collect(true);
  } else {
    // If a sanitizer has replaced malloc, the first call sets up glibc's heap. Two threads that do
    // so at once crash, or abort when they end.
    [[maybe_unused]] static const int first = malloc_trim(0);
    malloc_trim(0);
  }
}

void release_unwritten_memory(std::span<char> part) {
  constexpr std::size_t kLargestPage = std::size_t{64} << 10;
  void* begin = part.data();
  std::size_t size = part.size();
  if (std::align(kLargestPage, kLargestPage, begin, size))
    ::madvise(begin, size - size % kLargestPage, MADV_DONTNEED);
}

}  // namespace coney
