#include "broker/access/login/workers.h"

#include <pthread.h>

#include <condition_variable>
#include <deque>
#include <list>
#include <mutex>
#include <system_error>
#include <thread>

namespace coney {

struct Workers::Shared {
  using Clock = std::chrono::steady_clock;
  struct Waiting {
    Job job;
    Clock::time_point since;
  };
  struct Worker {
    std::thread thread;
    bool is_busy = false;
  };

  void work(Worker& self) {
    ::pthread_setname_np(::pthread_self(), name.c_str());
    std::unique_lock lock(mutex);
    for (;;) {
      has_work.wait(lock, [this] { return is_stopped || !queue.empty(); });
      if (is_stopped) return;
      Waiting next = std::move(queue.front());
      queue.pop_front();
      self.is_busy = true;
      ++busy;
      lock.unlock();
      const Report report = next.job(Clock::now() - next.since > limits.longest_wait);
      lock.lock();
      self.is_busy = false;
      --busy;
      if (!is_stopped) report();
    }
  }

  const std::string name;
  const Limits limits;
  std::mutex mutex{};  // Guards the remaining fields.
  std::condition_variable has_work{};
  std::deque<Waiting> queue{};
  std::list<Worker> workers{};
  std::size_t busy = 0;
  bool is_stopped = false;
};

Workers::Workers(std::string name, const Limits& limits)
    : shared_(new Shared{std::move(name), limits}) {}

bool Workers::submit(Job job) {
  Shared& shared = *shared_;
  const std::lock_guard lock(shared.mutex);
  if (shared.is_stopped || shared.queue.size() >= shared.limits.waiting) return false;
  const std::size_t threads = shared.workers.size();
  if (shared.busy + shared.queue.size() >= threads && threads < shared.limits.threads) {
    Shared::Worker& worker = shared.workers.emplace_back();
    try {
      worker.thread = std::thread([owner = shared_, &worker] { owner->work(worker); });
    } catch (const std::system_error&) {
      shared.workers.pop_back();
      if (threads == 0) return false;
    }
  }
  shared.queue.push_back({std::move(job), Shared::Clock::now()});
  shared.has_work.notify_one();
  return true;
}

std::size_t Workers::waiting() const {
  const std::lock_guard lock(shared_->mutex);
  return shared_->queue.size();
}

void Workers::stop() {
  std::unique_lock lock(shared_->mutex);
  if (std::exchange(shared_->is_stopped, true)) return;
  shared_->queue.clear();
  shared_->has_work.notify_all();
  for (Shared::Worker& worker : shared_->workers) {
    if (worker.is_busy) worker.thread.detach();
  }
  lock.unlock();
  for (Shared::Worker& worker : shared_->workers) {
    if (worker.thread.joinable()) worker.thread.join();
  }
}

}  // namespace coney
