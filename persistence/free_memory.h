#pragma once

namespace coney {

// Returns the memory that this thread has freed to the system, because the allocator would keep it.
// Takes milliseconds.
void release_free_memory();

}  // namespace coney
