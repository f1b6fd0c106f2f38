#include "tests/sim/system/fiber.h"

#include <boost/context/protected_fixedsize_stack.hpp>
#include <utility>

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>
#endif

namespace coney::sim::os {

namespace context = boost::context;

Fiber::Fiber(std::function<void()> work) {
  constexpr std::size_t kStackBytes = std::size_t{2} << 20;
  context::protected_fixedsize_stack allocator(kStackBytes);
  const context::stack_context stack = allocator.allocate();
  stack_ = {static_cast<char*>(stack.sp) - kStackBytes, kStackBytes};
  auto run = [this, work = std::move(work)](context::fiber&& caller) mutable {
    caller_ = std::move(caller);
    end_switch(nullptr, caller_stack_);
    std::exchange(work, {})();
    begin_switch(nullptr, caller_stack_);
    return std::move(caller_);
  };
  context_ = context::fiber(std::allocator_arg, context::preallocated(stack.sp, stack.size, stack),
                            allocator, std::move(run));
}

void Fiber::resume() {
  void* saved = nullptr;
  begin_switch(&saved, stack_);
  context_ = std::move(context_).resume();
  end_switch(saved, stack_);
#ifdef __SANITIZE_ADDRESS__
  // The stack is unmapped now, but its last frames never returned, and are still marked.
  if (has_ended()) __asan_unpoison_memory_region(stack_.bottom, stack_.size);
#endif
}

void Fiber::suspend() {
  void* saved = nullptr;
  begin_switch(&saved, caller_stack_);
  caller_ = std::move(caller_).resume();
  end_switch(saved, caller_stack_);
}

void Fiber::begin_switch([[maybe_unused]] void** saved, [[maybe_unused]] const Stack& to) {
#ifdef __SANITIZE_ADDRESS__
  __sanitizer_start_switch_fiber(saved, to.bottom, to.size);
#endif
}

void Fiber::end_switch([[maybe_unused]] void* saved, [[maybe_unused]] Stack& from) {
#ifdef __SANITIZE_ADDRESS__
  __sanitizer_finish_switch_fiber(saved, &from.bottom, &from.size);
#endif
}

}  // namespace coney::sim::os
