#pragma once
// Runs one backend without making anybody wait: it has the backend's threads, its cache and its
// health. Any thread. A `then` is called on any thread, must not wait, and is not called after the
// runner is destroyed.

#include <functional>
#include <memory>
#include <mutex>

#include "broker/access/login/backend/backend.h"
#include "broker/access/login/backend/expiring_map.h"
#include "broker/access/login/backend_health.h"
#include "broker/access/login/workers.h"

namespace coney {

class BackendRunner {
 public:
  struct Options {
    BackendKind kind = BackendKind::kHttp;
    Workers::Limits limits;
    CacheConfig cache;
    bool logs_decisions = false;
  };

  BackendRunner(std::shared_ptr<Backend> backend, const Options& options);
  ~BackendRunner() {
    workers_.stop();
    other_workers_.stop();
  }

  // `cache_key` identifies the credentials. If it is empty, the cache is not used.
  std::optional<LoginAnswer> log_in_at_once(const Credentials& credentials,
                                            const std::string& cache_key);
  void log_in(Credentials credentials, std::string cache_key,
              std::function<void(LoginAnswer)> then);
  void ask(std::shared_ptr<const Rights> rights, std::string question_key,
           const std::string& cache_key, std::function<void(Verdict)> then);
  // Runs another request to the backend's server, which has to own what it uses. These requests
  // have their own threads, so they and the logins cannot hold each other up.
  void run(std::function<Verdict()> request, std::function<void()> then);

  void tick();
  void clear_cache();
  BackendHealth health() const;

 private:
  using Clock = Backend::Clock;
  using Work = std::function<LoginAnswer(Backend&)>;

  std::optional<LoginAnswer> find_cached(const std::string& key);
  void run(Workers& workers, Work work, std::string cache_key,
           std::function<void(LoginAnswer)> then);
  void note(const LoginAnswer& answer, Clock::duration took, const std::string& cache_key);

  const std::shared_ptr<Backend> backend_;
  const Options options_;
  mutable std::mutex mutex_;  // Guards cache_ and health_.
  ExpiringMap<LoginAnswer> cache_;
  BackendHealth health_;
  Workers workers_;
  Workers other_workers_;
};

}  // namespace coney
