#pragma once
// What members of a group say to each other. How it is coded is up to the links.

#include <cstdint>
#include <vector>

#include "broker/replication/engine.h"
#include "persistence/groups/group_records.h"

namespace coney {

struct RaftMessage : coney_engine_message {
  MemberId from{};
  MemberId to{};
  // When the leader said this or, in an answer, what was last heard of it; by its own clock.
  std::uint64_t said = 0;
  std::vector<RaftEntry> list;  // kEngineAppend: as many as `entries` says
  Members members;              // kEngineInstall, as is `state`
  Payload state;
  RaftIndex shared = 0;  // kEngineAppend: every member has the entries up to here
  bool rests = false;    // kEngineAppend: the next heartbeat comes much later
  // It is small, and is to pass whatever large is on its way to the same node.
  bool overtakes = false;
};

}  // namespace coney
