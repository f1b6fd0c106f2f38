#pragma once
// The simulated world: machines, the network between them, and the scheduler of their threads.
// tests/sim/libc/ leads the calls of every simulated thread here. A real process has at most one
// System and never destroys it, so each run needs a process of its own.

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

#include "tests/sim/system/machine.h"
#include "tests/sim/system/network.h"
#include "tests/sim/system/scheduler.h"

namespace coney::sim::os {

struct SystemOptions {
  Scheduling scheduling;
  NetworkOptions network;
  Time longest_sync = std::chrono::milliseconds(1);
};

class System {
 public:
  static System& create(std::uint64_t seed, const SystemOptions& options);

  // The name resolves to the machine's address.
  Machine& add_machine(std::string name);
  Machine* find_machine(std::uint32_t address);
  Machine* find_machine(std::string_view name);
  Disk empty_disk() { return {dice_.next(), longest_sync_}; }
  int next_process_id() { return ++last_process_id_; }
  void fill_randomly(std::span<unsigned char> bytes);

  // The digest covers every byte that was sent or written, and the time at which that happened.
  void record(std::string_view bytes);
  std::uint64_t digest() const { return digest_; }

  Scheduler scheduler;
  Network network;

 private:
  System(Dice seeds, const SystemOptions& options);

  Dice dice_;
  const Time longest_sync_;
  std::deque<Machine> machines_;
  int last_process_id_ = 100;
  std::uint64_t digest_ = 0;
};

namespace detail {
inline System* the_system = nullptr;
}

inline System& system() {
  return *detail::the_system;
}
inline Scheduler& scheduler() {
  return system().scheduler;
}
// Is the caller a simulated thread?
inline bool is_simulated() {
  return detail::the_system && scheduler().running();
}
inline Process& this_process() {
  return scheduler().running()->process;
}
inline Machine& this_machine() {
  return this_process().machine();
}

}  // namespace coney::sim::os
