#pragma once
// Encodes the connection counts that nodes exchange to enforce limits across the cluster. Pure.

#include <optional>
#include <string>
#include <string_view>

#include "broker/client/connection_limits.h"

namespace coney {

std::string encode_counts(const ConnectionCounts& counts);
std::optional<ConnectionCounts> decode_counts(std::string_view bytes);

}  // namespace coney
