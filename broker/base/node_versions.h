#pragma once
// The versions of the protocol between nodes, and the one way to ask which of them the other nodes
// understand. Shards get the answers from versions_of() in shard/peer_links.h, replicas from
// GroupLinks::versions(), and the topology thread from NodeStates::versions().

#include <cstdint>

#include "persistence/stored_ids.h"

namespace coney {

// Each constant is the first version with that ability.
namespace link_version {

inline constexpr std::uint64_t kOldest = 2;   // Version 1 was never released, and is not supported.
inline constexpr std::uint64_t kBatches = 3;  // One mail may carry a batch of messages.
inline constexpr std::uint64_t kEncryption = 4;          // Links use TLS even without certificates.
inline constexpr std::uint64_t kTunnels = 4;             // See cluster/tunnels.h.
inline constexpr std::uint64_t kHandover = 4;            // See cluster/vote_handover.h.
inline constexpr std::uint64_t kSurveys = 4;             // See queue/replicated/replica_survey.h.
inline constexpr std::uint64_t kRemoteDeclarations = 4;  // See topology/remote_declarations.h.
// Replication is paced (shard/replication_lane.h), and mail shares messages
// (queue/wire/shared_messages.h).
inline constexpr std::uint64_t kPieces = 5;
// Classic queues have a lane for dead letters, which older replicas take for a priority.
inline constexpr std::uint64_t kWaitingDeadLetters = 5;
// Nodes know the queues with MQTT's state, close each other's connections, and tell the protocols
// of their clients.
inline constexpr std::uint64_t kMqtt = 6;
// Queues serve consumers with link credit, and nodes tell the sessions of their clients.
inline constexpr std::uint64_t kAmqp10 = 7;
// Streams store runs and tracking, and answer a StreamCall.
inline constexpr std::uint64_t kStreams = 8;
// Queues tell transfers from publishes, and streams take copies of other streams.
inline constexpr std::uint64_t kTransfers = 9;
// Streams and keyed logs refuse what a replaced client has sent.
inline constexpr std::uint64_t kEpochs = 9;
// Nodes tell the use of their vhosts, and the heartbeats of an idle group become ever rarer.
inline constexpr std::uint64_t kBudgets = 9;
inline constexpr std::uint64_t kSpreadLanes = 9;  // See cluster/spread_lane.h.
// Queues obey groups, rates and delivery times.
inline constexpr std::uint64_t kDeliveryRules = 9;
inline constexpr std::uint64_t kWholeCalls = 9;  // See shard/peer_mail.h.
// Replicas know CloseOperation, and publishers know QueueRefusal::kDeleted.
inline constexpr std::uint64_t kClosedQueues = 9;
// The version of this program. It must also rise with each new version of StoredMessage.
inline constexpr std::uint64_t kCurrent = 9;

}  // namespace link_version

// Any thread may ask. An answer can change at any time, also from true to false, because a node may
// be taken back to an older program. This class itself answers for a node outside a cluster.
class NodeVersions {
 public:
  static const NodeVersions& without_cluster() {
    static const NodeVersions versions;
    return versions;
  }
  virtual ~NodeVersions() = default;

  // Whether another node had this version or a later one on its latest link. A node that has had no
  // link since this node's start is judged like the whole cluster.
  virtual bool has(NodeNumber /*node*/, std::uint64_t version) const { return all_have(version); }
  // Whether all nodes have this version or a later one, including this node and those that are
  // down.
  virtual bool all_have(std::uint64_t version) const { return version <= link_version::kCurrent; }
};

}  // namespace coney
