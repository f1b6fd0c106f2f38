#pragma once
// What one node has of a replicated queue. The nodes exchange these reports while the queue has no
// leader; see broker/queue/replicated/replica_survey.h.

#include <cstdint>
#include <vector>

#include "broker/replication/raft_types.h"
#include "persistence/stored_ids.h"

namespace coney {

struct ReplicaReport {
  // A later state is a better start for a takeover.
  enum class State : std::uint8_t {
    kNone,
    kBlank,    // The replica has no messages.
    kPartial,  // The replica has an unfinished copy, and cannot lead.
    kComplete,
  };

  State state = State::kNone;
  bool votes = false;  // The replica answers candidates.
  RaftTerm term = 0;   // The highest term that the replica or the proxy knows.
  // The last entry of the log, or the entry by which a partial replica votes.
  RaftTerm last_term = 0;
  RaftIndex last = 0;
  Members members;  // The newest membership in the log, which need not be committed.
  bool is_wanted = false;
  std::vector<MemberId> cluster;  // All nodes of the cluster, as the reporting node knows them.
  // The highest position of each level that the node's consumers may still refer to.
  std::vector<QueuePosition> delivered;

  friend bool operator==(const ReplicaReport&, const ReplicaReport&) = default;
};

}  // namespace coney
