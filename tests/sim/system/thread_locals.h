#pragma once
// Simulated threads share one real thread. Each keeps its own copy of the program's thread_local
// variables and of the C++ runtime's exception state, which is swapped in while it runs.

#include <array>
#include <vector>

namespace coney::sim::os {

class ThreadLocals {
 public:
  // Holds the values that a new thread begins with.
  ThreadLocals();

  void save();
  void restore() const;

 private:
  std::vector<char> variables_;
  std::array<char, 2 * sizeof(void*)> exceptions_{};  // __cxa_eh_globals of the Itanium ABI
};

}  // namespace coney::sim::os
