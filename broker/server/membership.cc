#include "broker/server/membership.h"

#include <algorithm>
#include <cassert>
#include <csignal>
#include <thread>

#include "broker/base/log/log.h"
#include "broker/cluster/cluster.h"
#include "broker/topology/topology.h"

namespace coney {
namespace {

using log::Category;

// Waits a moment. The signal stays pending, so that no step of the start can swallow it.
bool has_to_end() {
  const auto is_pending = [] {
    sigset_t pending;
    sigpending(&pending);
    return sigismember(&pending, SIGTERM) == 1 || sigismember(&pending, SIGINT) == 1;
  };
  if (!is_pending()) std::this_thread::sleep_for(std::chrono::milliseconds(50));
  return is_pending();
}

// Until a node has announced its queues, they count as down and refuse messages.
void await_other_nodes(Topology& topology) {
  using namespace std::chrono_literals;
  const auto give_up = std::chrono::steady_clock::now() + 5s;
  while (!topology.finds_all_queues() && !has_to_end()) {
    if (std::chrono::steady_clock::now() >= give_up) {
      return log::warning(Category::kDefault, "starting without the queues of an unreachable node");
    }
    std::this_thread::sleep_for(2ms);
  }
}

// Removes the nodes that recover_majority has declared lost.
void forget_lost_nodes(const Cluster& cluster, Topology& topology) {
  for (const auto& [number, node] : topology.catalog().nodes()) {
    if (std::ranges::count(cluster.lost(), node->member) != 0) {
      log::notice(Category::kDefault, "removing lost node {} from the cluster", node->name);
      topology.submit({}, RemoveNode{node->name, node->member});
    }
  }
}

}  // namespace

Membership::Failure Membership::catch_up(Cluster& cluster, Topology& topology,
                                         LogFileNumber first_file) {
  for (unsigned tries = 1; !topology.catch_up(); ++tries) {
    constexpr unsigned kLong = 20;
    if (cluster.must_rejoin()) {
      cluster.stop();
      return rejoin(cluster, first_file, "this node's data is older than the cluster's");
    }
    if (Failure forgotten = tries % kLong == 0 ? report_missing_majority(cluster) : std::nullopt) {
      if (topology.last_entry() != 0) return forgotten;
      // An earlier request of this node was carried out late. The node has nothing to lose yet.
      cluster.stop();
      return rejoin(cluster, first_file, "the cluster has withdrawn this node's admission");
    }
    if (should_stop_waiting())
      return "the node was stopped while waiting for a majority of the cluster's nodes";
  }
  await_other_nodes(topology);
  forget_lost_nodes(cluster, topology);
  return std::nullopt;
}

// A node that has resigned cannot continue alone, although it may have the best copy of the data.
// So the node resigns only when the other nodes can admit it again.
Membership::Failure Membership::rejoin_after_damage(Cluster& cluster, LogFileNumber first_file) {
  assert(!cluster.is_alone());
  if (!cluster.await_majority_of_others(wait_observer()))
    return "the node was stopped while waiting for the other nodes to form a majority";
  return rejoin(cluster, first_file, "the log was damaged");
}

Membership::Failure Membership::rejoin(Cluster& cluster, LogFileNumber since,
                                       std::string_view reason) {
  const auto resigned = cluster.resign(since);
  if (!resigned) return resigned.error().message;
  if (!*resigned) return std::nullopt;
  log::warning(Category::kStorage,
               "{}: the node rejoins its cluster and copies the messages of replicated queues from "
               "the other nodes",
               reason);
  has_resigned_ = true;
  return "the node has to rejoin the cluster";
}

WaitObserver Membership::wait_observer() {
  return {std::bind_front(&Membership::should_stop_waiting, this),
          std::bind_front(&Membership::report_wait, this)};
}

bool Membership::should_stop_waiting() const {
  return has_to_end() || is_paused_.load(std::memory_order_relaxed);
}

void Membership::report_wait(const ClusterWait& wait) {
  if (std::exchange(logged_wait_, wait) != wait) {
    log::info(Category::kDefault, "the node is {}", to_string(wait));
  }
  if (wait_listener_) wait_listener_(wait);
}

Membership::Failure Membership::report_missing_majority(Cluster& cluster) {
  const StandingReport report = cluster.ask_standing();
  report_wait({"waiting for a majority of the cluster's nodes", report.nodes});
  return check_standing(report);
}

Membership::Failure Membership::check_standing(const StandingReport& report) {
  const Standing standing = report.standing;
  if (standing == Standing::kForgotten) {
    return "the other nodes have removed this node from the cluster. Its data directory still "
           "contains the queues that it hosted; to join again, the node needs an empty one";
  }
  if (standing == Standing::kOtherCluster && !std::exchange(told_of_other_cluster_, true)) {
    log::error(Category::kDefault,
               "the other nodes have bootstrapped a new, empty cluster, and this node may have the "
               "only copy of the old cluster's data. Keep this node's data directory. To continue "
               "with that data, stop this node, run 'coneyctl recover_majority', start the node, "
               "and join the other nodes to it");
  }
  return std::nullopt;
}

}  // namespace coney
