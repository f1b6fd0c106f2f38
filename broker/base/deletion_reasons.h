#pragma once
// Why the broker deletes something by itself. Each text continues "... was deleted, because".

#include <string_view>

namespace coney::deletion_reason {

inline constexpr std::string_view kAutoDelete = "it is auto-delete, and its last consumer has left";
inline constexpr std::string_view kLinkEnded = "it is temporary, and its link has ended";
inline constexpr std::string_view kUnbound = "it is auto-delete, and its last binding was removed";
inline constexpr std::string_view kExpired = "it was unused for its expiry time";
inline constexpr std::string_view kOwnerClosed = "it is exclusive, and its connection has closed";
inline constexpr std::string_view kNodeEnded = "it does not outlive its node, which has stopped";
inline constexpr std::string_view kNodeAway =
    "it was declared again while its node was unreachable";
inline constexpr std::string_view kNodeRemoved = "its last node was removed from the cluster";
inline constexpr std::string_view kUnneeded = "its exchange no longer needs it";
inline constexpr std::string_view kUnfinished = "an earlier deletion had not been completed";

}  // namespace coney::deletion_reason
