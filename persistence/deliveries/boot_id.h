#pragma once
// Names the running kernel. Unsynced writes are there for as long as this name stays the same.

#include <string>

namespace coney {

// Empty when the system does not tell.
std::string read_boot_id();

}  // namespace coney
