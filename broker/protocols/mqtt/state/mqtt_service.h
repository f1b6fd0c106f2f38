#pragma once
// The node's access to the state of MQTT that outlives connections and nodes: sessions with their
// wills, and retained messages. Each vhost keeps them in two keyed logs (keyed_log.h).
//
// The service runs on the first shard. Any thread may call the methods, which return at once. Each
// `then` is called once on the first shard, unless the node stops, and must not wait there. It gets
// nullopt or false if the state could not be reached, as without a majority. That may take a
// minute.

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/protocols/mqtt/state/mqtt_listings.h"
#include "broker/protocols/mqtt/state/mqtt_traffic.h"

namespace coney {

class RetainedStore;
class SessionStore;
class Shard;

class MqttService {
 public:
  template <typename Answer>
  using Then = std::function<void(std::optional<Answer>)>;

  // The destructor does not use the shard.
  explicit MqttService(Shard& shard);
  ~MqttService();

  // ---- for operators ----
  void find_retained(RetainedQuery query, Then<RetainedPage> then);
  // Lists the children of `parent`, which is empty or ends with a slash, in the order of their
  // names.
  void list_retained(std::string vhost, std::string parent, Then<std::vector<RetainedBranch>> then);
  // A topic without a retained message is no error.
  void delete_retained(std::string vhost, std::string topic, std::function<void(bool)> then);
  // In the order of the client ids.
  void list_sessions(std::string vhost, Then<std::vector<SessionSummary>> then);

  // ---- for connections ----
  // Counts the times that this node of a cluster has stood still, including one that the service
  // has not noticed yet. It answers at once.
  std::uint32_t stalls(std::chrono::steady_clock::time_point now) const;
  // The sums of MqttTraffic::counts on this node.
  auto& traffic() { return traffic_; }
  // Runs `task` on the first shard. Tasks of one thread run in order.
  void with_sessions(std::string vhost, std::function<void(SessionStore&)> task);

 private:
  struct Stores {
    std::shared_ptr<SessionStore> sessions;
    std::shared_ptr<RetainedStore> retained;
  };

  void with_retained(std::string vhost, std::function<void(RetainedStore&)> task);
  Stores& stores_of(const std::string& vhost);
  void keep_ticking();
  void find_stores();
  void tick();

  Shard& shard_;
  std::map<std::string, Stores> stores_;  // By vhost.
  std::uint64_t catalog_version_ = 0;
  unsigned ticks_ = 0;
  bool is_ticking_ = false;
  std::array<std::atomic<std::uint64_t>, MqttTraffic::kTopics.size()> traffic_{};
  std::atomic<std::uint32_t> stalls_{0};
  std::atomic<std::chrono::steady_clock::time_point> last_tick_{};
};

}  // namespace coney
