#pragma once
// The version of the protocol between nodes that every node of the cluster understands. It rises
// when this node has seen all others with a newer program, or hears that another node has. It is
// kept on disk, so that a node that is down does not lower it. Used by the topology thread.

#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

#include "persistence/groups/member_store.h"

namespace coney {

class ClusterVersion {
 public:
  // `own` is the version of this program.
  ClusterVersion(MemberStore& store, std::uint64_t own) : store_(store), own_(own) {}

  std::uint64_t get() const { return store_.cluster_version(); }
  // The version falls if the node has been taken back to an older program.
  void connected(NodeNumber node, std::uint64_t version) { seen_[node] = version; }
  // Another node has this cluster version.
  void told(std::uint64_t version) { told_ = std::max(told_, version); }
  // Returns true if the version has changed.
  bool update(const std::vector<NodeNumber>& others);

 private:
  MemberStore& store_;
  const std::uint64_t own_;
  std::uint64_t told_ = 0;
  // The version of each node's last link in this incarnation.
  std::map<NodeNumber, std::uint64_t> seen_;
};

}  // namespace coney
