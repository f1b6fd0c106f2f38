#include "broker/cluster/restoring.h"

#include <atomic>
#include <thread>

#include "broker/cluster/dns_discovery.h"
#include "broker/cluster/inquiry.h"
#include "broker/cluster/joining.h"
#include "broker/cluster/restore_rule.h"
#include "broker/config/peer_discovery.h"
#include "persistence/backup/file_copy.h"
#include "persistence/file/crc32c.h"
#include "persistence/thread_name.h"

namespace coney {
namespace {

std::string second_cluster_text(const std::string& node) {
  return node +
         " already runs in a cluster that was not restored from this backup, so this node would "
         "be a separate broker. If that cluster has the data that you want, start this node with "
         "an "
         "empty data directory and without --restore. Otherwise stop the other nodes, move their "
         "data "
         "directories aside, and start this node before them. A cluster is restored from one "
         "backup";
}

std::string restored_twice_text(const std::string& node) {
  return node +
         " has restored the same backup while this node did not answer. Move this node's data "
         "directory aside and start the node again, so that it joins";
}

std::optional<std::string> warning_of_silent_majority(std::vector<AwaitedNode> others) {
  const std::size_t size = others.size() + 1;
  std::erase_if(others, [](const AwaitedNode& node) { return node.is_reachable; });
  if (2 * others.size() < size) return std::nullopt;
  return to_string(ClusterWait{
      "Warning: this node restores the backup without a majority. If the other nodes still have "
      "their data, it becomes a second cluster",
      std::move(others)});
}

// Asks the other nodes, and tells them that this node has a backup.
class RestoreInquiry {
 public:
  RestoreInquiry(const Config& config, const LinkSettings& place, std::uint64_t backup)
      : config_(config),
        backup_(backup),
        rule_(config.cluster, config.node_name, backup),
        inquiry_(place, {.kind = JoinRequest::Kind::kRestore, .name = config.node_name}) {
    inquiry_.answer_with(std::bind_front(&RestoreInquiry::answer, this));
    if (!config.cluster.dns_host.empty()) dns_.emplace(config.cluster.dns_host, config.node_name);
  }

  std::optional<std::string> run(const std::vector<std::string>& former_nodes,
                                 const RestoreSteps& steps) {
    using Kind = RestoreRule::Verdict::Kind;
    if (auto failure = inquiry_.listen()) return failure;
    inquiry_.ask(former_nodes);
    for (std::string told;;) {
      const RestoreRule::View view = look();
      const RestoreRule::Verdict verdict = rule_.judge(view);
      if (verdict.kind == Kind::kRefuse) return second_cluster_text(verdict.node);
      if (verdict.kind == Kind::kJoin) {
        steps.join(verdict.node);
        return std::nullopt;
      }
      if (verdict.kind == Kind::kRestore) {
        if (auto warning = warning_of_silent_majority(inquiry_.nodes())) steps.tell_wait(*warning);
        answer_during(steps.restore);
        return std::nullopt;
      }
      const std::string line =
          to_string(ClusterWait{"The restore waits for the other nodes", inquiry_.nodes()});
      if (view.waited > kLongLook && std::exchange(told, line) != line) steps.tell_wait(line);
    }
  }

  std::optional<std::string> check_is_first() {
    constexpr std::chrono::milliseconds kUntilPeersCall{500};
    has_begun_ = true;
    if (auto failure = inquiry_.listen()) return failure;
    while (true) {
      const RestoreRule::View view = look();
      for (const auto& [node, given] : view.answers) {
        if (is_from_cluster(given) || (given.has_begun_restore && node < config_.node_name))
          return given.backup == backup_ ? restored_twice_text(node) : second_cluster_text(node);
      }
      if (view.waited > (view.expects_answer ? kLongLook : kUntilPeersCall)) return std::nullopt;
    }
  }

 private:
  static constexpr std::chrono::milliseconds kStep{100}, kLongLook{3000};

  JoinAnswer answer(const JoinRequest& request) {
    if (request.kind == JoinRequest::Kind::kRestore) {
      rule_.note_rival(request.name);
      inquiry_.ask({request.name});
    } else if (request.kind != JoinRequest::Kind::kJoin) {
      return {JoinAnswer::Kind::kUndecided};
    }
    return {.kind = JoinAnswer::Kind::kRefused,
            .reason = "it is restoring a backup",
            .backup = backup_,
            .has_begun_restore = has_begun_};
  }

  RestoreRule::View look() {
    std::vector<std::string> peers = dns_ ? dns_->nodes() : config_.cluster.nodes;
    std::erase(peers, config_.node_name);
    inquiry_.ask(peers);
    inquiry_.run(kStep);
    const auto waited = std::chrono::steady_clock::now() - began_;
    return {{peers.begin(), peers.end()},
            inquiry_.answers(),
            inquiry_.expects_answer(),
            inquiry_.has_mute_listener(),
            std::chrono::duration_cast<std::chrono::milliseconds>(waited)};
  }

  void answer_during(const std::function<void()>& work) {
    has_begun_ = true;
    std::atomic<bool> is_done = false;
    std::thread thread([&] {
      name_this_thread("restore");
      work();
      is_done = true;
    });
    while (!is_done) inquiry_.run(kStep);
    thread.join();
  }

  const Config& config_;
  const std::uint64_t backup_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  RestoreRule rule_;
  Inquiry inquiry_;
  std::optional<DnsDiscovery> dns_;
  bool has_begun_ = false;
};

}  // namespace

std::uint64_t backup_mark(std::string_view manifest) {
  return std::uint64_t{manifest.size() + 1} << 32 | crc32c(manifest);
}

std::uint64_t restored_backup_mark(const DataDirectoryPaths& data) {
  const auto manifest = read_whole(data.restored_path());
  return manifest ? backup_mark(*manifest) : 0;
}

std::optional<std::string> restore_or_join(const Config& config, std::uint64_t backup,
                                           const std::vector<std::string>& former_nodes,
                                           const RestoreSteps& steps) {
  const bool has_others =
      !former_nodes.empty() || seeks_other_nodes(config.cluster, config.node_name);
  if (config.cluster.secret.empty() || !has_others) {
    steps.restore();
    return std::nullopt;
  }
  const auto place = place_of(config);
  if (!place) return place.error().reason;
  return RestoreInquiry(config, *place, backup).run(former_nodes, steps);
}

std::optional<std::string> check_restored_node_is_first(const Config& config) {
  if (!seeks_other_nodes(config.cluster, config.node_name)) return std::nullopt;
  const std::uint64_t backup = restored_backup_mark(DataDirectoryPaths(config.data_dir));
  if (backup == 0) return std::nullopt;
  const auto place = place_of(config);
  if (!place) return place.error().reason;
  return RestoreInquiry(config, *place, backup).check_is_first();
}

}  // namespace coney
