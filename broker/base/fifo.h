#pragma once
// A deque that takes no memory before it is used; std::deque takes 600 bytes. For what each of many
// thousand idle queues has.

#include <boost/container/deque.hpp>

namespace coney {

template <typename T>
using Fifo = boost::container::deque<T>;

}  // namespace coney
