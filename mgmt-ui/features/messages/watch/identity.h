#pragma once
// A watch adds nothing to a message, so it recognises a message by the parts that the broker never
// changes. Pure.

#include <string>
#include <vector>

#include "broker/model/message/message.h"

namespace coney::management::watch {

struct FormerAddress {
  std::string exchange, routing_key;
  bool is_first = false;  // The message was published with this address.
};
// One for each entry of the header x-death, if the broker has written that.
std::vector<FormerAddress> former_addresses(const Message& message);

// A hash of the body, the ids and the timestamp, which is the same on all nodes. For a message
// without ids, the routing key with which it was published counts too.
std::string fingerprint_of(const Message& message);

}  // namespace coney::management::watch
