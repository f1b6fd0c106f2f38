#pragma once
// Decides what a node that was given `--restore` does, so that one node restores the backup and its
// peers join that node. Pure.

#include <chrono>
#include <map>
#include <set>

#include "broker/cluster/join_messages.h"
#include "broker/config/config.h"

namespace coney {

class RestoreRule {
 public:
  struct View {
    std::set<std::string> peers{};                // The other nodes that peer discovery lists.
    std::map<std::string, JoinAnswer> answers{};  // Of the peers, and of the nodes of the backup.
    bool expects_answer = false, has_mute_listener = false;  // See Inquiry.
    std::chrono::milliseconds waited{};
  };
  struct Verdict {
    enum class Kind : std::uint8_t { kWait, kRestore, kJoin, kRefuse };
    Kind kind{};
    std::string node{};  // The node to join, or the node that is in the way.
  };

  // `backup` is as in JoinAnswer.
  RestoreRule(ClusterConfig config, std::string name, std::uint64_t backup)
      : config_(std::move(config)), name_(std::move(name)), backup_(backup) {}

  // The node has asked this node, because it has a backup too.
  void note_rival(const std::string& node);
  Verdict judge(const View& view);

 private:
  bool has_looked_enough(const View& view) const;

  const ClusterConfig config_;
  const std::string name_;
  const std::uint64_t backup_;
  // These nodes restore first. They stay here while they are silent, because they may be starting.
  std::set<std::string> ahead_;
};

// Whether the answer to a kRestore request comes from a member of a cluster.
inline bool is_from_cluster(const JoinAnswer& answer) {
  return answer.kind == JoinAnswer::Kind::kDone ||
         (answer.kind == JoinAnswer::Kind::kRefused && answer.backup == 0);
}

}  // namespace coney
