#pragma once
// A simulated computer with its clocks and its disk, and the processes that run on it.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/system/descriptor.h"
#include "tests/sim/system/disk.h"

namespace coney::sim::os {

class Machine;

class Process {
 public:
  static constexpr int kFirstDescriptor = 3;  // Those below are the simulator's own.
  static constexpr int kKilled = 137;

  Process(Machine& machine, int id) : machine_(machine), id_(id) {}

  Machine& machine() const { return machine_; }
  int id() const { return id_; }

  int add(std::shared_ptr<Descriptor> descriptor);
  // Null if the number is not open.
  std::shared_ptr<Descriptor> find(int fd) const;
  long close(int fd);
  std::size_t open_descriptors() const { return descriptors_.size(); }

  // The process takes its signals with sigtimedwait().
  void send_signal(int signal);
  std::set<int> pending_signals;
  WaitQueue signal_waiters;

  void pause() { is_paused_ = true; }
  void resume();
  // Closes the descriptors. The threads never run again, and their memory is not freed.
  void end(int exit_code);
  bool has_ended() const { return has_ended_; }
  int exit_code() const { return exit_code_; }
  // Blocks the running thread. Returns false if the deadline came first.
  bool await_end(Time deadline = kNever) { return has_ended_ || end_waiters_.wait(deadline); }

  // The scheduler asks whether a thread may run now.
  bool admit(Thread& thread);
  // The bytes of its large heap blocks (libc/memory.cc), now and at most.
  std::size_t memory = 0, peak_memory = 0;

  // How often its threads were run.
  std::uint64_t slices() const { return slices_; }
  // In this second its threads were run far more often than its output to sockets explains.
  bool is_restless() const { return unexplained_slices_ > 15'000; }
  void note_output() { unexplained_slices_ -= 50; }

 private:
  Machine& machine_;
  const int id_;
  std::map<int, std::shared_ptr<Descriptor>> descriptors_;
  bool is_paused_ = false, has_ended_ = false;
  int exit_code_ = 0;
  std::uint64_t slices_ = 0;
  std::int64_t second_ = 0, unexplained_slices_ = 0;
  std::vector<Thread*> held_;
  WaitQueue end_waiters_;
};

class Machine {
 public:
  // `address`: IPv4, in the host's byte order.
  Machine(std::string name, std::uint32_t address, Disk first_disk);

  const std::string& name() const { return name_; }
  std::uint32_t address() const { return address_; }
  // The process ends when `main` returns its exit code. REQUIRES: is_on().
  Process& spawn(std::function<int()> main);

  // Ends the processes without a word to their peers, and loses unsynced writes.
  void power_off();
  void power_on();
  bool is_on() const { return is_on_; }
  Time booted_at() const { return booted_at_; }

  Time monotonic_clock() const;
  Time wall_clock() const { return wall_clock_at_boot_ + monotonic_clock(); }
  // The true time at which this machine's clocks have advanced by so much.
  Time after(Time duration) const;
  void step_wall_clock(Time step) { wall_clock_at_boot_ += step; }
  // Lets the clocks gain, or lose, one part in so many. REQUIRES: no process has read them yet.
  void set_skew(std::int64_t parts) { skew_parts_ = parts; }

  Disk disk;  // It may be replaced while no process runs.
  // While this is not zero, some of the threads often wait for up to so long to be run.
  Time longest_stall{};

 private:
  const std::string name_;
  const std::uint32_t address_;
  bool is_on_ = true;
  Time booted_at_;
  Time wall_clock_at_boot_;
  std::int64_t skew_parts_ = 0;
  std::deque<Process> processes_;
};

}  // namespace coney::sim::os
