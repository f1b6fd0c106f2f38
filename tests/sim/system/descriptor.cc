#include "tests/sim/system/descriptor.h"

#include <cstring>

#include "tests/sim/system/system.h"

namespace coney::sim::os {

void Descriptor::notify() {
  waiters.wake_all();
  for (const auto& [epoll, fd] : epolls_) epoll->look_at(fd);
}

void Descriptor::leave_epolls() {
  while (!epolls_.empty()) epolls_.back().first->remove(epolls_.back().second);
}

long EventCounter::read(std::span<char> into) {
  if (count_ == 0) return -EAGAIN;
  std::memcpy(into.data(), &count_, sizeof count_);
  count_ = 0;
  return sizeof count_;
}

long EventCounter::write(std::string_view bytes) {
  std::uint64_t added = 0;
  std::memcpy(&added, bytes.data(), sizeof added);
  count_ += added;
  notify();
  return sizeof added;
}

void Timer::set(Time deadline) {
  deadline_ = deadline;
  if (deadline == kNever) return;
  scheduler().at(deadline, [this, self = shared_from_this(), deadline] {
    if (deadline_ == deadline) notify();
  });
}

std::uint32_t Timer::readiness() const {
  return deadline_ <= scheduler().now() ? std::uint32_t{EPOLLIN} : 0;
}

long Epoll::control(int operation, int fd, Descriptor& descriptor, const epoll_event* event) {
  const bool is_known = interests_.contains(fd);
  if (operation == EPOLL_CTL_ADD && is_known) return -EEXIST;
  if (operation != EPOLL_CTL_ADD && !is_known) return -ENOENT;
  if (operation == EPOLL_CTL_DEL) {
    remove(fd);
    return 0;
  }
  if (!is_known) descriptor.epolls_.emplace_back(this, fd);
  interests_[fd] = {&descriptor, *event};
  look_at(fd);
  return 0;
}

void Epoll::remove(int fd) {
  std::erase(interests_.at(fd).descriptor->epolls_, std::pair(this, fd));
  interests_.erase(fd);
  candidates_.erase(fd);
}

void Epoll::close() {
  while (!interests_.empty()) remove(interests_.begin()->first);
}

void Epoll::look_at(int fd) {
  const Interest& interest = interests_.at(fd);
  const std::uint32_t wanted = interest.event.events | EPOLLERR | EPOLLHUP;
  if ((interest.descriptor->readiness() & wanted) == 0) return;
  candidates_.insert(fd);
  waiters.wake_all();
}

std::size_t Epoll::collect(std::span<epoll_event> into) {
  std::size_t count = 0;
  for (auto fd = candidates_.begin(); fd != candidates_.end() && count != into.size();) {
    const auto& [descriptor, event] = interests_.at(*fd);
    const std::uint32_t ready = descriptor->readiness() & (event.events | EPOLLERR | EPOLLHUP);
    if (ready != 0) into[count++] = {ready, event.data};
    const bool stays = ready != 0 && (event.events & EPOLLET) == 0;
    fd = stays ? std::next(fd) : candidates_.erase(fd);
  }
  return count;
}

// Each call gives up the processor, so a loop that never sleeps cannot stop the simulated time.
long Epoll::wait(std::span<epoll_event> into, Time deadline) {
  candidates_.empty() ? void(waiters.wait(deadline)) : scheduler().yield();
  for (;;) {
    const std::size_t count = collect(into);
    if (count != 0 || scheduler().now() >= deadline) return static_cast<long>(count);
    waiters.wait(deadline);
  }
}

}  // namespace coney::sim::os
