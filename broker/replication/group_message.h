#pragma once
// All messages that nodes exchange about one replicated queue.

#include <variant>

#include "broker/replication/proxy_messages.h"
#include "broker/replication/raft_types.h"
#include "broker/replication/replica_report.h"

namespace coney {

// A replica that installs a snapshot requests the queue's messages from the leader, part by part.
struct CopyRequest {
  std::uint64_t copy = 0;  // Changes each time that the copy restarts.
  QueuePosition from = 0;
  RaftIndex state = 0;  // Only a replica that has applied this entry may answer.
  // The copy starts with the lane of dead letters. A node of 0.2.0 expects these in the last part.
  bool dead_letters_first = false;
  friend bool operator==(const CopyRequest&, const CopyRequest&) = default;
};
struct CopyPart {
  std::uint64_t copy = 0;
  Payload messages;  // Encoded publish operations.
  bool is_last = false;
  QueuePosition next = 0;  // Where the next part starts, unless this part is the last.
};

// The leader tells a node that its replica was removed from the group.
struct DroppedNotice {};

// A replica that cannot read some messages of one lane requests them from the other replicas.
struct RepairRequest {
  QueuePosition first = 0, last = 0;
};
struct RepairPart {
  RepairRequest request;
  Payload messages;        // Encoded publish operations.
  QueuePosition next = 0;  // The part covers the requested positions before this one.
  bool is_whole = false;   // The part lacks only messages that have left the queue.
};

// A node tells what it has of a queue without a leader, and may ask for the same in return.
struct SurveyMessage {
  MemberId from{};
  std::uint64_t round = 0;  // An answer repeats the round of its question.
  bool is_answer = false;
  ReplicaReport report;
};

using GroupMessage = std::variant<RaftMessage, ProxyMessage, LeaderMessage, CopyRequest, CopyPart,
                                  DroppedNotice, RepairRequest, RepairPart, SurveyMessage>;

}  // namespace coney
