#include "mgmt-ui/rabbitmq/prometheus/stream_exposition.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>

#include "mgmt-ui/http/routing/stream_lag.h"
#include "mgmt-ui/rabbitmq/prometheus/scope.h"

namespace coney::management {
namespace {

// In the order of the response codes.
constexpr std::array<std::string_view, ShardCounters::kStreamErrors> kStreamErrorNames{
    "stream_does_not_exist",
    "subscription_id_already_exists",
    "subscription_id_does_not_exist",
    "stream_already_exists",
    "stream_not_available",
    "sasl_mechanism_not_supported",
    "authentication_failure",
    "sasl_error",
    "sasl_challenge",
    "sasl_authentication_failure_loopback",
    "vhost_access_failure",
    "unknown_frame",
    "frame_too_large",
    "internal_error",
    "access_refused",
    "precondition_failed",
    "publisher_does_not_exist"};

using StreamLags = std::map<std::pair<std::string_view, std::string_view>, std::uint64_t>;

// A consumer counts on the node of its connection.
StreamLags largest_stream_lags(const Call& call) {
  StreamLags lags;
  for (const auto& [name, connection] : scraped(call).connections()) {
    if (!connection->stream) continue;
    const std::string& vhost = connection->facts->vhost;
    for (const SubscriptionStats& subscription : connection->stream->subscriptions) {
      std::uint64_t& largest = lags[{vhost, subscription.stream}];
      largest = std::max(largest, offset_lag(call, vhost, subscription));
    }
  }
  return lags;
}

void begin_stream_lags(Exposition& out, std::string_view prefix) {
  out.family(std::string(prefix).append("stream_consumer_max_offset_lag"), Exposition::Type::kGauge,
             "The most messages that a consumer of the stream protocol has yet to receive");
}

}  // namespace

bool exposes_stream_protocol(const Call& call) {
  return !call.config().stream_listeners.empty() || scraped(call).has_seen_stream_clients();
}

void write_stream_errors(Exposition& out, const Call& call) {
  for (std::size_t n = 0; n != kStreamErrorNames.size(); ++n) {
    out.family(fmt::format("rabbitmq_global_stream_error_{}_total", kStreamErrorNames.at(n)),
               Exposition::Type::kCounter,
               fmt::format("Answers of the stream protocol with the response code {}",
                           n + ShardCounters::kFirstStreamError));
    out.sample({{"protocol", "stream"}}, number(scraped(call).shard_totals().stream_errors.at(n)));
  }
}

void write_largest_stream_lag(Exposition& out, const Call& call) {
  if (!exposes_stream_protocol(call)) return;
  std::uint64_t largest = 0;
  for (const auto& [stream, lag] : largest_stream_lags(call)) largest = std::max(largest, lag);
  begin_stream_lags(out, "rabbitmq_");
  out.sample(number(largest));
}

void write_stream_lags(Exposition& out, const Call& call, std::string_view prefix,
                       const std::function<bool(std::string_view, std::string_view)>& is_wanted) {
  if (!exposes_stream_protocol(call)) return;
  begin_stream_lags(out, prefix);
  for (const auto& [stream, lag] : largest_stream_lags(call)) {
    const auto& [vhost, name] = stream;
    if (is_wanted(vhost, name)) out.sample({{"vhost", vhost}, {"queue", name}}, number(lag));
  }
}

}  // namespace coney::management
