#pragma once
// For what a broker does in its own time.

#include <algorithm>
#include <chrono>
#include <thread>

namespace coney::test {

// Asks until the answer is yes, for a minute at most. The pause between two questions grows, so a
// quick change is seen at once and a long wait leaves the processors to the broker.
template <typename Question>
bool becomes_true(Question question) {
  using namespace std::chrono_literals;
  const auto deadline = std::chrono::steady_clock::now() + 60s;
  for (auto pause = 50us; !question(); pause = std::min(2 * pause, 5'000us)) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    std::this_thread::sleep_for(pause);
  }
  return true;
}

}  // namespace coney::test
