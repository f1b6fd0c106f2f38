#pragma once
// What handlers use of MqttService. Used by the management's thread, on which each `then` is
// called. It gets nullopt or false if the state could not be reached.

#include <boost/json/value.hpp>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "broker/protocols/mqtt/state/mqtt_listings.h"
#include "mgmt-ui/base/http/answer.h"

namespace coney::management {

class MqttState {
 public:
  template <typename Found>
  using Then = std::function<void(std::optional<Found>)>;

  virtual ~MqttState() = default;

  virtual void list_sessions(const std::string& vhost, Then<std::vector<SessionSummary>> then) = 0;
  virtual void list_retained(const std::string& vhost, const std::string& parent,
                             Then<std::vector<RetainedBranch>> then) = 0;
  virtual void find_retained(const RetainedQuery& query, Then<RetainedPage> then) = 0;
  virtual void delete_retained(const std::string& vhost, const std::string& topic,
                               std::function<void(bool)> then) = 0;
};

inline Answer mqtt_state_unavailable() {
  return error_answer(503, "service_unavailable",
                      "The queue with MQTT's state has no leader, or is still being read");
}

}  // namespace coney::management
