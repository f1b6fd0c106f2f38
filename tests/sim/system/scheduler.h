#pragma once
// Simulated time and threads. One thread runs at a time, until it waits. When all threads wait,
// time jumps to the next event.

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <unordered_map>
#include <vector>

#include "tests/sim/dice.h"
#include "tests/sim/system/fiber.h"
#include "tests/sim/system/thread_locals.h"

namespace coney::sim::os {

// The true time since the run began. Each machine reads it through clocks of its own.
using Time = std::chrono::nanoseconds;
inline constexpr Time kNever = Time::max();

inline Time draw(Dice& dice, Time least, Time most) {
  return least + Time(dice.below(static_cast<std::uint64_t>((most - least).count()) + 1));
}

class Process;
struct Thread;

class WaitQueue {
 public:
  // Blocks the running thread. Returns false if the deadline came first.
  bool wait(Time deadline = kNever);
  void wake_one();
  void wake_all();
  // For a thread that waits in several queues at once, with Scheduler::block().
  void enter(Thread& thread) { threads_.push_back(&thread); }
  void leave(Thread& thread) { std::erase(threads_, &thread); }
  bool empty() const { return threads_.empty(); }

 private:
  std::vector<Thread*> threads_;
};

struct Thread {
  Thread(Process& owner, int number, std::function<void()> work)
      : process(owner), id(number), fiber(std::move(work)) {}

  Process& process;
  const int id;
  std::string name = "main";
  Fiber fiber;
  ThreadLocals locals;
  WaitQueue joiners;
  std::uint64_t generation = 0;  // A wake-up of an earlier generation is void.
  std::uint64_t slices = 0;      // how often it was run
  bool is_blocked = false, was_woken = false, is_starved = false;
  int system_call_depth = 0;
  bool may_stall = false;  // when its machine is overloaded
};

struct Scheduling {
  unsigned preemption_percent = 0;  // of the moments at which a thread takes a lock
  unsigned starved_percent = 0;     // of threads; these often wait for milliseconds to be run
};

class Scheduler {
 public:
  Scheduler(std::uint64_t seed, Scheduling scheduling) : dice_(seed), scheduling_(scheduling) {}

  Time now() const { return now_; }
  // Null while an event is handled.
  Thread* running() const { return running_; }
  // Runs events and threads until stop() is called, or until nothing is left to happen.
  void run();
  // The event must not block.
  void at(Time time, std::function<void()> event);
  Thread& start(Process& process, std::function<void()> work);
  // Returns false if the thread was not blocked.
  bool wake(Thread& thread);
  // Runs a thread that came to its turn while its process was paused.
  void release(Thread& thread);
  // Why the run was stopped; empty if it went well.
  const std::string& failure() const { return failure_; }

  // ---- called by the running thread ----
  // Returns false if the deadline came before wake().
  bool block(Time deadline);
  void sleep(Time duration) { block(now_ + duration); }
  void yield() { block(now_); }
  void maybe_preempt();
  // Lets a little time pass, and stops the run if the thread or its process spins.
  void count_system_call();
  [[noreturn]] void stop(std::string failure);

  // Mutexes, condition variables and futexes wait under their address.
  bool wait_at(const void* address, Time deadline);
  void wake_at(const void* address, bool all);

 private:
  struct Event {
    Time time{};
    std::uint64_t number = 0;
    Thread* thread = nullptr;  // null: it is an action
    std::uint64_t key = 0;     // the thread's generation, or the action's number

    bool operator<(const Event& other) const {
      return time != other.time ? time > other.time : number > other.number;
    }
  };

  void push(Time time, Thread* thread, std::uint64_t key);
  void schedule(Thread& thread, Time time);
  void switch_to(Thread& thread);

  Dice dice_;
  const Scheduling scheduling_;
  Time now_{};
  std::vector<Event> events_;  // a heap
  std::uint64_t numbered_ = 0;
  std::unordered_map<std::uint64_t, std::function<void()>> actions_;
  std::deque<Thread> threads_;
  Thread* running_ = nullptr;
  Thread* owner_of_locals_ = nullptr;
  std::uint64_t system_calls_ = 0;  // since the running thread last waited
  std::unordered_map<const void*, WaitQueue> addresses_;
  bool is_stopped_ = false;
  std::string failure_;
};

}  // namespace coney::sim::os
