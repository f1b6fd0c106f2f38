#pragma once
// The messages between the members of a Raft group. group_coding.h encodes them.

#include <cstdint>
#include <vector>

#include "broker/replication/engine.h"
#include "persistence/groups/group_records.h"

namespace coney {

struct RaftMessage : coney_engine_message {
  MemberId from{};
  MemberId to{};
  // The send time by the leader's clock. An answer echoes the latest such time that it has seen.
  std::uint64_t leader_time = 0;
  std::vector<RaftEntry> list;  // kEngineAppend: the entries, as many as `entries`.
  Members members;              // kEngineInstall: the snapshot's members; `state` is its data.
  Payload state;
  RaftIndex shared = 0;  // kEngineAppend: every member has the entries up to this index.
  // kEngineAppend: the group is quiescent, so the next heartbeat comes much later.
  bool quiescent = false;
  // The message is small, and may overtake large messages to the same node.
  bool overtakes = false;
};

}  // namespace coney
