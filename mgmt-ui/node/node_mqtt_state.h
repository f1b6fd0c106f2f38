#pragma once
// The MqttState of a running node. It brings the answers of the MqttService to the management's
// thread, which alone uses it.

#include "mgmt-ui/views/services/mqtt_state.h"

namespace coney {
class MqttService;
}

namespace coney::management {

class Mailbox;
class Services;

class NodeMqttState final : public MqttState {
 public:
  // All three must outlive this object.
  NodeMqttState(MqttService& service, Mailbox& mailbox, Services& services)
      : service_(service), mailbox_(mailbox), services_(services) {}

  void list_sessions(const std::string& vhost, Then<std::vector<SessionSummary>> then) override;
  void list_retained(const std::string& vhost, const std::string& parent,
                     Then<std::vector<RetainedBranch>> then) override;
  void find_retained(const RetainedQuery& query, Then<RetainedPage> then) override;
  void delete_retained(const std::string& vhost, const std::string& topic,
                       std::function<void(bool)> then) override;

 private:
  template <typename Found>
  Then<Found> in_time(Then<Found> then);

  MqttService& service_;
  Mailbox& mailbox_;
  Services& services_;
};

}  // namespace coney::management
