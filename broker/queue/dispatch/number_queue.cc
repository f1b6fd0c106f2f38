#include "broker/queue/dispatch/number_queue.h"

#include <utility>

namespace coney {

void NumberQueue::push(std::uint64_t number) {
  const std::uint64_t difference = number - std::exchange(back_, number);
  if (size_++ == 0) return void(front_ = number);
  std::uint64_t step = difference << 1 ^ (0 - (difference >> 63));
  for (; step >= 0x80; step >>= 7) steps_.push_back(static_cast<char>(step | 0x80));
  steps_.push_back(static_cast<char>(step));
}

void NumberQueue::pop() {
  assert(!empty());
  if (--size_ == 0) return;
  std::uint64_t step = 0;
  for (unsigned shift = 0, byte = 0x80; byte >= 0x80; shift += 7) {
    byte = static_cast<unsigned char>(steps_[read_++]);
    step |= std::uint64_t{byte & 0x7F} << shift;
  }
  front_ += step >> 1 ^ (0 - (step & 1));
  if (read_ < bytes()) return;
  boost::container::string(steps_.begin() + read_, steps_.end()).swap(steps_);
  read_ = 0;
}

}  // namespace coney
