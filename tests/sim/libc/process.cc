// What a process knows of itself and its machine; its signals and its end.

#include <pwd.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/sysinfo.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <cstring>

#include "tests/sim/libc/calls.h"

using namespace coney::sim::os;

namespace {

constexpr int kProcessors = 2;

}  // namespace

extern "C" {

pid_t getpid() noexcept {
  PASS_ON(getpid, );
  return this_process().id();
}

uid_t geteuid() noexcept {
  PASS_ON(geteuid, );
  return 1000;
}

int getpwuid_r(uid_t user, passwd* entry, char* buffer, size_t size, passwd** found) {
  PASS_ON(getpwuid_r, user, entry, buffer, size, found);
  *found = nullptr;
  return 0;
}

int gethostname(char* name, size_t size) noexcept {
  PASS_ON(gethostname, name, size);
  name[this_machine().name().copy(name, size - 1)] = '\0';
  return 0;
}

int get_nprocs() noexcept {
  PASS_ON(get_nprocs, );
  return kProcessors;
}

int sched_getaffinity(pid_t process, size_t size, cpu_set_t* set) noexcept {
  PASS_ON(sched_getaffinity, process, size, set);
  CPU_ZERO_S(size, set);
  for (int processor = 0; processor != kProcessors; ++processor) CPU_SET_S(processor, size, set);
  return 0;
}

long sysconf(int name) noexcept {
  PASS_ON_IF(!is_simulated() || name != _SC_PHYS_PAGES, sysconf, name);
  return (long{4} << 30) / sysconf(_SC_PAGESIZE);
}

int getrlimit(__rlimit_resource_t resource, rlimit* limit) noexcept {
  PASS_ON_IF(!is_simulated() || resource != RLIMIT_NOFILE, getrlimit, resource, limit);
  *limit = {65536, 65536};
  return 0;
}

int getrusage(__rusage_who_t who, rusage* usage) noexcept {
  PASS_ON(getrusage, who, usage);
  *usage = {};
  usage->ru_nvcsw = static_cast<long>(this_process().slices());
  return 0;
}

int kill(pid_t process, int signal) noexcept {
  PASS_ON(kill, process, signal);
  if (process != this_process().id()) unsupported("signals to other processes");
  this_process().send_signal(signal);
  return 0;
}

int sigpending(sigset_t* set) noexcept {
  PASS_ON(sigpending, set);
  sigemptyset(set);
  for (const int signal : this_process().pending_signals) sigaddset(set, signal);
  return 0;
}

int sigtimedwait(const sigset_t* set, siginfo_t* details, const timespec* timeout) {
  PASS_ON(sigtimedwait, set, details, timeout);
  Process& process = this_process();
  const Time deadline = this_machine().after(duration_of(*timeout));
  do {
    for (const int signal : process.pending_signals) {
      if (sigismember(set, signal) != 1) continue;
      process.pending_signals.erase(signal);
      return signal;
    }
  } while (process.signal_waiters.wait(deadline));
  return status_of(-EAGAIN);
}

void _Exit(int code) noexcept {  // NOLINT(bugprone-reserved-identifier)
  if (!is_simulated()) _exit(code);
  this_process().end(code);
  for (;;) scheduler().block(kNever);
}

}  // extern "C"
