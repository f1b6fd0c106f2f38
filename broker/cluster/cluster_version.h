#pragma once
// Knows the versions of the cluster's nodes. The cluster version is the highest one that every node
// understands. It rises when this node has seen all others with a newer program, or hears that
// another node has. It is kept on disk, so that a node that is down does not lower it.

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <vector>

#include "broker/base/node_versions.h"
#include "persistence/groups/member_store.h"

namespace coney {

class ClusterVersion final : public NodeVersions {
 public:
  // `own` is the version of this program. `store` must outlive this object.
  explicit ClusterVersion(MemberStore& store, std::uint64_t own = link_version::kCurrent);

  // ---- any thread ----
  bool has(NodeNumber node, std::uint64_t version) const override;
  bool all_have(std::uint64_t version) const override { return version <= common_; }
  // Call it before anybody else hears of the link. An older node lowers all_have() at once.
  void connected(NodeNumber node, std::uint64_t version);

  // ---- the topology thread ----
  // The cluster version on disk.
  std::uint64_t get() const { return store_.cluster_version(); }
  // Another node has this cluster version.
  void told(std::uint64_t version);
  // Returns true if the version has changed.
  bool update(const std::vector<NodeNumber>& others);

 private:
  // REQUIRES: mutex_ is held
  std::uint64_t least_of(const std::vector<NodeNumber>& others, std::uint64_t of_unseen) const;

  MemberStore& store_;
  const std::uint64_t own_;
  std::uint64_t told_ = 0;
  mutable std::mutex mutex_;
  // The version of each node's last link in this incarnation; guarded by mutex_.
  std::map<NodeNumber, std::uint64_t> seen_;
  std::atomic<std::uint64_t> common_;  // Written only while mutex_ is held.
};

}  // namespace coney
