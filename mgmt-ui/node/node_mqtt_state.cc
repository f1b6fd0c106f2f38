#include "mgmt-ui/node/node_mqtt_state.h"

#include "broker/protocols/mqtt/state/mqtt_service.h"
#include "mgmt-ui/base/work/mailbox.h"
#include "mgmt-ui/views/services/services.h"

namespace coney::management {

// Without a majority the service gives up only after a minute, and a page should not wait so long.
template <typename Found>
MqttState::Then<Found> NodeMqttState::in_time(Then<Found> then) {
  constexpr std::chrono::seconds kLongestWait{5};
  const Then<Found> once =
      [waiting = std::make_shared<Then<Found>>(std::move(then))](std::optional<Found> found) {
        if (*waiting) std::exchange(*waiting, nullptr)(std::move(found));
      };
  services_.run_after(kLongestWait, [once] { once(std::nullopt); });
  return mailbox_.way_back(once);
}

void NodeMqttState::list_sessions(const std::string& vhost,
                                  Then<std::vector<SessionSummary>> then) {
  service_.list_sessions(vhost, in_time(std::move(then)));
}

void NodeMqttState::list_retained(const std::string& vhost, const std::string& parent,
                                  Then<std::vector<RetainedBranch>> then) {
  service_.list_retained(vhost, parent, in_time(std::move(then)));
}

void NodeMqttState::find_retained(const RetainedQuery& query, Then<RetainedPage> then) {
  service_.find_retained(query, in_time(std::move(then)));
}

void NodeMqttState::delete_retained(const std::string& vhost, const std::string& topic,
                                    std::function<void(bool)> then) {
  service_.delete_retained(vhost, topic, mailbox_.way_back(std::move(then)));
}

}  // namespace coney::management
