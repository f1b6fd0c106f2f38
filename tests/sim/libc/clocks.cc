// Clocks and sleep.

#include <sys/time.h>
#include <unistd.h>

#include "tests/sim/libc/calls.h"

using namespace coney::sim::os;
using namespace std::chrono_literals;

namespace {

Time read_clock(clockid_t clock) {
  constexpr Time kSlice = 20us;  // what a thread is taken to compute each time that it runs
  if (clock == CLOCK_THREAD_CPUTIME_ID) {
    return kSlice * static_cast<long>(scheduler().running()->slices);
  }
  const bool is_date = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE;
  return is_date ? this_machine().wall_clock() : this_machine().monotonic_clock();
}

}  // namespace

extern "C" {

int clock_gettime(clockid_t clock, timespec* time) noexcept {
  PASS_ON(clock_gettime, clock, time);
  const Time now = read_clock(clock);
  *time = {now / 1s, (now % 1s).count()};
  return 0;
}

int gettimeofday(timeval* time, void* zone) noexcept {
  PASS_ON(gettimeofday, time, zone);
  const Time now = read_clock(CLOCK_REALTIME);
  *time = {now / 1s, now % 1s / 1us};
  return 0;
}

time_t time(time_t* result) noexcept {
  PASS_ON(time, result);
  const time_t now = read_clock(CLOCK_REALTIME) / 1s;
  if (result) *result = now;
  return now;
}

int nanosleep(const timespec* duration, timespec* left) {
  PASS_ON(nanosleep, duration, left);
  scheduler().block(this_machine().after(duration_of(*duration)));
  return 0;
}

int usleep(useconds_t duration) {
  PASS_ON(usleep, duration);
  scheduler().block(this_machine().after(std::chrono::microseconds(duration)));
  return 0;
}

}  // extern "C"
