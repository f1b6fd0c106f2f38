#pragma once
// What handlers that publish have in common.

#include <optional>
#include <span>
#include <string_view>

#include "mgmt-ui/http/routing/call.h"

namespace coney::management {

// May the caller publish to the exchange with these routing keys? The refusal is RabbitMQ's.
std::optional<Answer> check_publish(const Call& call, const Exchange& exchange,
                                    std::span<const std::string_view> keys);

}  // namespace coney::management
