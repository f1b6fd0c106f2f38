// Threads, mutexes, condition variables and futexes.

#include <linux/futex.h>
#include <pthread.h>
#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cstdarg>

#include "tests/sim/libc/calls.h"

using namespace coney::sim::os;

// NOLINTNEXTLINE(bugprone-reserved-identifier): the linker's names for the ends of the program
extern "C" const char __executable_start[], etext[];

namespace {

enum : int { kUnlocked, kLocked, kContended };

Thread& thread_of(pthread_t handle) {
  return *reinterpret_cast<Thread*>(handle);  // NOLINT(performance-no-int-to-ptr)
}

bool try_to_lock(pthread_mutex_t* mutex) {
  auto& state = mutex->__data;
  const int self = scheduler().running()->id;
  const bool is_again = (state.__kind & 3) == PTHREAD_MUTEX_RECURSIVE && state.__owner == self;
  if (state.__lock != kUnlocked && !is_again) return false;
  if (!is_again) state.__lock = kLocked;
  state.__owner = self;
  ++state.__count;
  return true;
}

void lock(pthread_mutex_t* mutex) {
  while (!try_to_lock(mutex)) {
    mutex->__data.__lock = kContended;
    scheduler().wait_at(mutex, kNever);
  }
}

void unlock(pthread_mutex_t* mutex) {
  auto& state = mutex->__data;
  if (--state.__count != 0) return;
  state.__owner = 0;
  if (std::exchange(state.__lock, kUnlocked) == kContended) scheduler().wake_at(mutex, true);
}

int wait(pthread_cond_t* condition, pthread_mutex_t* mutex, Time deadline) {
  unlock(mutex);
  const bool was_woken = scheduler().wait_at(condition, deadline);
  lock(mutex);
  return was_woken ? 0 : ETIMEDOUT;
}

Time deadline_of(clockid_t clock, const timespec& time) {
  const Machine& machine = this_machine();
  const Time now = clock == CLOCK_REALTIME ? machine.wall_clock() : machine.monotonic_clock();
  return machine.after(duration_of(time) - now);
}

long futex(const int* word, int operation, int value, const timespec* timeout) {
  if ((operation & FUTEX_CMD_MASK) == FUTEX_WAKE) {
    scheduler().wake_at(word, value > 1);
    return 0;
  }
  if ((operation & FUTEX_CMD_MASK) != FUTEX_WAIT || timeout) unsupported("this futex operation");
  if (*word != value) return result_of(-EAGAIN);
  scheduler().wait_at(word, kNever);
  return 0;
}

}  // namespace

extern "C" {

int pthread_create(pthread_t* handle, const pthread_attr_t* attributes, void* (*work)(void*),
                   void* argument) noexcept {
  PASS_ON(pthread_create, handle, attributes, work, argument);
  Thread& thread = scheduler().start(this_process(), [work, argument] { work(argument); });
  thread.name = "unnamed";
  *handle = reinterpret_cast<pthread_t>(&thread);
  return 0;
}

int pthread_join(pthread_t handle, void** result) {
  PASS_ON(pthread_join, handle, result);
  Thread& thread = thread_of(handle);
  while (!thread.fiber.has_ended()) thread.joiners.wait();
  return 0;
}

int pthread_detach(pthread_t handle) noexcept {
  PASS_ON(pthread_detach, handle);
  return 0;
}

pthread_t pthread_self() noexcept {
  PASS_ON(pthread_self, );
  return reinterpret_cast<pthread_t>(scheduler().running());
}

int pthread_setname_np(pthread_t handle, const char* name) noexcept {
  PASS_ON(pthread_setname_np, handle, name);
  thread_of(handle).name = name;
  return 0;
}

int sched_yield() noexcept {
  PASS_ON(sched_yield, );
  scheduler().yield();
  return 0;
}

// Libraries are not preempted. All nodes share their global locks, which a killed node would keep.
int pthread_mutex_lock(pthread_mutex_t* mutex) noexcept {
  PASS_ON(pthread_mutex_lock, mutex);
  const auto* caller = static_cast<const char*>(__builtin_return_address(0));
  if (caller >= &__executable_start[0] && caller < &etext[0]) scheduler().maybe_preempt();
  lock(mutex);
  return 0;
}

int pthread_mutex_trylock(pthread_mutex_t* mutex) noexcept {
  PASS_ON(pthread_mutex_trylock, mutex);
  return try_to_lock(mutex) ? 0 : EBUSY;
}

int pthread_mutex_unlock(pthread_mutex_t* mutex) noexcept {
  PASS_ON(pthread_mutex_unlock, mutex);
  unlock(mutex);
  return 0;
}

int pthread_cond_wait(pthread_cond_t* condition, pthread_mutex_t* mutex) {
  PASS_ON(pthread_cond_wait, condition, mutex);
  return wait(condition, mutex, kNever);
}

// A timeout must not depend on the wall clock, which may be set back.
int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex,
                           const timespec* time) {
  PASS_ON(pthread_cond_timedwait, condition, mutex, time);
  constexpr unsigned kIsMonotonic = 2;  // Here glibc notes the clock of pthread_cond_init().
  if ((condition->__data.__wrefs & kIsMonotonic) == 0) unsupported("waits by the wall clock");
  return wait(condition, mutex, deadline_of(CLOCK_MONOTONIC, *time));
}

int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const timespec* time) {
  PASS_ON(pthread_cond_clockwait, condition, mutex, clock, time);
  return wait(condition, mutex, deadline_of(clock, *time));
}

int pthread_cond_signal(pthread_cond_t* condition) noexcept {
  PASS_ON(pthread_cond_signal, condition);
  scheduler().wake_at(condition, false);
  return 0;
}

int pthread_cond_broadcast(pthread_cond_t* condition) noexcept {
  PASS_ON(pthread_cond_broadcast, condition);
  scheduler().wake_at(condition, true);
  return 0;
}

// std::future waits by this function.
long syscall(long number, ...) noexcept {
  std::array<long, 6> words{};
  va_list arguments;
  va_start(arguments, number);
  for (long& word : words) word = va_arg(arguments, long);
  va_end(arguments);
  PASS_ON(syscall, number, words[0], words[1], words[2], words[3], words[4], words[5]);
  if (number != SYS_futex) unsupported("system call " + std::to_string(number));
  // NOLINTBEGIN(performance-no-int-to-ptr)
  return futex(reinterpret_cast<const int*>(words[0]), static_cast<int>(words[1]),
               static_cast<int>(words[2]), reinterpret_cast<const timespec*>(words[3]));
  // NOLINTEND(performance-no-int-to-ptr)
}

}  // extern "C"
