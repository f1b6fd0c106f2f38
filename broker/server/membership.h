#pragma once
// Makes a starting node wait until it may serve as a member of its cluster, and resigns the
// membership if the node has forgotten its Raft promises. Used by the main thread. A Failure is the
// reason why the start cannot go on.

#include <atomic>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/cluster/cluster_wait.h"
#include "persistence/log/log_format.h"

namespace coney {

class Cluster;
class Topology;
struct StandingReport;

class Membership {
 public:
  using Failure = std::optional<std::string>;

  // Every wait ends when `is_paused` becomes true, or when SIGTERM or SIGINT is pending.
  explicit Membership(const std::atomic<bool>& is_paused) : is_paused_(is_paused) {}

  void tell_waits_to(std::function<void(const ClusterWait&)> listener) {
    wait_listener_ = std::move(listener);
  }
  WaitObserver wait_observer();

  // Waits until the node has the cluster's definitions. `first_file` is the first log file of this
  // start. REQUIRES: the cluster has been started, and the topology's thread has not.
  Failure catch_up(Cluster& cluster, Topology& topology, LogFileNumber first_file);
  // Always fails. REQUIRES: the cluster has other nodes, and has not been started.
  Failure rejoin_after_damage(Cluster& cluster, LogFileNumber first_file);
  // Whether the last failure was a resignation, after which the start has to be repeated.
  bool take_resignation() { return std::exchange(has_resigned_, false); }
  // Fails if the other nodes have removed this node. Call it while the node has no majority.
  Failure check_standing(const StandingReport& report);

 private:
  Failure rejoin(Cluster& cluster, LogFileNumber since, std::string_view reason);
  Failure report_missing_majority(Cluster& cluster);
  bool should_stop_waiting() const;
  void report_wait(const ClusterWait& wait);

  const std::atomic<bool>& is_paused_;
  std::function<void(const ClusterWait&)> wait_listener_;
  ClusterWait logged_wait_;
  bool told_of_other_cluster_ = false;
  bool has_resigned_ = false;
};

}  // namespace coney
