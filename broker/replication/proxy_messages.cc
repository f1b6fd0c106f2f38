#include "broker/replication/proxy_messages.h"

#include <algorithm>

namespace coney {

std::vector<QueuePosition> AttachRequest::highest_positions() const {
  std::vector<QueuePosition> highest;
  if (latest.consumer != 0) highest.push_back(latest.position);
  for (const HeldMessage& message : held) {
    const auto same = std::ranges::find(highest, level_of(message.position), level_of);
    if (same == highest.end()) {
      highest.push_back(message.position);
    } else {
      *same = std::max(*same, message.position);
    }
  }
  return highest;
}

}  // namespace coney
