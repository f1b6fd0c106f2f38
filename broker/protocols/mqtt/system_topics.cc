#include "broker/protocols/mqtt/system_topics.h"

#include "broker/client/connection_limits.h"
#include "broker/protocols/mqtt/mqtt_session.h"
#include "broker/protocols/mqtt/state/mqtt_service.h"
#include "broker/protocols/mqtt/state/retained_store.h"
#include "broker/protocols/mqtt/state/session_store.h"
#include "broker/shard/server_context.h"
#include "protocols/mqtt/topic.h"

namespace coney {

void SystemTopics::add(const std::string& filter) {
  if (!filter.starts_with("$SYS/") || !session_.hold().record().follows_mosquitto) return;
  const auto matches = [&filter](const auto& each) { return mqtt::matches(filter, each.first); };
  if (std::ranges::none_of(values(0, 0), matches)) return;
  if (!state_) state_ = std::make_unique<State>();
  state_->filters[filter] = true;
  state_->due_at = 0;
}

void SystemTopics::tick() {
  add_counts();
  if (state_ && state_->due_at != 0) send_if_due();
}

void SystemTopics::add_counts() {
  auto& counts = session_.connection().traffic().counts;
  for (std::size_t n = 0; n != counts.size(); ++n) {
    if (counts[n] != 0) session_.service().traffic()[n] += std::exchange(counts[n], 0);
  }
}

void SystemTopics::send_if_due() {
  constexpr std::uint64_t kInterval = 10'000;
  const std::uint64_t now = session_.scope().shard().uptime();
  if (!state_ || state_->filters.empty() || now < state_->due_at) return;
  state_->due_at = now + kInterval;
  const auto counted = session_.later<std::uint64_t, std::uint64_t>(
      [this](std::uint64_t sessions, std::uint64_t retained) { send(values(sessions, retained)); });
  session_.service().with_sessions(session_.scope().vhost_name(), [counted](SessionStore& store) {
    counted(store.count(), store.retained().count());
  });
}

SystemTopics::Values SystemTopics::values(std::uint64_t sessions, std::uint64_t retained) {
  const Shard& shard = session_.scope().shard();
  Values all{{"$SYS/broker/version", "coney version " CONEY_VERSION},
             {"$SYS/broker/uptime", std::to_string(shard.uptime() / 1000) + " seconds"}};
  const auto put = [&all](std::string_view topic, std::uint64_t count) {
    all["$SYS/broker/" + std::string(topic)] = std::to_string(count);
  };
  const std::uint64_t connected =
      shard.server().limits->protocol_connections(ClientProtocol::kMqtt5);
  put("clients/connected", connected);
  put("clients/active", connected);
  put("clients/total", sessions);
  put("clients/disconnected", sessions - std::min(sessions, connected));
  put("retained messages/count", retained);
  for (std::size_t n = 0; n != MqttTraffic::kTopics.size(); ++n)
    put(MqttTraffic::kTopics[n], session_.service().traffic()[n]);
  return all;
}

void SystemTopics::send(Values now) {
  if (session_.connection().output().size() > DeliveryWindow::kLimit) return;
  std::erase_if(state_->filters,
                [this](const auto& each) { return !session_.filters().find(each.first); });
  for (auto& [filter, is_new] : state_->filters) {
    for (const auto& [topic, value] : now) {
      if (!mqtt::matches(filter, topic) || (!is_new && state_->sent[topic] == value)) continue;
      const mqtt::Publish message{.topic = topic, .payload = value};
      session_.deliveries().send_unqueued(
          ConvertedPublish(session_.config(), message, {}).message(),
          session_.filters().find(filter)->options, is_new);
    }
    is_new = false;
  }
  state_->sent = std::move(now);
}

}  // namespace coney
