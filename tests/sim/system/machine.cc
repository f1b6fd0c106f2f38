#include "tests/sim/system/machine.h"

#include <cassert>

#include "tests/sim/system/system.h"

namespace coney::sim::os {
namespace {

using namespace std::chrono_literals;

constexpr Time kTimeToBoot = 20s;  // What the monotonic clock reads when a machine comes on.
constexpr std::chrono::sys_days kFirstDay = std::chrono::year{2027} / 1 / 1;

}  // namespace

int Process::add(std::shared_ptr<Descriptor> descriptor) {
  int fd = kFirstDescriptor;
  for (auto used = descriptors_.begin(); used != descriptors_.end() && used->first == fd; ++used) {
    ++fd;
  }
  descriptors_[fd] = std::move(descriptor);
  return fd;
}

std::shared_ptr<Descriptor> Process::find(int fd) const {
  const auto found = descriptors_.find(fd);
  return found == descriptors_.end() ? nullptr : found->second;
}

long Process::close(int fd) {
  const auto closed = descriptors_.extract(fd);
  if (!closed) return -EBADF;
  closed.mapped()->leave_epolls();
  closed.mapped()->close();
  return 0;
}

void Process::send_signal(int signal) {
  pending_signals.insert(signal);
  signal_waiters.wake_all();
}

bool Process::admit(Thread& thread) {
  if (has_ended_) return false;
  if (is_paused_) {
    held_.push_back(&thread);
    return false;
  }
  const std::int64_t second = scheduler().now() / 1s;
  if (std::exchange(second_, second) != second) unexplained_slices_ = 0;
  ++unexplained_slices_;
  ++slices_;
  return true;
}

void Process::resume() {
  is_paused_ = false;
  for (Thread* thread : std::exchange(held_, {})) scheduler().release(*thread);
}

void Process::end(int exit_code) {
  if (std::exchange(has_ended_, true)) return;
  exit_code_ = exit_code;
  while (!descriptors_.empty()) close(descriptors_.begin()->first);
  end_waiters_.wake_all();
}

Machine::Machine(std::string name, std::uint32_t address, Disk first_disk)
    : disk(std::move(first_disk)),
      name_(std::move(name)),
      address_(address),
      booted_at_(-kTimeToBoot),
      wall_clock_at_boot_(kFirstDay.time_since_epoch() - kTimeToBoot) {}

Process& Machine::spawn(std::function<int()> main) {
  assert(is_on_);
  Process& process = processes_.emplace_back(*this, system().next_process_id());
  scheduler().start(process, [&process, main = std::move(main)] { process.end(main()); });
  return process;
}

void Machine::power_off() {
  is_on_ = false;
  for (Process& process : processes_) process.end(Process::kKilled);
  disk.lose_power();
}

void Machine::power_on() {
  if (std::exchange(is_on_, true)) return;
  const Time date = wall_clock();
  booted_at_ = scheduler().now() - kTimeToBoot;
  wall_clock_at_boot_ = date - monotonic_clock();
}

Time Machine::monotonic_clock() const {
  const Time passed = scheduler().now() - booted_at_;
  return skew_parts_ == 0 ? passed : passed + passed / skew_parts_;
}

Time Machine::after(Time duration) const {
  if (duration > 24h) return kNever;
  if (skew_parts_ != 0) duration -= duration / (skew_parts_ + 1);
  return scheduler().now() + duration;
}

}  // namespace coney::sim::os
