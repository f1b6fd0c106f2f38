#pragma once
// Joins and leaves a cluster. Called on the main thread, before the node has links or while it
// serves no clients. Errors are returned as text.

#include <optional>
#include <string>

#include "broker/cluster/cluster_wait.h"
#include "broker/cluster/link.h"
#include "broker/config/config.h"
#include "broker/topology/queue_loss.h"
#include "persistence/directory/data_directory.h"
#include "persistence/groups/member_store.h"

namespace coney {

// Builds the address and the credentials of the links from the configuration.
SetupResult<LinkSettings> place_of(const Config& config);

// Refuses the first start of a node whose peer discovery cannot work, because it would serve as a
// broker of its own. A node with data may start, as it could with earlier releases. Also refuses a
// member of a cluster that has no secret.
std::optional<std::string> check_discovery(const Config& config, const DataDirectoryPaths& data);
// Whether a node has ever stored definitions or its membership there.
bool has_node_data(const DataDirectoryPaths& data);

// Refuses a name other than MemberStore::fixed_name().
std::optional<std::string> check_node_name(const Config& config, const std::string& fixed_name);

// Joins or bootstraps a cluster, and blocks until that is done or the observer stops it.
// - A node that had to resign looks for the nodes of its former cluster.
// - A node with an empty disk (`is_new`) looks for the configured nodes (bootstrap_rule.h).
// - A node that already has data bootstraps a cluster of its own.
std::optional<std::string> find_cluster(const Config& config, bool is_new, MemberStore& store,
                                        const WaitObserver& observer);

// Joins the cluster of `node` and erases the data directory. Does nothing if this node is in that
// cluster already.
// REQUIRES: no file in the directory is open.
std::optional<std::string> join_cluster(const Config& config, DataDirectory& data,
                                        const std::string& node);
// Has the other nodes forget this node. Does nothing if the node is in no cluster or alone in it.
// They record `losses` in the audit log.
// REQUIRES: no file in the directory is open.
std::optional<std::string> leave_cluster(const Config& config, const DataDirectoryPaths& data,
                                         const QueueLosses& losses);

// What a majority of the other nodes says about this node's membership.
enum class Standing : std::uint8_t {
  kMember,  // Also when too few of them answer.
  kForgotten,
  kOtherCluster,  // They have lost their data, and bootstrapped a new cluster.
};
struct StandingReport {
  Standing standing = Standing::kMember;
  std::vector<AwaitedNode> nodes;
};
// `nodes` are the nodes of this node's cluster. Takes half a second.
StandingReport ask_standing(const Config& config, const LinkSettings& place,
                            const NodeIdentity& identity, const std::vector<NodeRecord>& nodes);

// Waits until the other nodes have a majority without this node, and so could admit it again.
// Returns false if the observer has ended the wait.
bool await_majority_of_others(const Config& config, const LinkSettings& place,
                              const MemberStore& store, const WaitObserver& observer);

}  // namespace coney
