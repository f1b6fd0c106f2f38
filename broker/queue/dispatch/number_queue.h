// A first-in, first-out queue of numbers. It stores their differences, so a number that is near its
// predecessor takes a byte or two, and a short queue allocates nothing. Pure.
#pragma once

#include <boost/container/string.hpp>
#include <cassert>
#include <cstdint>

namespace coney {

class NumberQueue {
 public:
  bool empty() const { return size_ == 0; }
  std::uint32_t size() const { return size_; }
  // Without spare capacity.
  std::size_t bytes() const { return steps_.size() - read_; }
  std::uint64_t front() const {
    assert(!empty());
    return front_;
  }
  void push(std::uint64_t number);
  void pop();
  void shrink_to_fit() { steps_.shrink_to_fit(); }

 private:
  std::uint64_t front_ = 0, back_ = 0;
  boost::container::string steps_;  // Varints, each with its sign in the lowest bit.
  std::uint32_t read_ = 0, size_ = 0;
};

}  // namespace coney
