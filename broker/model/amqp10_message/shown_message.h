#pragma once
// What operators are shown of a message that was published with AMQP 1.0. Pure.

#include <optional>
#include <string_view>

#include "broker/model/message/message.h"

namespace coney {

// Returns the string, if the message's body is a string value that has kept its encoding. The view
// is into the message, and may be invalid UTF-8.
std::optional<std::string_view> string_value_of(const Message& message);

}  // namespace coney
