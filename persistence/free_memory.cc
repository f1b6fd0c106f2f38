#include "persistence/free_memory.h"

#include <malloc.h>

// A function of mimalloc. Only the broker's executable links mimalloc, and not in every build.
extern "C" void mi_collect(bool force) noexcept __attribute__((weak));

namespace coney {

void release_free_memory() {
  if (mi_collect) {
    mi_collect(true);
  } else {
    malloc_trim(0);
  }
}

}  // namespace coney
