#include "broker/queue/replicated/proxy_alarm.h"

#include <algorithm>

#include "broker/model/message/stream_run.h"

namespace coney {

void ProxyAlarm::update(NodeNumber leader, std::span<const MemberId> needed_replicas) {
  reason_.clear();
  is_of_disk_ = false;
  for (const auto& [node, reason] : links_.alarms()) {
    if (node == links_.self().node) continue;
    const bool has_replica = std::ranges::any_of(
        needed_replicas, [alarmed = node](MemberId id) { return node_of(id) == alarmed; });
    if (is_of_disk_ || !(node == leader || (has_replica && links_.has_disk_alarm(node)))) continue;
    reason_ = reason;
    is_of_disk_ = links_.has_disk_alarm(node);
  }
  if (reason_.empty()) unblock_all();
}

void ProxyAlarm::publish(MessageRef message, const MessageFacts& facts, const PublishId& id,
                         bool may_wait) {
  if (blocked_.insert(id.connection).second) links_.block(id.connection, reason_);
  // During a memory alarm, a stream client limits itself to one batch.
  if (!is_of_disk_ && StreamRun::of(*message) && !holds_runs_) may_wait = false;
  if (may_wait && (!held_.empty() || !links_.lets_pass_alarm(message->size()))) {
    holds_runs_ |= StreamRun::of(*message).has_value();
    return held_.push_back({std::move(message), facts, id});
  }
  publishes_.send(std::move(message), facts, id);
}

void ProxyAlarm::unblock_all() {
  for (Held& each : std::exchange(held_, {}))
    publishes_.send(std::move(each.message), each.facts, each.id);
  for (const ConnectionId publisher : blocked_) links_.block(publisher, {});
  blocked_.clear();
  holds_runs_ = false;
}

}  // namespace coney
