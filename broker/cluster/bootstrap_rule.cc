#include "broker/cluster/bootstrap_rule.h"

#include <algorithm>

namespace coney {

BootstrapRule::Verdict BootstrapRule::judge(const View& view, Time now) {
  if (!config_.seed_node.empty() && config_.seed_node != name_) return Verdict::kLookOn;
  const auto precedes_all = [this](const auto& nodes) {
    return std::ranges::all_of(nodes, [this](const std::string& node) { return precedes(node); });
  };
  const bool yields =
      view.is_refused || !precedes_all(view.undecided) || !precedes_all(view.callers);
  if (yields || view.suspects_cluster) alone_since_ = now;
  if (yields) return Verdict::kLookOn;
  if (precedes_all(view.listed) && has_majority(view) && !view.expects_answer) {
    return Verdict::kWithMajority;
  }
  if (!config_.discovery_retries || view.suspects_cluster) return Verdict::kLookOn;
  const auto waited = std::chrono::duration_cast<std::chrono::milliseconds>(now - alone_since_);
  const bool is_over = waited >= *config_.discovery_retries * config_.discovery_interval;
  return is_over && !view.expects_answer ? Verdict::kAlone : Verdict::kLookOn;
}

// A list of one other node says "join that node", and DNS may not know all nodes yet. Then several
// nodes could each take themselves for the first.
bool BootstrapRule::has_majority(const View& view) const {
  const std::size_t expected = config_.dns_host.empty() ? 0 : config_.size_hint;
  if (view.listed.size() < std::max<std::size_t>(expected, 2)) return false;
  const bool is_listed = std::ranges::find(view.listed, name_) != view.listed.end();
  const std::size_t size = std::max(view.listed.size() + (is_listed ? 0 : 1), config_.size_hint);
  return 2 * (view.undecided.size() + 1) > size;
}

}  // namespace coney
