#pragma once
// The fields of a message's trailer that the core acts on. Pure.

#include <cstdint>
#include <string_view>

#include "broker/model/message/message.h"

namespace coney {

// See RoutedMessage::path. The view is into the message, and is empty for most messages.
std::string_view path_of(const Message& message);
// Returns a copy that knows when it expires, in milliseconds since 1970.
// REQUIRES: the message has no trailer.
MessageRef expiring_at(const Message& message, std::uint64_t time);

}  // namespace coney
