#pragma once
// Serves the topics below $SYS/broker to a client that follows Mosquitto: at once as retained
// messages, and then every ten seconds if they have changed. They have QoS 0, and pass no queue.
// Lives in its MqttSession, and is used only on that shard.

#include <map>
#include <memory>
#include <string>

namespace coney {

class MqttSession;

class SystemTopics {
 public:
  explicit SystemTopics(MqttSession& session) : session_(session) {}

  // The client is about to have this subscription. It ends with the one in MqttFilters.
  void add(const std::string& filter);
  void send_if_due();
  void tick();
  // Gives the connection's traffic to the MqttService.
  void add_counts();

 private:
  using Values = std::map<std::string, std::string>;  // By topic.
  struct State {
    std::map<std::string, bool> filters;  // Whether each is new.
    Values sent;
    std::uint64_t due_at = 0;  // By Shard::uptime().
  };

  Values values(std::uint64_t sessions, std::uint64_t retained);
  void send(Values now);

  MqttSession& session_;
  std::unique_ptr<State> state_;  // Null until the first such subscription.
};

}  // namespace coney
