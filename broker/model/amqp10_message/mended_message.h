#pragma once
// Nobody checks the messages of the stream protocol when they are published, and some clients bend
// the rules of AMQP 1.0. Pure.

#include <optional>
#include <string>
#include <string_view>

namespace coney {

// Returns the message with its sections in the right order, and with an empty data section if it
// has no body. The keys of message annotations become symbols. Delivery annotations are left out,
// and so are the message annotations that a publisher may not send. All other sections keep their
// bytes. Returns nullopt if the payload is no sequence of sections.
std::optional<std::string> mended_message(std::string_view payload);

}  // namespace coney
