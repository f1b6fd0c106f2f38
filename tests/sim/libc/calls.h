#pragma once
// The files of this folder define functions of the C library. The linker prefers them to the real
// ones, for the broker and for the libraries that it uses. A simulated thread reaches the simulated
// system through them; any other caller is passed on to the real function.

#include <dlfcn.h>

#include <cerrno>
#include <ctime>
#include <memory>

#include "tests/sim/system/system.h"

#define CONEY_JOINED(one, other) one##other
#define CONEY_SYSTEM_CALL(number) \
  const coney::sim::os::SystemCall CONEY_JOINED(system_call_, number)

// Returns what the real function returns, if the condition holds.
#define PASS_ON_IF(condition, name, ...)                                                     \
  do {                                                                                       \
    if (condition) {                                                                         \
      static const auto real = reinterpret_cast<decltype(&::name)>(dlsym(RTLD_NEXT, #name)); \
      return real(__VA_ARGS__);                                                              \
    }                                                                                        \
    coney::sim::os::scheduler().count_system_call();                                         \
  } while (false);                                                                           \
  CONEY_SYSTEM_CALL(__LINE__)

#define PASS_ON(name, ...) PASS_ON_IF(!coney::sim::os::is_simulated(), name, __VA_ARGS__)

// The standard streams are real for everybody.
#define PASS_ON_FD(name, fd, ...) \
  PASS_ON_IF(!coney::sim::os::is_simulated() || ((fd) >= 0 && (fd) <= 2), name, __VA_ARGS__)

namespace coney::sim::os {

// While this lives, the running thread allocates for the simulated system, and not for its process.
class SystemCall {
 public:
  SystemCall() : thread_(*scheduler().running()) { ++thread_.system_call_depth; }
  SystemCall(const SystemCall&) = delete;
  SystemCall& operator=(const SystemCall&) = delete;
  ~SystemCall() { --thread_.system_call_depth; }

 private:
  Thread& thread_;
};

// Turns a negative errno into the C library's -1.
inline long result_of(long result) {
  if (result >= 0) return result;
  errno = static_cast<int>(-result);
  return -1;
}
inline int status_of(long result) {
  return static_cast<int>(result_of(result));
}

// Null if the descriptor is not open, or is of another kind.
template <typename Kind>
std::shared_ptr<Kind> find(int fd) {
  return std::dynamic_pointer_cast<Kind>(this_process().find(fd));
}

// Repeats an operation that returns -EAGAIN, if the descriptor is a blocking one.
template <typename Operation>
long when_ready(Descriptor& descriptor, bool may_block, const Operation& operation) {
  for (;;) {
    const long result = operation();
    if (result != -EAGAIN || !may_block || !descriptor.is_blocking) return result_of(result);
    descriptor.waiters.wait();
  }
}

inline Time duration_of(const timespec& time) {
  return std::chrono::seconds(time.tv_sec) + Time(time.tv_nsec);
}

// For a timeout of poll() or epoll_wait().
inline Time deadline_in(int milliseconds) {
  return milliseconds < 0 ? kNever : this_machine().after(std::chrono::milliseconds(milliseconds));
}

// A simulated thread has called something that the simulation does not have.
[[noreturn]] inline void unsupported(const std::string& what) {
  scheduler().stop("the simulated system does not have " + what);
}

}  // namespace coney::sim::os
