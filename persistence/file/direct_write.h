#pragma once
// Writing past the page cache (O_DIRECT), which spares the system to find, fill and keep track of
// pages that nobody reads. Blocking; each thread that does it keeps a buffer of 2 MiB.

#include <cstdint>
#include <span>
#include <string_view>

namespace coney {

// Whole pages, and so many that it pays.
bool suits_direct_write(std::uint64_t offset, std::uint64_t bytes);

// 0, or an errno; then any part may be there. EINVAL: this file cannot be written so.
// REQUIRES: it suits, and no other thread uses the descriptor meanwhile.
int write_direct(int descriptor, std::uint64_t offset, std::span<const std::string_view> pieces);

}  // namespace coney
