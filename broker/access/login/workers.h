#pragma once
// Threads for jobs that wait for a server, and a bounded queue in front of them. A thread is
// started when a job finds none idle. Any thread may submit.

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>

namespace coney {

class Workers {
 public:
  struct Limits {
    std::size_t threads = 64;
    std::size_t waiting = 10'000;
    std::chrono::milliseconds longest_wait{15'000};  // For a thread.
  };
  // A job does its work and returns the function that reports the result. That function must not
  // wait, and is not called after stop(). `is_late`: the job has waited too long, and should fail.
  using Report = std::function<void()>;
  using Job = std::function<Report(bool is_late)>;

  Workers(std::string name, const Limits& limits);
  Workers(const Workers&) = delete;
  Workers& operator=(const Workers&) = delete;
  ~Workers() { stop(); }

  // Returns false if the queue is full.
  bool submit(Job job);
  std::size_t waiting() const;
  // Does not wait for the jobs that are running, so a job has to own what it uses.
  void stop();

 private:
  struct Shared;
  std::shared_ptr<Shared> shared_;
};

}  // namespace coney
