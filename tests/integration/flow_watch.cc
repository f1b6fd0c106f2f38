#include "tests/integration/flow_watch.h"

#include <sys/mman.h>

#include <new>
#include <stdexcept>

namespace coney::test {

FlowWatch::FlowWatch() {
  void* memory =
      ::mmap(nullptr, sizeof *seen_, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) throw std::runtime_error("mmap");
  seen_ = new (memory) std::atomic<bool>(false);
}

FlowWatch::~FlowWatch() {
  ::munmap(seen_, sizeof *seen_);
}

void FlowWatch::take(std::vector<StatsEvent> events) {
  for (const StatsEvent& event : events) {
    const auto* update = std::get_if<ConnectionUpdate>(&event);
    if (update && update->state == ConnectionState::kFlow) *seen_ = true;
  }
}

}  // namespace coney::test
