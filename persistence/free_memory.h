#pragma once

#include <span>

namespace coney {

// Returns the memory that this thread has freed to the system, because the allocator would keep it.
// Takes milliseconds.
void release_free_memory();

// Returns the pages within a part of an allocation that has not been written yet. They may be
// resident from an earlier use. The part stays usable, and its content is undefined.
void release_unwritten_memory(std::span<char> part);

}  // namespace coney
