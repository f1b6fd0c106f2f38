#include "broker/protocols/mqtt/state/mqtt_service.h"

#include <utility>

#include "broker/protocols/mqtt/state/mqtt_queues.h"
#include "broker/protocols/mqtt/state/retained_store.h"
#include "broker/protocols/mqtt/state/session_store.h"
#include "broker/shard/server_context.h"

namespace coney {

// A node without MQTT does nothing until an operator asks.
MqttService::MqttService(Shard& shard) : shard_(shard) {
  if (shard.config().mqtt.is_on) shard.deliver_task([this] { keep_ticking(); });
}

MqttService::~MqttService() = default;

// ---- for operators ----

void MqttService::find_retained(RetainedQuery query, Then<RetainedPage> then) {
  std::string vhost = query.vhost;
  with_retained(std::move(vhost), [query = std::move(query), then = std::move(then)](
                                      RetainedStore& store) { store.find(query, then); });
}

void MqttService::list_retained(std::string vhost, std::string parent,
                                Then<std::vector<RetainedBranch>> then) {
  with_retained(std::move(vhost), [parent = std::move(parent), then = std::move(then)](
                                      RetainedStore& store) { store.list(parent, then); });
}

void MqttService::delete_retained(std::string vhost, std::string topic,
                                  std::function<void(bool)> then) {
  constexpr std::chrono::seconds kPatience{20};
  const auto once = [pending = std::make_shared<decltype(then)>(std::move(then))](bool is_done) {
    if (*pending) std::exchange(*pending, nullptr)(is_done);
  };
  with_retained(std::move(vhost),
                [this, topic = std::move(topic), once, kPatience](RetainedStore& store) {
                  if (store.is_full()) return once(false);
                  shard_.run_after(kPatience, [once] { once(false); });
                  store.put(topic, {}, [once] { once(true); });
                });
}

void MqttService::list_sessions(std::string vhost, Then<std::vector<SessionSummary>> then) {
  with_sessions(std::move(vhost),
                [then = std::move(then)](SessionStore& store) { store.list(then); });
}

// ---- for connections ----

// The limit is shorter than the time for which a successor waits for its predecessor.
std::uint32_t MqttService::stalls(std::chrono::steady_clock::time_point now) const {
  constexpr std::chrono::milliseconds kStall{1500};
  if (!shard_.server().cluster.links) return 0;
  const bool is_stalled = now > last_tick_.load() + kStall;
  return stalls_ + (is_stalled ? 1 : 0);
}

void MqttService::with_sessions(std::string vhost, std::function<void(SessionStore&)> task) {
  shard_.deliver_task([this, vhost = std::move(vhost), task = std::move(task)] {
    task(*stores_of(vhost).sessions);
  });
}

void MqttService::with_retained(std::string vhost, std::function<void(RetainedStore&)> task) {
  shard_.deliver_task([this, vhost = std::move(vhost), task = std::move(task)] {
    task(*stores_of(vhost).retained);
  });
}

// ---- the stores ----

MqttService::Stores& MqttService::stores_of(const std::string& vhost) {
  keep_ticking();
  Stores& stores = stores_[vhost];
  if (stores.sessions && !stores.sessions->has_lost_vhost()) return stores;
  stores.retained = std::make_shared<RetainedStore>(shard_, vhost);
  stores.sessions = std::make_shared<SessionStore>(shard_, vhost, stores.retained);
  return stores;
}

// The sessions of a vhost may have wills that are due, even if this node has no client there.
void MqttService::find_stores() {
  const Catalog& catalog = shard_.catalog();
  std::erase_if(stores_, [](const auto& each) { return each.second.sessions->has_lost_vhost(); });
  if (std::exchange(catalog_version_, catalog.version()) == catalog.version()) return;
  for (const auto& [name, vhost] : catalog.vhosts()) {
    if (vhost->find_queue(kMqttSessionsQueue) || vhost->find_queue(kMqttRetainedQueue))
      stores_of(name);
  }
}

void MqttService::keep_ticking() {
  if (!std::exchange(is_ticking_, true)) shard_.run_after(Shard::kTickInterval, [this] { tick(); });
}

void MqttService::tick() {
  constexpr unsigned kTicksPerSecond = 4;
  if (shard_.is_ending()) return;
  stalls_ = stalls(shard_.now());
  last_tick_ = shard_.now();
  is_ticking_ = false;
  keep_ticking();
  const bool is_new_second = ticks_++ % kTicksPerSecond == 0;
  if (is_new_second) find_stores();
  for (const auto& [vhost, stores] : stores_) {
    stores.sessions->tick();
    if (is_new_second) stores.retained->tick();
  }
}

}  // namespace coney
