#pragma once
// What happens in the topology, told to those who listen at that moment: server-sent events
// (text/event-stream) by RabbitMQ's names of events, "queue.created", with vhost and name. Who does
// not read fast enough is told how many events were left out. Used by the management's thread.

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/topology/change.h"
#include "mgmt-ui/base/http/event_subscription.h"

namespace coney::management {

class EventFeed {
 public:
  // Ends when the last pointer to it goes.
  std::shared_ptr<EventSubscription> subscribe();
  void publish(std::span<const Change> changes);

 private:
  std::vector<std::weak_ptr<EventSubscription>> subscribers_;
};

// The event of a change; empty: none that anybody is told.
std::string event_of(const Change& change);

}  // namespace coney::management
