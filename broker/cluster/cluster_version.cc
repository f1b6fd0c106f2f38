#include "broker/cluster/cluster_version.h"

#include <algorithm>
#include <utility>

#include "broker/log/log.h"

namespace coney {

bool ClusterVersion::update(const std::vector<NodeNumber>& others) {
  const std::uint64_t of_unseen = std::max(get(), std::exchange(told_, 0));
  std::uint64_t least = own_;
  for (const NodeNumber node : others) {
    const auto seen = seen_.find(node);
    least = std::min(least, seen == seen_.end() ? of_unseen : seen->second);
  }
  if (least == get() || !store_.set_cluster_version(least)) return false;
  log::info(log::Category::kDefault, "the cluster version is {}; this node has version {}", least,
            own_);
  return true;
}

}  // namespace coney
