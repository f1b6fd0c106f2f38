#include "tests/sim/system/scheduler.h"

#include <algorithm>
#include <cassert>
#include <cerrno>

#include "tests/sim/system/system.h"

namespace coney::sim::os {

using namespace std::chrono_literals;

bool WaitQueue::wait(Time deadline) {
  Thread& thread = *scheduler().running();
  enter(thread);
  const bool was_woken = scheduler().block(deadline);
  leave(thread);
  return was_woken;
}

void WaitQueue::wake_one() {
  for (Thread* thread : threads_) {
    if (scheduler().wake(*thread)) return;
  }
}

void WaitQueue::wake_all() {
  for (Thread* thread : threads_) scheduler().wake(*thread);
}

void Scheduler::run() {
  while (!is_stopped_ && !events_.empty()) {
    std::pop_heap(events_.begin(), events_.end());
    const Event event = events_.back();
    events_.pop_back();
    now_ = std::max(now_, event.time);
    if (!event.thread) {
      actions_.extract(event.key).mapped()();
    } else if (event.key == event.thread->generation) {
      switch_to(*event.thread);
    }
  }
  if (!is_stopped_) failure_ = "all threads wait for ever";
}

void Scheduler::switch_to(Thread& thread) {
  thread.is_blocked = false;
  ++thread.generation;
  if (!thread.process.admit(thread)) return;
  if (owner_of_locals_ != &thread) {
    if (owner_of_locals_) owner_of_locals_->locals.save();
    thread.locals.restore();
    owner_of_locals_ = &thread;
  }
  ++thread.slices;
  system_calls_ = 0;
  running_ = &thread;
  thread.fiber.resume();
  running_ = nullptr;
  if (thread.fiber.has_ended()) thread.joiners.wake_all();
}

void Scheduler::push(Time time, Thread* thread, std::uint64_t key) {
  events_.push_back({time, ++numbered_, thread, key});
  std::push_heap(events_.begin(), events_.end());
}

void Scheduler::at(Time time, std::function<void()> event) {
  const std::uint64_t key = ++numbered_;
  actions_.emplace(key, std::move(event));
  push(time, nullptr, key);
}

// The delay decides the order of threads that are ready at the same time.
void Scheduler::schedule(Thread& thread, Time time) {
  Time longest = thread.is_starved && dice_.one_in(8) ? Time(20ms) : Time(50us);
  if (const Time stall = thread.process.machine().longest_stall; stall != 0s && thread.may_stall) {
    if (dice_.one_in(4)) longest = stall;
  }
  push(std::max(time, now_) + draw(dice_, 1us, longest), &thread, thread.generation);
}

Thread& Scheduler::start(Process& process, std::function<void()> work) {
  Thread& thread =
      threads_.emplace_back(process, static_cast<int>(threads_.size()) + 1, std::move(work));
  thread.is_starved = dice_.percent(scheduling_.starved_percent);
  thread.may_stall = dice_.one_in(3);
  schedule(thread, now_);
  return thread;
}

bool Scheduler::wake(Thread& thread) {
  if (!thread.is_blocked || thread.process.has_ended()) return false;
  thread.is_blocked = false;
  thread.was_woken = true;
  ++thread.generation;
  schedule(thread, now_);
  return true;
}

void Scheduler::release(Thread& thread) {
  schedule(thread, now_);
}

bool Scheduler::block(Time deadline) {
  assert(running_);
  Thread& thread = *running_;
  thread.is_blocked = true;
  thread.was_woken = false;
  if (deadline != kNever) schedule(thread, deadline);
  const int error = errno;
  thread.fiber.suspend();
  errno = error;
  return thread.was_woken;
}

void Scheduler::maybe_preempt() {
  if (scheduling_.preemption_percent != 0 && dice_.percent(scheduling_.preemption_percent)) yield();
}

void Scheduler::count_system_call() {
  constexpr std::uint64_t kSpinning = 2'000'000;
  now_ += 20ns;
  if (++system_calls_ != kSpinning && !running_->process.is_restless()) return;
  stop("guarantee 10: thread " + running_->name + " of " + running_->process.machine().name() +
       " spins");
}

void Scheduler::stop(std::string failure) {
  is_stopped_ = true;
  failure_ = std::move(failure);
  for (;;) block(kNever);
}

bool Scheduler::wait_at(const void* address, Time deadline) {
  WaitQueue& queue = addresses_[address];
  const bool was_woken = queue.wait(deadline);
  if (queue.empty()) addresses_.erase(address);
  return was_woken;
}

void Scheduler::wake_at(const void* address, bool all) {
  const auto found = addresses_.find(address);
  if (found == addresses_.end()) return;
  all ? found->second.wake_all() : found->second.wake_one();
}

}  // namespace coney::sim::os
