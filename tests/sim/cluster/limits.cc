#include "tests/sim/cluster/limits.h"

namespace coney::sim::cluster {

void Limits::tighten(const Settings& settings) {
  const auto lower = [](std::optional<std::int64_t>& limit, std::optional<std::int64_t> to) {
    if (to && (!limit || *to < *limit)) limit = to;
  };
  has_short_age |= settings.limit("message-ttl").has_value();
  for (const amqp::Value* age : {settings.find("max-age"), settings.policy.find("max-age")}) {
    has_short_age |= age && *age->as_string() == "5s";
  }
  lower(returns, settings.limit("delivery-limit"));
  const bool refuses =
      settings.says("overflow", "reject-publish") ||
      (settings.type == QueueType::kClassic && settings.says("overflow", "reject-publish-dlx"));
  if (refuses) return;
  lower(messages, settings.limit("max-length"));
  lower(bytes, settings.limit("max-length-bytes"));
}

}  // namespace coney::sim::cluster
