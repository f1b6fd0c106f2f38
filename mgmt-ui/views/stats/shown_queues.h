#pragma once
// How the queues of MQTT appear to operators. Pure.

#include <string_view>

#include "persistence/definitions/records.h"

namespace coney::management {

// The queues with MQTT's sessions and retained messages are no backlog, so lists and totals leave
// them out. Whatever concerns replicas finds them in the catalog.
bool is_hidden(const QueueRecord& queue);

// "classic", "quorum", "stream" or "rabbit_mqtt_qos0_queue".
std::string_view shown_type(const QueueRecord& queue);

}  // namespace coney::management
