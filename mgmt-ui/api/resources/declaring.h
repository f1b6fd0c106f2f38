#pragma once
// What the handlers for queues, exchanges and bindings have in common.

#include <optional>
#include <string_view>

#include "mgmt-ui/api/routing/call.h"

namespace coney::management {

// In paths the default exchange, whose name is empty, is called amq.default.
std::string_view exchange_name(std::string_view in_path);

Answer access_refused();

// `record`: as asked for. On return its arguments and type are those to declare.
std::optional<Answer> check_queue_declare(const Call& call, QueueRecord& record);

}  // namespace coney::management
