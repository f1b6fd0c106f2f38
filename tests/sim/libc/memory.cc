// Counts each heap block of a page or more for the simulated process that has allocated it. Smaller
// blocks would take too long. The sanitizers have their own heap, so nothing is counted with them.

#ifndef CONEY_SANITIZED

#include <malloc.h>

#include <algorithm>
#include <map>

#include "tests/sim/libc/calls.h"

// NOLINTBEGIN(bugprone-reserved-identifier, readability-identifier-naming)
extern "C" {
void* __libc_malloc(size_t size);
void* __libc_realloc(void* block, size_t size);
void __libc_free(void* block);
}
// NOLINTEND(bugprone-reserved-identifier, readability-identifier-naming)

namespace {

constexpr size_t kCountedFrom = 4096;

struct CountedBlock {
  coney::sim::os::Process* process;
  size_t size;
};
// The nodes of a map are too small to be counted themselves.
std::map<void*, CountedBlock>* counted_blocks = nullptr;

void* count_block(void* block, size_t size) {
  namespace os = coney::sim::os;
  if (size < kCountedFrom || !os::is_simulated() ||
      os::scheduler().running()->system_call_depth != 0)
    return block;
  if (!counted_blocks) counted_blocks = new std::map<void*, CountedBlock>;
  os::Process& process = os::this_process();
  counted_blocks->emplace(block, CountedBlock{&process, size});
  process.memory += size;
  process.peak_memory = std::max(process.peak_memory, process.memory);
  return block;
}

void uncount_block(void* block) {
  if (!counted_blocks || malloc_usable_size(block) < kCountedFrom) return;
  if (const auto counted = counted_blocks->extract(block))
    counted.mapped().process->memory -= counted.mapped().size;
}

}  // namespace

extern "C" {

void* malloc(size_t size) noexcept {
  return count_block(__libc_malloc(size), size);
}

void* realloc(void* block, size_t size) noexcept {
  uncount_block(block);
  return count_block(__libc_realloc(block, size), size);
}

void free(void* block) noexcept {
  uncount_block(block);
  __libc_free(block);
}

}  // extern "C"

#endif
