#include "mgmt-ui/views/stats/shown_queues.h"

#include "broker/model/arguments/queue_purpose.h"
#include "broker/protocols/mqtt/state/mqtt_queues.h"

namespace coney::management {

bool is_hidden(const QueueRecord& queue) {
  return purpose_of(queue.name, queue.type == "quorum") == QueuePurpose::kState;
}

std::string_view shown_type(const QueueRecord& queue) {
  return is_mqtt_qos0_queue(queue) ? kMqttQos0Type : std::string_view(queue.type);
}

}  // namespace coney::management
