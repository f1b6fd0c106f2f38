#include "broker/access/login/backend_runner.h"

#include <fmt/format.h>

#include "broker/base/log/log.h"

namespace coney {
namespace {

constexpr std::size_t kMostCached = 100'000;

}  // namespace

BackendRunner::BackendRunner(std::shared_ptr<Backend> backend, const Options& options)
    : backend_(std::move(backend)),
      options_(options),
      cache_(options.cache.ttl, kMostCached),
      health_{.backend = options.kind},
      workers_(fmt::format("coney-{}", to_string(options.kind)), options.limits),
      other_workers_(fmt::format("coney-{}", to_string(options.kind)), options.limits) {}

std::optional<LoginAnswer> BackendRunner::find_cached(const std::string& key) {
  if (key.empty()) return std::nullopt;
  const std::lock_guard lock(mutex_);
  const LoginAnswer* cached = cache_.find(key, Clock::now());
  if (!cached) return std::nullopt;
  ++health_.cache_hits;
  return *cached;
}

std::optional<LoginAnswer> BackendRunner::log_in_at_once(const Credentials& credentials,
                                                         const std::string& cache_key) {
  std::optional<LoginAnswer> answer = backend_->log_in_at_once(credentials);
  if (!answer) return find_cached(cache_key);
  const std::lock_guard lock(mutex_);
  ++health_.outcomes.at(static_cast<std::size_t>(answer->verdict.outcome));
  return answer;
}

void BackendRunner::log_in(Credentials credentials, std::string cache_key,
                           std::function<void(LoginAnswer)> then) {
  if (options_.logs_decisions) {
    then = [user = credentials.user, kind = options_.kind, then](LoginAnswer answer) {
      log::info(log::Category::kConnection, "backend {}: login of user '{}' {}: {}",
                to_string(kind), user, to_string(answer.verdict.outcome), answer.verdict.reason);
      then(std::move(answer));
    };
  }
  const auto work = [given = std::move(credentials), asked = Clock::now()](Backend& backend) {
    return backend.log_in(given, asked);
  };
  run(workers_, work, std::move(cache_key), std::move(then));
}

void BackendRunner::ask(std::shared_ptr<const Rights> rights, std::string question_key,
                        const std::string& cache_key, std::function<void(Verdict)> then) {
  std::string key = cache_key.empty() ? "" : cache_key + question_key;
  if (auto cached = find_cached(key)) return then(std::move(cached->verdict));
  const auto tell = [this, question_key, then = std::move(then)](LoginAnswer answer) {
    if (options_.logs_decisions) {
      log::info(log::Category::kConnection, "backend {}: {} {}: {}", to_string(options_.kind),
                to_string(Question::from_key(question_key)), to_string(answer.verdict.outcome),
                answer.verdict.reason);
    }
    then(std::move(answer.verdict));
  };
  const auto work = [rights = std::move(rights), asked = std::move(question_key)](Backend&) {
    return LoginAnswer{rights->ask_server(Question::from_key(asked))};
  };
  run(workers_, work, std::move(key), tell);
}

void BackendRunner::run(std::function<Verdict()> request, std::function<void()> then) {
  run(
      other_workers_, [request = std::move(request)](Backend&) { return LoginAnswer{request()}; },
      "", [then = std::move(then)](const LoginAnswer&) { then(); });
}

void BackendRunner::run(Workers& workers, Work work, std::string cache_key,
                        std::function<void(LoginAnswer)> then) {
  const auto finish = [this, began = Clock::now(), key = std::move(cache_key),
                       then = std::move(then)](LoginAnswer answer) {
    note(answer, Clock::now() - began, key);
    then(std::move(answer));
  };
  const auto job = [backend = backend_, work = std::move(work), finish](bool is_late) {
    LoginAnswer answer{Verdict::failed("the request has waited too long for its turn")};
    try {
      if (!is_late) answer = work(*backend);
    } catch (const std::exception&) {
      answer = {Verdict::failed("an internal error has ended the request")};
    }
    return Workers::Report([finish, answer = std::move(answer)] { finish(answer); });
  };
  if (!workers.submit(job)) finish({Verdict::failed("too many requests are waiting")});
}

void BackendRunner::note(const LoginAnswer& answer, Clock::duration took,
                         const std::string& cache_key) {
  const Verdict& verdict = answer.verdict;
  const double seconds = std::chrono::duration<double>(took).count();
  const std::lock_guard lock(mutex_);
  ++health_.outcomes.at(static_cast<std::size_t>(verdict.outcome));
  ++health_.requests;
  health_.seconds += seconds;
  for (std::size_t n = 0; n != health_.buckets.size(); ++n)
    health_.buckets.at(n) += seconds <= BackendHealth::kBucketSeconds.at(n) ? 1 : 0;
  if (verdict.has_failed()) {
    health_.failed_at = std::chrono::system_clock::now();
    health_.last_error = verdict.reason;
    if (health_.failing_since) return;
    health_.failing_since = health_.failed_at;
    return log::error(log::Category::kConnection, "the login backend {} is failing: {}",
                      to_string(options_.kind), verdict.reason);
  }
  if (std::exchange(health_.failing_since, std::nullopt)) {
    log::notice(log::Category::kConnection, "the login backend {} answers again",
                to_string(options_.kind));
  }
  if (cache_key.empty() || !(verdict.is_allowed() || options_.cache.keeps_refusals)) return;
  LoginAnswer kept = answer;
  kept.verdict.reason += " (from the cache)";
  cache_.add(cache_key, std::move(kept), Clock::now());
}

void BackendRunner::tick() {
  if (backend_->tick(Clock::now()))
    run(
        workers_, [](Backend& backend) { return LoginAnswer{backend.refresh()}; }, "",
        [](const auto&) {});
  const std::lock_guard lock(mutex_);
  cache_.expire(Clock::now());
}

void BackendRunner::clear_cache() {
  const std::lock_guard lock(mutex_);
  cache_.clear();
}

BackendHealth BackendRunner::health() const {
  const std::size_t waiting = workers_.waiting() + other_workers_.waiting();
  const std::lock_guard lock(mutex_);
  BackendHealth copy = health_;
  copy.waiting = waiting;
  return copy;
}

}  // namespace coney
