#pragma once
// A stack of its own on the one real thread, with the notices that AddressSanitizer needs.

#include <boost/context/fiber.hpp>
#include <cstddef>
#include <functional>

namespace coney::sim::os {

// REQUIRES: a fiber that has not ended is never destroyed, because that would unwind its stack.
class Fiber {
 public:
  explicit Fiber(std::function<void()> work);
  Fiber(const Fiber&) = delete;
  Fiber& operator=(const Fiber&) = delete;

  // Called from the real stack. Returns when the fiber suspends itself or ends.
  void resume();
  // Called by the fiber.
  void suspend();
  bool has_ended() const { return !context_; }

 private:
  struct Stack {
    const void* bottom = nullptr;
    std::size_t size = 0;
  };
  static void begin_switch(void** saved, const Stack& to);
  static void end_switch(void* saved, Stack& from);

  boost::context::fiber context_, caller_;
  Stack stack_, caller_stack_;
};

}  // namespace coney::sim::os
