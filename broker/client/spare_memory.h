#pragma once
// The memory that a node has left for unusually large requests. A memory alarm stops only
// publishes, so whatever else a client can make the node keep asks here first. Any thread may use
// it.

#include <atomic>
#include <cstdint>

namespace coney {

class SpareMemory {
 public:
  void measured(std::uint64_t used, std::uint64_t limit) {
    const std::uint64_t usable = limit - limit / 8;
    bytes_ = used < usable ? usable - used : 0;
  }
  bool is_used_up() const { return bytes_ == 0; }
  // Nothing is given back, because the next measurement shows what is really used.
  bool try_to_take(std::uint64_t wanted) {
    for (std::uint64_t left = bytes_; left >= wanted;) {
      if (bytes_.compare_exchange_weak(left, left - wanted)) return true;
    }
    return false;
  }

 private:
  std::atomic<std::uint64_t> bytes_{UINT64_MAX};
};

}  // namespace coney
