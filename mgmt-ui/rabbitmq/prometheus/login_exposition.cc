#include "mgmt-ui/rabbitmq/prometheus/login_exposition.h"

#include <fmt/format.h>

namespace coney::management {
namespace {

Label label_of(const BackendHealth& health) {
  return {"backend", to_string(health.backend)};
}

void write_durations(Exposition& out, const BackendHealth& health) {
  const Label backend = label_of(health);
  for (std::size_t n = 0; n != health.buckets.size(); ++n) {
    const std::string bound = fmt::format("{}", BackendHealth::kBucketSeconds.at(n));
    out.line("_bucket", std::array{backend, Label{"le", bound}}, number(health.buckets.at(n)));
  }
  out.line("_bucket", std::array{backend, Label{"le", "+Inf"}}, number(health.requests));
  out.line("_count", std::array{backend}, number(health.requests));
  out.line("_sum", std::array{backend}, health.seconds);
}

}  // namespace

void write_login_backends(Exposition& out, const Call& call) {
  using enum Exposition::Type;
  const std::vector<BackendHealth> all = call.services.logins().health();
  if (all.empty()) return;
  out.family("coney_login_backend_answers_total", kCounter,
             "Answers of a login backend, without those from the cache");
  for (const BackendHealth& health : all) {
    for (std::size_t n = 0; n != health.outcomes.size(); ++n) {
      out.sample({label_of(health), {"outcome", to_string(static_cast<Verdict::Outcome>(n))}},
                 number(health.outcomes.at(n)));
    }
  }
  out.family("coney_login_backend_cache_hits_total", kCounter, "Answers that the cache has given");
  for (const BackendHealth& health : all) out.sample({label_of(health)}, number(health.cache_hits));
  out.family("coney_login_backend_waiting", kGauge, "Requests that wait for their turn");
  for (const BackendHealth& health : all) out.sample({label_of(health)}, number(health.waiting));
  out.family("coney_login_backend_failing", kGauge, "1 if the backend's last request has failed");
  for (const BackendHealth& health : all)
    out.sample({label_of(health)}, health.failing_since ? 1 : 0);
  out.family("coney_login_backend_request_duration_seconds", kHistogram,
             "Time of the requests to a backend's server, including their wait");
  for (const BackendHealth& health : all) write_durations(out, health);
}

}  // namespace coney::management
