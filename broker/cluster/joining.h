#pragma once
// How a node comes into a cluster and leaves it: before it has links, or while it serves nobody.
// Main thread. An error is a sentence.

#include <functional>
#include <optional>
#include <string>

#include "broker/cluster/link.h"
#include "broker/config/config.h"
#include "persistence/data_directory.h"
#include "persistence/groups/member_store.h"

namespace coney {

// Where links go and what they need.
SetupResult<LinkPlace> place_of(const Config& config);

// Of a node that is in no cluster yet, or had to resign: then it looks for the nodes that it knows,
// which have its cluster. `is_new`: it has nothing on its disk, and looks for the
// nodes of the configuration; the first of them by name founds the cluster when most of them are in
// none either. One that has something founds a cluster of its own. Waits for as long as it takes,
// or until `stopping`.
std::optional<std::string> find_cluster(const Config& config, bool is_new, MemberStore& store,
                                        const std::function<bool()>& stopping);

// Into the cluster of `node`; what is in the directory goes. REQUIRES: nothing in it is open.
std::optional<std::string> join_cluster(const Config& config, DataDirectory& data,
                                        const std::string& node);
// The others forget the node. Nothing to do: it is in no cluster, or alone in it.
// REQUIRES: nothing in the directory is open.
std::optional<std::string> leave_cluster(const Config& config, const DataDirectoryPaths& data);

// What most of the other nodes say of this one.
enum class Standing : std::uint8_t {
  kMember,  // Also when too few of them answer.
  kForgotten,
  kOtherCluster,  // They have lost their data, and founded a new cluster.
};
// `nodes`: those of its cluster. Takes half a second.
Standing ask_standing(const Config& config, const LinkPlace& place, const NodeIdentity& identity,
                      const std::vector<NodeRecord>& nodes);

}  // namespace coney
