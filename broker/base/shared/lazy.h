// A value that follows from an immutable object, and is computed by the first thread that needs it.
// No thread waits for another. A copy begins without the value.
#pragma once

#include <atomic>
#include <memory>

namespace coney {

template <typename Value>
class Lazy {
 public:
  Lazy() = default;
  Lazy(const Lazy& /*other*/) {}
  Lazy& operator=(Lazy /*other*/) {
    reset();
    return *this;
  }
  ~Lazy() { reset(); }

  bool is_known() const { return value_.load(std::memory_order_acquire) != nullptr; }
  const Value& get(const auto& compute) const {
    const Value* known = value_.load(std::memory_order_acquire);
    if (known) return *known;
    auto made = std::make_unique<const Value>(compute());
    return value_.compare_exchange_strong(known, made.get()) ? *made.release() : *known;
  }
  // REQUIRES: no other thread uses this object.
  void reset() { delete value_.exchange(nullptr); }

 private:
  mutable std::atomic<const Value*> value_{nullptr};
};

}  // namespace coney
