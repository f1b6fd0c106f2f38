#pragma once
// Encodes changes of the topology for other nodes and for the log. The encoding omits data that
// each node derives itself, such as the effect of policies. Each change has a number for its kind
// and a length. A node skips a kind that it does not know, unless the number is 128 or higher, in
// which case the node must stop. Fields that a newer version adds come last. Pure.

#include <optional>
#include <string>
#include <string_view>

#include "broker/topology/change.h"

namespace coney {

std::string encode_changes(const Changes& changes);
// Returns nullopt if the bytes are malformed or contain a required kind that is unknown. The ids of
// a queue and of its owner refer to the queue's home node.
std::optional<Changes> decode_changes(std::string_view bytes);

}  // namespace coney
