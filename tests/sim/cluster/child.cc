#include "tests/sim/cluster/child.h"

#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <sstream>
#include <system_error>

#include "tests/sim/cluster/protocols/protocol_options.h"

// A build that measures coverage has this, and _exit() does not call it.
// NOLINTNEXTLINE(bugprone-reserved-identifier)
extern "C" int __llvm_profile_write_file() __attribute__((weak));

namespace coney::sim::cluster {
namespace {

constexpr std::string_view kOutcomeMark = "\noutcome ";

[[noreturn]] void be_child(const Plan& plan, std::size_t heap_shift) {
  constexpr rlim_t kMostSeconds = 120;  // A thread that loops without a system call ends so.
  const rlimit processor{kMostSeconds, kMostSeconds + 1}, no_core{0, 0};
  ::setrlimit(RLIMIT_CPU, &processor);
  ::setrlimit(RLIMIT_CORE, &no_core);
  std::vector<std::string> ballast;
  for (std::size_t n = 0; n != heap_shift; ++n) ballast.emplace_back(n * 37 % 500, ' ');
  for (std::size_t n = 0; n < heap_shift; n += 2) std::string().swap(ballast[n]);
  // The static tables of the configuration would count as a node's memory, but only if the parent
  // had not yet drawn a plan that reads them.
  Dice dice(0);
  draw_protocol_options(dice);
  const Outcome outcome = run_trial(plan);
  fmt::print(stderr, "{}{} {} {} {}", kOutcomeMark, outcome.digest, outcome.simulated_seconds,
             outcome.confirmed_messages, outcome.failure);
  if (__llvm_profile_write_file) __llvm_profile_write_file();
  ::_exit(0);
}

std::string read_to_end(int fd) {
  std::string text;
  std::array<char, 4096> bytes{};
  for (ssize_t count = 0; (count = ::read(fd, bytes.data(), bytes.size())) > 0;) {
    text.append(bytes.data(), static_cast<std::size_t>(count));
  }
  return text;
}

}  // namespace

Child::Child(const Plan& plan, Verbosity detail, std::size_t heap_shift) {
  std::array<int, 2> ends{};
  std::fflush(stdout);
  if (::pipe(ends.data()) != 0 || (process_ = ::fork()) < 0) {
    throw std::system_error(errno, std::system_category(), "cannot start a trial");
  }
  if (process_ == 0) {
    ::dup2(ends[1], STDERR_FILENO);
    verbosity = detail;
    be_child(plan, heap_shift);
  }
  ::close(ends[1]);
  output_ = ends[0];
}

Outcome Child::finish() {
  const std::string text = read_to_end(output_);
  ::close(output_);
  int status = 0;
  ::waitpid(process_, &status, 0);
  Outcome outcome;
  if (const std::size_t mark = text.find(kOutcomeMark); status == 0 && mark != std::string::npos) {
    std::istringstream fields(text.substr(mark + kOutcomeMark.size()));
    fields >> outcome.digest >> outcome.simulated_seconds >> outcome.confirmed_messages >> std::ws;
    std::getline(fields, outcome.failure, '\0');
  } else if (WIFSIGNALED(status) && WTERMSIG(status) == SIGXCPU) {
    outcome.failure = "guarantee 10: the run does not end";
  } else {
    outcome.failure =
        fmt::format("crash: {} {}", WIFSIGNALED(status) ? ::strsignal(WTERMSIG(status)) : "", text);
  }
  return outcome;
}

}  // namespace coney::sim::cluster
