#include "broker/cluster/restore_rule.h"

#include <algorithm>

#include "broker/config/peer_discovery.h"

namespace coney {

void RestoreRule::note_rival(const std::string& node) {
  if (node < name_) ahead_.insert(node);
}

RestoreRule::Verdict RestoreRule::judge(const View& view) {
  std::string obstacle;
  for (const auto& [node, answer] : view.answers) {
    ahead_.erase(node);
    if (is_from_cluster(answer)) {
      if (answer.backup == backup_) return {Verdict::Kind::kJoin, node};
      // A trial restore without peer discovery may run beside the cluster of its backup.
      if (view.peers.contains(node) || answer.backup != 0) obstacle = node;
    } else if (answer.has_begun_restore) {
      ahead_.insert(node);
    } else if (answer.backup != 0) {
      note_rival(node);
    }
  }
  if (view.expects_answer) return {};
  if (!obstacle.empty()) return {Verdict::Kind::kRefuse, obstacle};
  return {ahead_.empty() && has_looked_enough(view) ? Verdict::Kind::kRestore
                                                    : Verdict::Kind::kWait};
}

// A peer that cannot be reached may be restoring too, or may have restored the backup long ago and
// be about to start. So the limits of peer discovery apply.
bool RestoreRule::has_looked_enough(const View& view) const {
  constexpr std::chrono::seconds kForSimultaneousStarts{1};
  if (view.waited < kForSimultaneousStarts) return false;
  if (!seeks_other_nodes(config_, name_)) return true;
  if (view.has_mute_listener) return false;
  std::size_t present = 1;
  for (const std::string& peer : view.peers) present += view.answers.count(peer);
  const std::size_t size = std::max({view.peers.size() + 1, config_.size_hint, std::size_t{2}});
  if (2 * present > size) return true;
  if (!config_.discovery_retries) return false;
  return view.waited >= *config_.discovery_retries * config_.discovery_interval;
}

}  // namespace coney
