#pragma once
// What a connected socket knows of its peer while nothing is read from it.

#include <chrono>
#include <optional>

namespace coney {

// The peer has ended its side, or the connection is broken. Also while there are unread bytes.
bool peer_has_ended(int socket);
bool has_unread_bytes(int socket);
// Some byte has come since it connected. One that was broken off behind its first byte has not.
bool has_sent_anything(int socket);
// The time since the kernel has last received bytes, if it tells.
std::optional<std::chrono::milliseconds> age_of_input(int socket);
// The time since this machine has last sent data, or else since it has accepted the connection.
std::optional<std::chrono::milliseconds> age_of_output(int socket);

}  // namespace coney
