// A value that its copies share until one of them is edited (copy on write). Each copy belongs to
// one thread, and different threads may read, edit and destroy their own copies at the same time.
// The containers of this folder follow the same rule.
#pragma once

#include <atomic>
#include <cstdint>
#include <utility>

namespace coney {

class UseCount {
 public:
  void add() { count_.fetch_add(1, std::memory_order_relaxed); }
  // Returns true for the last user.
  bool drop() { return count_.fetch_sub(1, std::memory_order_acq_rel) == 1; }
  // If so, the reads of all former users have ended.
  bool is_only_one() const { return count_.load(std::memory_order_acquire) == 1; }

 private:
  std::atomic<std::uint32_t> count_{1};
};

template <typename Value>
class Shared {
 public:
  Shared() = default;  // Without a value.
  Shared(const Shared& other) : box_(other.box_) {
    if (box_) box_->uses.add();
  }
  Shared(Shared&& other) noexcept : box_(std::exchange(other.box_, nullptr)) {}
  Shared& operator=(Shared other) noexcept {
    std::swap(box_, other.box_);
    return *this;
  }
  ~Shared() {
    if (box_ && box_->uses.drop()) delete box_;
  }
  static Shared make() { return Shared(new Box()); }

  explicit operator bool() const { return box_ != nullptr; }
  const Value* get() const { return box_ ? &box_->value : nullptr; }
  const Value& operator*() const { return box_->value; }
  const Value* operator->() const { return &box_->value; }

  // Makes a value if there is none. The reference must not be used after this object was copied.
  Value& edit() {
    if (!box_) *this = make();
    if (!box_->uses.is_only_one()) *this = Shared(new Box{box_->value, {}});
    return box_->value;
  }

 private:
  struct Box {
    Value value;
    UseCount uses;
  };
  explicit Shared(Box* box) : box_(box) {}

  Box* box_ = nullptr;
};

}  // namespace coney
