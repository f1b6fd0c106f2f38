#include "mgmt-ui/cli/command/member_change.h"

#include <fmt/format.h>

#include "broker/topology/queue_members.h"
#include "mgmt-ui/cli/command/node_report.h"

namespace coney::cli {

double MemberChange::seconds_waited() const {
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - began_).count();
}

std::optional<MemberChange::Delay> MemberChange::delay_of(const NodeReplica& replica) const {
  const bool adds = kind_ == Kind::kAdd;
  if (replica.is_wanted != adds) return Delay{"another change has reversed this one", false};
  // A node that has just started or joined needs a moment for its links.
  if (adds && replica.state == "down") return Delay{"the node is down", seconds_waited() < 3};
  if (adds && !replica.can_write) return Delay{"the node cannot write to its disk", false};
  if (!replica.has_leader) return Delay{"the queue has no leader"};
  if (!adds) return Delay{"the node keeps its replica until the other replicas have caught up"};
  if (!replica.is_current()) return Delay{"the messages are still being copied"};
  return std::nullopt;
}

std::optional<Failure> MemberChange::await(const std::optional<QueueName>& only,
                                           const Selection& concerns) {
  const auto timeout = to_number(context_.arguments.text_or("timeout", "60"));  // Or "infinity".
  QueueTroubles unfinished;
  const auto watched = watch_replicas(context_, node_, only, [&](const NodeReplicas& replicas) {
    bool may_end_soon = false;
    unfinished.clear();
    for (const auto& [queue, replica] : replicas) {
      const auto delay = concerns(queue) ? delay_of(replica) : std::nullopt;
      if (!delay) continue;
      unfinished[queue] = delay->reason;
      may_end_soon = may_end_soon || delay->may_end_soon;
    }
    return !may_end_soon || (timeout && seconds_waited() >= *timeout);
  });
  if (!watched) return watched.error();
  if (unfinished.empty()) return std::nullopt;
  const std::string heading = fmt::format(
      "The change on node {} is recorded, but not finished. Repeat the command to wait for it.",
      node_);
  return error(ExitCode::kTemporary, troubles_text(heading, unfinished));
}

std::optional<Failure> MemberChange::await(const QueueName& queue) {
  return await(queue, [](const QueueName&) { return true; });
}

// RabbitMQ's grow and shrink leave mirrored queues alone, so a policy's veto is no failure.
std::optional<Failure> MemberChange::await_all(const boost::json::value& results,
                                               const Selection& concerns) {
  QueueTroubles refused, mirrored;
  for (const boost::json::value& row : results.as_array()) {
    const std::string result = text_at(row.as_object(), "result");
    if (result == "ok") continue;
    (result == kPlacedByPolicy ? mirrored : refused)[queue_name_of(row.as_object())] = result;
  }
  const std::string heading = fmt::format(
      "These queues {} replica on node {}:", kind_ == Kind::kAdd ? "get no" : "keep their", node_);
  if (!refused.empty()) {
    refused.merge(mirrored);
    return error(ExitCode::kUnavailable, troubles_text(heading, refused));
  }
  warn_of(context_, heading, mirrored);
  return await(std::nullopt, [&](const QueueName& queue) {
    return concerns(queue) && !mirrored.contains(queue);
  });
}

}  // namespace coney::cli
