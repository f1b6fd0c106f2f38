#pragma once
// A Fifo for lists that mostly have one or two elements, where a deque would take 600 bytes. Each
// change may move the elements. Boost's devector would do, but in version 1.81 it fails an
// assertion of its own when it has become empty.

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

namespace coney {

template <typename T>
class ShortFifo {
 public:
  using Iterator = std::vector<T>::iterator;

  auto begin() { return elements_.begin() + gone_; }
  auto begin() const { return elements_.begin() + gone_; }
  auto end() { return elements_.end(); }
  auto end() const { return elements_.end(); }
  bool empty() const { return elements_.empty(); }
  std::size_t size() const { return static_cast<std::size_t>(end() - begin()); }
  const T& front() const { return *begin(); }
  const T& back() const { return elements_.back(); }

  void push_back(T element) { elements_.push_back(std::move(element)); }
  Iterator insert(Iterator at, T element) {
    if (gone_ == 0 || !is_in_front_half(at)) return elements_.insert(at, std::move(element));
    --gone_;
    *std::move(begin() + 1, at, begin()) = std::move(element);
    return at - 1;
  }
  void pop_front() { erase(begin()); }
  Iterator erase(Iterator at) {
    if (!is_in_front_half(at)) return elements_.erase(at);
    const std::ptrdiff_t index = at - begin();
    [[maybe_unused]] const T erased = std::move(*at);
    std::move_backward(begin(), at, at + 1);
    if (2 * ++gone_ >= std::ssize(elements_)) {
      elements_.erase(elements_.begin(), begin());
      gone_ = 0;
    }
    return begin() + index;
  }
  void clear() { *this = {}; }
  void shrink_to_fit() { elements_.shrink_to_fit(); }

 private:
  bool is_in_front_half(Iterator at) { return at - begin() < end() - at; }

  std::vector<T> elements_;
  std::ptrdiff_t gone_ = 0;  // So many elements in front have been moved away.
};

}  // namespace coney
