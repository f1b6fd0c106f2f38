#include "broker/cluster/cluster_version.h"

#include <algorithm>
#include <utility>

#include "broker/base/log/log.h"

namespace coney {

ClusterVersion::ClusterVersion(MemberStore& store, std::uint64_t own)
    : store_(store), own_(own), common_(std::min(own, store.cluster_version())) {}

bool ClusterVersion::has(NodeNumber node, std::uint64_t version) const {
  const std::lock_guard lock(mutex_);
  const auto seen = seen_.find(node);
  return seen == seen_.end() ? all_have(version) : version <= seen->second;
}

void ClusterVersion::connected(NodeNumber node, std::uint64_t version) {
  const std::lock_guard lock(mutex_);
  seen_[node] = version;
  common_ = std::min(common_.load(), version);
}

void ClusterVersion::told(std::uint64_t version) {
  told_ = std::max(told_, version);
}

std::uint64_t ClusterVersion::least_of(const std::vector<NodeNumber>& others,
                                       std::uint64_t of_unseen) const {
  std::uint64_t least = own_;
  for (const NodeNumber node : others) {
    const auto seen = seen_.find(node);
    least = std::min(least, seen == seen_.end() ? of_unseen : seen->second);
  }
  return least;
}

// The mutex is not held during the write, because the links must not wait for the disk. An older
// node may connect meanwhile, so the nodes are looked at again afterwards.
bool ClusterVersion::update(const std::vector<NodeNumber>& others) {
  std::unique_lock lock(mutex_);
  const std::uint64_t least = least_of(others, std::max(get(), std::exchange(told_, 0)));
  lock.unlock();
  const bool has_changed = least != get() && store_.set_cluster_version(least);
  lock.lock();
  common_ = std::min(get(), least_of(others, get()));
  lock.unlock();
  if (!has_changed) return false;
  log::info(log::Category::kDefault, "the cluster version is {}; this node has version {}", least,
            own_);
  return true;
}

}  // namespace coney
