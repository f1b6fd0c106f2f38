#include "broker/queue/replicated/proxy_alarm.h"

#include <algorithm>

namespace coney {

void ProxyAlarm::update(NodeNumber leader, std::span<const MemberId> replicas) {
  reason_.clear();
  for (const auto& [node, reason] : links_.alarms()) {
    if (node == links_.self().node) continue;
    const bool has_replica =
        std::ranges::any_of(replicas, [node = node](MemberId id) { return node_of(id) == node; });
    if (node == leader || (has_replica && links_.has_disk_alarm(node))) reason_ = reason;
  }
  if (reason_.empty()) unblock_all();
}

void ProxyAlarm::unblock_all() {
  for (const ConnectionId publisher : blocked_) links_.block(publisher, {});
  blocked_.clear();
}

}  // namespace coney
