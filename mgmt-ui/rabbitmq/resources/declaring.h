#pragma once
// What the handlers for queues, exchanges and bindings have in common.

#include <optional>
#include <string_view>

#include "mgmt-ui/http/routing/call.h"

namespace coney::management {

// In paths the default exchange, whose name is empty, is called amq.default.
std::string_view exchange_name(std::string_view in_path);

Answer access_refused();

class JsonBody;
// The other node that the field "node" of the request's body names.
std::optional<NodeNumber> node_in_body(const Call& call);
// Reads that field last, and returns the refusal if it or an earlier field has a fault.
std::optional<Answer> check_node_in_body(const Call& call, JsonBody& body);

// `record`: as asked for. On return its arguments and type are those to declare.
std::optional<Answer> check_queue_declare(const Call& call, QueueRecord& record);

}  // namespace coney::management
