#pragma once
// The node's access to the state of MQTT that outlives connections and nodes: sessions with their
// wills, and retained messages. Each vhost keeps them in two keyed logs (keyed_log.h).
//
// Each vhost belongs to one shard. Any thread may call the methods, which return at once. Each
// `then` is called once on that shard, unless the node stops, and must not wait there. It gets
// nullopt or false if the state could not be reached, as without a majority. That may take a
// minute.

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/protocols/mqtt/state/mqtt_listings.h"
#include "broker/protocols/mqtt/state/mqtt_traffic.h"

namespace coney {

class SessionStore;
class Shard;

class MqttService {
 public:
  template <typename Answer>
  using Then = std::function<void(std::optional<Answer>)>;

  // The destructor does not use the shards.
  explicit MqttService(const std::vector<std::unique_ptr<Shard>>& shards);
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
  // Runs `task` on the vhost's shard. Tasks of one thread run in order.
  void with_sessions(std::string vhost, std::function<void(SessionStore&)> task);

 private:
  class Part;

  Part& part_for(const std::string& vhost) const;
  void watch_node();
  void find_stores();

  Shard& shard_;                              // The first one.
  std::vector<std::unique_ptr<Part>> parts_;  // By shard.
  std::uint64_t catalog_version_ = 0;
  unsigned ticks_ = 0;
  std::array<std::atomic<std::uint64_t>, MqttTraffic::kTopics.size()> traffic_{};
  std::atomic<std::uint32_t> stalls_{0};
  std::atomic<std::chrono::steady_clock::time_point> last_tick_{};
};

}  // namespace coney
