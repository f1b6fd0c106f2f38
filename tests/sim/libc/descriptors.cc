// What works on any descriptor, and the descriptors that only wake a thread.

#include <fcntl.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <cstdarg>

#include "tests/sim/libc/calls.h"

using namespace coney::sim::os;

namespace {

int find_ready(std::span<pollfd> watched) {
  int count = 0;
  for (pollfd& each : watched) {
    const auto descriptor = this_process().find(each.fd);
    const auto wanted = static_cast<std::uint32_t>(each.events | POLLERR | POLLHUP);
    each.revents = static_cast<short>(descriptor ? descriptor->readiness() & wanted : POLLNVAL);
    if (each.revents != 0) ++count;
  }
  return count;
}

// REQUIRES: all descriptors are open.
void wait_for_any(std::span<const pollfd> watched, Time deadline) {
  Thread& thread = *scheduler().running();
  std::vector<std::shared_ptr<Descriptor>> descriptors;
  for (const pollfd& each : watched) {
    descriptors.emplace_back(this_process().find(each.fd))->waiters.enter(thread);
  }
  scheduler().block(deadline);
  for (const auto& descriptor : descriptors) descriptor->waiters.leave(thread);
}

// Record locks never conflict: only SQLite takes them, and one process writes to its files. As on
// Linux, a reader gets no write lock, so it does not clear away the writer's log when it closes.
long control(int fd, int command, void* argument) {
  const auto descriptor = this_process().find(fd);
  if (!descriptor) return -EBADF;
  if (command == F_GETFL) return descriptor->is_blocking ? O_RDWR : O_RDWR | O_NONBLOCK;
  if (command == F_SETFL) {
    descriptor->is_blocking = (reinterpret_cast<std::uintptr_t>(argument) & O_NONBLOCK) == 0;
  }
  if (command == F_SETLK && static_cast<struct flock*>(argument)->l_type == F_WRLCK) {
    return descriptor->is_read_only ? -EBADF : 0;
  }
  if (command == F_GETLK) static_cast<struct flock*>(argument)->l_type = F_UNLCK;
  return 0;
}

}  // namespace

extern "C" {

ssize_t read(int fd, void* into, size_t size) {
  PASS_ON_FD(read, fd, fd, into, size);
  const auto descriptor = this_process().find(fd);
  if (!descriptor) return result_of(-EBADF);
  return when_ready(*descriptor, true, [&] {
    return descriptor->read({static_cast<char*>(into), size});
  });
}

ssize_t write(int fd, const void* bytes, size_t size) {
  PASS_ON_FD(write, fd, fd, bytes, size);
  const auto descriptor = this_process().find(fd);
  if (!descriptor) return result_of(-EBADF);
  return when_ready(*descriptor, true, [&] {
    return descriptor->write({static_cast<const char*>(bytes), size});
  });
}

int close(int fd) {
  PASS_ON_FD(close, fd, fd);
  return status_of(this_process().close(fd));
}

int fcntl(int fd, int command, ...) {
  va_list arguments;
  va_start(arguments, command);
  void* const argument = va_arg(arguments, void*);
  va_end(arguments);
  PASS_ON_FD(fcntl, fd, fd, command, argument);
  return status_of(control(fd, command, argument));
}
int fcntl64(int, int, ...) __attribute__((alias("fcntl")));

int ioctl(int fd, unsigned long request, ...) noexcept {
  va_list arguments;
  va_start(arguments, request);
  int* const argument = va_arg(arguments, int*);
  va_end(arguments);
  PASS_ON_FD(ioctl, fd, fd, request, argument);
  const auto socket = find<Socket>(fd);
  if (!socket || (request != FIONBIO && request != FIONREAD)) return status_of(-ENOTTY);
  if (request == FIONBIO) socket->is_blocking = *argument == 0;
  if (request == FIONREAD) *argument = static_cast<int>(socket->unread_bytes());
  return 0;
}

int poll(pollfd* watched, nfds_t count, int timeout) {
  PASS_ON(poll, watched, count, timeout);
  const Time deadline = deadline_in(timeout);
  for (;;) {
    const int ready = find_ready({watched, count});
    if (ready != 0 || scheduler().now() >= deadline) return ready;
    wait_for_any({watched, count}, deadline);
  }
}

int epoll_create1(int flags) noexcept {
  PASS_ON(epoll_create1, flags);
  return this_process().add(std::make_shared<Epoll>());
}

int epoll_ctl(int epoll_fd, int operation, int fd, epoll_event* event) noexcept {
  PASS_ON(epoll_ctl, epoll_fd, operation, fd, event);
  const auto epoll = find<Epoll>(epoll_fd);
  const auto descriptor = this_process().find(fd);
  return status_of(epoll && descriptor ? epoll->control(operation, fd, *descriptor, event)
                                       : -EBADF);
}

int epoll_wait(int fd, epoll_event* events, int count, int timeout) {
  PASS_ON(epoll_wait, fd, events, count, timeout);
  const auto epoll = find<Epoll>(fd);
  if (!epoll) return status_of(-EBADF);
  return status_of(epoll->wait({events, static_cast<std::size_t>(count)}, deadline_in(timeout)));
}

int eventfd(unsigned count, int flags) noexcept {
  PASS_ON(eventfd, count, flags);
  const auto counter = std::make_shared<EventCounter>(count);
  counter->is_blocking = (flags & EFD_NONBLOCK) == 0;
  return this_process().add(counter);
}

int eventfd_read(int fd, eventfd_t* value) {
  return read(fd, value, sizeof *value) < 0 ? -1 : 0;
}

int eventfd_write(int fd, eventfd_t value) {
  return write(fd, &value, sizeof value) < 0 ? -1 : 0;
}

int timerfd_create(clockid_t clock, int flags) noexcept {
  PASS_ON(timerfd_create, clock, flags);
  return this_process().add(std::make_shared<Timer>());
}

int timerfd_settime(int fd, int flags, const itimerspec* time, itimerspec* former) noexcept {
  PASS_ON(timerfd_settime, fd, flags, time, former);
  const auto timer = find<Timer>(fd);
  if (!timer) return status_of(-EBADF);
  const Time value = duration_of(time->it_value);
  const Time origin = (flags & TFD_TIMER_ABSTIME) != 0 ? this_machine().monotonic_clock() : Time();
  timer->set(value == Time() ? kNever : this_machine().after(value - origin));
  return 0;
}

}  // extern "C"
