#include "mgmt-ui/features/findings/outages.h"

#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management::findings {
namespace {

// After a node's return, its statistics arrive and its clients reconnect within these times.
constexpr Millisecond kUntilReported = 5000, kUntilReconnected = 20'000;

// A new queue, a restore and a change of leader show these conditions for a moment.
std::optional<Millisecond> grace_of_replicas(std::string_view kind) {
  if (kind == "no_majority") return 4000;
  if (kind == "replicas_lagging") return 20'000;
  if (kind == "too_few_replicas" || kind == "zone_vital") return 10'000;
  return std::nullopt;
}

}  // namespace

Millisecond Outages::now() const {
  return services_.statistics().now();
}

void Outages::tick() {
  std::erase_if(nodes_,
                [this](const auto& each) { return !catalog_.nodes().contains(each.first); });
  for (const auto& [number, node] : catalog_.nodes()) follow(*node, nodes_[number]);
}

void Outages::follow(const NodeRecord& node, Presence& presence) {
  const bool is_away = !services_.is_connected(node.number);
  const bool has_returned = !is_away && presence.absence.has_begun();
  const bool is_planned = node.drained || now() < presence.stop_expected_until;
  presence.absence.update(is_away, now(), is_planned ? kPlannedGrace : kCrashGrace);
  if (has_returned) presence.stop_expected_until = 0;
  if (presence.was_seen && (has_returned || presence.absence.is_pending())) {
    partial_until_ = now() + kUntilReported;
    if (has_returned || is_planned) unsettled_until_ = now() + kUntilReconnected;
  }
  presence.was_seen = presence.was_seen || !is_away;
}

// The node may be back before the next tick.
void Outages::expect_stop(NodeNumber node) {
  constexpr Millisecond kLongestStop = 15'000;
  nodes_[node].stop_expected_until = now() + kLongestStop + kPlannedGrace;
  partial_until_ = now() + kUntilReported;
  unsettled_until_ = now() + kUntilReconnected;
}

bool Outages::is_down(NodeNumber node) const {
  const auto found = nodes_.find(node);
  return found != nodes_.end() && found->second.absence.is_due();
}

bool Outages::are_statistics_partial() const {
  const auto is_undecided = [this](const auto& node) {
    return services_.is_connected(node.first) == is_down(node.first);
  };
  return now() < partial_until_ || std::ranges::any_of(catalog_.nodes(), is_undecided);
}

// Several nodes that are away at once are no rolling restart.
Millisecond Outages::extra_grace() const {
  const auto away = std::ranges::count_if(
      nodes_, [](const auto& each) { return each.second.absence.has_begun(); });
  return now() < unsettled_until_ && away <= 1 ? kPlannedGrace : 0;
}

bool Outages::drop_passing(Findings& found) {
  constexpr Millisecond kLongestGap = 120'000;
  const bool is_first = now() >= std::exchange(troubles_valid_until_, now() + kLongestGap);
  auto before = std::exchange(troubles_, {});
  bool is_certain = true;
  for (const Finding& finding : found) {
    const auto grace = grace_of_replicas(finding.kind);
    if (!grace) continue;
    const std::pair key(finding.kind, finding.name);
    ReplicaTrouble& trouble = troubles_[key] = is_first ? ReplicaTrouble{{}, true} : before[key];
    trouble.lasting.update(true, now(), *grace + extra_grace());
    if (trouble.may_be_older && trouble.lasting.is_pending()) is_certain = false;
  }
  drop_undue(found);
  return is_certain;
}

void Outages::drop_undue(Findings& found) const {
  std::erase_if(found, [this](const Finding& finding) { return !is_due(finding); });
}

bool Outages::is_due(const Finding& finding) const {
  if (finding.kind == "node_down" || finding.kind == "replicas_down") {
    return std::ranges::any_of(catalog_.nodes(), [&](const auto& node) {
      return node.second->name == finding.name && is_down(node.first);
    });
  }
  if (!grace_of_replicas(finding.kind)) return true;
  const auto trouble = troubles_.find({finding.kind, finding.name});
  return trouble != troubles_.end() && trouble->second.lasting.is_due();
}

}  // namespace coney::management::findings
