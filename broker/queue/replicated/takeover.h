#pragma once
// Decides how a queue continues whose Raft group can never elect a leader again, because too many
// of its voters were forgotten or have lost their data. Pure.

#include <map>
#include <optional>
#include <vector>

#include "broker/replication/replica_report.h"

namespace coney {

// The reports of all nodes of the cluster at one moment, by the nodes' current member ids.
using ReplicaReports = std::map<MemberId, ReplicaReport>;

struct Takeover {
  MemberId successor{};  // This replica becomes the only member of the group.
  // These replicas must discard their partial copies first. A copy may have messages at positions
  // that the successor will assign again.
  std::vector<MemberId> partial_copies;
  RaftTerm term = 0;                     // No node knows this term or a later one.
  std::vector<QueuePosition> delivered;  // New messages need higher positions than these.
};

// Returns nullopt if an election can succeed, or if no node has a replica.
std::optional<Takeover> plan_takeover(const ReplicaReports& reports);

}  // namespace coney
