#pragma once
// Which configuration key an Erlang term stands for, and whether Coney may start without it. Pure.

#include <optional>
#include <string>
#include <string_view>

namespace coney::advanced {

// Returns the prefix of an application's keys, or nullopt if Coney reads none of its terms.
std::optional<std::string_view> prefix_of_application(std::string_view name);

// `path` is the key of the term's parent, a dot and the term's name.
std::string key_of_term(std::string path);

// Returns a clause to append that says what to write instead, or an empty text.
std::string advice_on(std::string_view key);

bool is_of_a_backend(std::string_view key);
// Whether the key belongs to the stream protocol, or to MQTT or STOMP with or without WebSockets.
bool is_of_a_protocol(std::string_view key);

// Whether the broker could be more open than intended if it overlooked the term.
bool guards_access(const std::string& key);

}  // namespace coney::advanced
