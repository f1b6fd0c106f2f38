#pragma once
// All that nodes say to each other about one replicated queue.

#include <variant>

#include "broker/replication/proxy_messages.h"
#include "broker/replication/raft_types.h"

namespace coney {

// A member that lacks more than the others' logs have asks the leader's queue for its messages, one
// part after the other.
struct CopyRequest {
  std::uint64_t copy = 0;  // another one each time that it begins anew
  QueuePosition from = 0;
  RaftIndex state = 0;  // only from who has applied this entry
  // The copy starts with the lane of dead letters. A node of 0.2.0 expects these in the last part.
  bool letters_first = false;
};
struct CopyPart {
  std::uint64_t copy = 0;
  Payload messages;  // publish operations
  bool is_last = false;
  QueuePosition next = 0;  // else
};

// From the leader: the node has no part in the group any more.
struct DroppedNotice {};

using GroupMessage =
    std::variant<RaftMessage, ProxyMessage, LeaderMessage, CopyRequest, CopyPart, DroppedNotice>;

}  // namespace coney
