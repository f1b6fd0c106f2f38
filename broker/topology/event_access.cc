#include "broker/topology/event_access.h"

#include <algorithm>

#include "broker/model/trace/broker_event.h"

namespace coney {

bool is_closed_event_exchange(std::string_view exchange, const std::vector<std::string>& tags,
                              const Config& config) {
  if (exchange != kEventExchange) return false;
  if (config.event_exchange_vhost || config.enabled_plugins.contains("rabbitmq_event_exchange")) {
    return false;
  }
  return std::ranges::none_of(
      tags, [](const std::string& tag) { return tag == "monitoring" || tag == "administrator"; });
}

}  // namespace coney
