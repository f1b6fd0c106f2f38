#include "broker/protocols/mqtt/state/mqtt_service.h"

#include <map>
#include <utility>

#include "broker/protocols/mqtt/state/mqtt_queues.h"
#include "broker/protocols/mqtt/state/retained_store.h"
#include "broker/protocols/mqtt/state/session_store.h"
#include "broker/shard/server_context.h"

namespace coney {

// The vhosts of one shard.
class MqttService::Part {
 public:
  explicit Part(Shard& shard) : shard_(shard) {}

  Shard& shard() const { return shard_; }
  SessionStore& store_of(const std::string& vhost) {
    if (stores_.empty()) tick_soon();
    std::unique_ptr<SessionStore>& store = stores_[vhost];
    if (!store || store->has_lost_vhost())
      store = std::make_unique<SessionStore>(shard_, vhost,
                                             std::make_shared<RetainedStore>(shard_, vhost));
    return *store;
  }

 private:
  void tick_soon() {
    shard_.run_after(Shard::kTickInterval, [this] { tick(); });
  }
  void tick() {
    if (shard_.is_ending()) return;
    if (const auto version = shard_.catalog().version();
        std::exchange(catalog_version_, version) != version)
      std::erase_if(stores_, [](const auto& each) { return each.second->has_lost_vhost(); });
    for (const auto& [vhost, store] : stores_) store->tick();
    if (!stores_.empty()) tick_soon();
  }

  Shard& shard_;
  std::map<std::string, std::unique_ptr<SessionStore>> stores_;
  std::uint64_t catalog_version_ = 0;
};

// A node without MQTT does nothing until an operator asks.
MqttService::MqttService(const std::vector<std::unique_ptr<Shard>>& shards)
    : shard_(*shards.front()) {
  for (const auto& shard : shards) parts_.push_back(std::make_unique<Part>(*shard));
  if (shard_.config().mqtt.is_on)
    shard_.deliver_task(
        [this] { shard_.run_after(Shard::kTickInterval, [this] { watch_node(); }); });
}

MqttService::~MqttService() = default;

MqttService::Part& MqttService::part_for(const std::string& vhost) const {
  return *parts_[std::hash<std::string>()(vhost) % parts_.size()];
}

// ---- for operators ----

void MqttService::find_retained(RetainedQuery query, Then<RetainedPage> then) {
  std::string vhost = query.vhost;
  with_sessions(std::move(vhost),
                [query = std::move(query), then = std::move(then)](SessionStore& store) {
                  store.retained().reader().find(query, then);
                });
}

void MqttService::list_retained(std::string vhost, std::string parent,
                                Then<std::vector<RetainedBranch>> then) {
  with_sessions(std::move(vhost),
                [parent = std::move(parent), then = std::move(then)](SessionStore& store) {
                  store.retained().reader().list(parent, then);
                });
}

void MqttService::delete_retained(std::string vhost, std::string topic,
                                  std::function<void(bool)> then) {
  constexpr std::chrono::seconds kPatience{20};
  const auto once = [pending = std::make_shared<decltype(then)>(std::move(then))](bool is_done) {
    if (*pending) std::exchange(*pending, nullptr)(is_done);
  };
  Shard& shard = part_for(vhost).shard();
  with_sessions(std::move(vhost),
                [&shard, topic = std::move(topic), once, kPatience](SessionStore& store) {
                  if (store.retained().is_full()) return once(false);
                  shard.run_after(kPatience, [once] { once(false); });
                  store.retained().put(topic, {}, once);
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
  Part& part = part_for(vhost);
  part.shard().deliver_task(
      [&part, vhost = std::move(vhost), task = std::move(task)] { task(part.store_of(vhost)); });
}

// ---- on the first shard ----

// The sessions of a vhost may have wills that are due, even if this node has no client there.
void MqttService::find_stores() {
  const Catalog& catalog = shard_.catalog();
  if (std::exchange(catalog_version_, catalog.version()) == catalog.version()) return;
  for (const auto& [name, vhost] : catalog.vhosts()) {
    if (vhost->find_queue(kMqttSessionsQueue) || vhost->find_queue(kMqttRetainedQueue))
      with_sessions(std::string(name), [](SessionStore& /*store*/) {});
  }
}

void MqttService::watch_node() {
  constexpr unsigned kTicksPerSecond = 4;
  if (shard_.is_ending()) return;
  stalls_ = stalls(shard_.now());
  last_tick_ = shard_.now();
  shard_.run_after(Shard::kTickInterval, [this] { watch_node(); });
  if (ticks_++ % kTicksPerSecond == 0) find_stores();
}

}  // namespace coney
