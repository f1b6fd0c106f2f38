#include "mgmt-ui/views/stats/shown_queues.h"

#include "broker/model/arguments/mqtt_queues.h"
#include "broker/model/arguments/queue_purpose.h"

namespace coney::management {

bool is_hidden(const QueueRecord& queue) {
  return purpose_of(queue.name, queue.type == "quorum") == QueuePurpose::kMqttState;
}

std::string_view shown_type(const QueueRecord& queue) {
  return is_mqtt_qos0_queue(queue) ? kMqttQos0Type : std::string_view(queue.type);
}

}  // namespace coney::management
