#include "mgmt-ui/base/http/event_subscription.h"

#include <boost/json.hpp>
#include <utility>

namespace coney::management {

namespace json = boost::json;

std::string event(std::string_view name, const json::object& data) {
  return "event: " + std::string(name) + "\ndata: " + json::serialize(data) + "\n\n";
}

void EventSubscription::add(std::string_view event) {
  if (has_room(event.size())) {
    waiting_ += event;
  } else {
    ++left_out_;
  }
}

std::string EventSubscription::take() {
  if (left_out_ != 0) {
    waiting_ += event(left_out_event_, {{"count", std::exchange(left_out_, 0)}});
  }
  return std::exchange(waiting_, {});
}

}  // namespace coney::management
