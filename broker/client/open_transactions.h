#pragma once
// Bounds the memory of a node's open transactions. It cannot be paged out, and a memory alarm
// would keep their clients from committing.

#include <atomic>
#include <cstdint>
#include <utility>

namespace coney {

// One for the node. Any thread may use it.
struct OpenTransactions {
  std::atomic<std::uint64_t> budget{UINT64_MAX}, bytes{0};

  void set_memory_limit(std::uint64_t limit) { budget = limit / 2; }
};

// The bytes of one transaction, which count until this object ends.
class TransactionShare {
 public:
  TransactionShare() = default;
  TransactionShare(TransactionShare&& other) noexcept { *this = std::move(other); }
  TransactionShare& operator=(TransactionShare&& other) noexcept {
    std::swap(all_, other.all_);
    std::swap(bytes_, other.bytes_);
    return *this;
  }
  ~TransactionShare() {
    if (all_) all_->bytes -= bytes_;
  }

  std::uint64_t bytes() const { return bytes_; }
  // Returns whether the node is still within its budget. `all` outlives this object.
  bool add(OpenTransactions& all, std::uint64_t bytes) {
    all_ = &all;
    bytes_ += bytes;
    return (all.bytes += bytes) <= all.budget;
  }

 private:
  OpenTransactions* all_ = nullptr;
  std::uint64_t bytes_ = 0;
};

}  // namespace coney
