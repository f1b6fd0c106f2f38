#include "broker/server/server.h"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <utility>

#include "broker/access/login/logins.h"
#include "broker/base/log/log.h"
#include "broker/cluster/cluster.h"
#include "broker/server/node_parts.h"
#include "broker/server/notify.h"
#include "broker/shard/shard.h"

namespace coney {
namespace {

using log::Category;

constexpr std::chrono::milliseconds kCheckInterval{250};
constexpr int kQuickChecks = 10;  // in one interval, while the disk is near its limit
constexpr unsigned kChecksPerCertificateCheck = 12;
constexpr unsigned kChecksPerStandingCheck = 8;

}  // namespace

Server::Server(Config config, ResourceProbe probe, const StorageOptions& storage)
    : parts_(std::make_unique<NodeParts>(std::move(config), std::move(probe), storage, paused_)) {}

Server::~Server() {
  stop();
}

void Server::extend(std::unique_ptr<ServerExtension> extension) {
  parts_->extend(std::move(extension));
}

std::optional<std::string> Server::start() {
  return parts_->start(*this);
}

void Server::stop() {
  parts_->stop();
}

void Server::tell_stats_to(StatsReceiver& receiver) {
  parts_->tell_stats_to(receiver);
}

void Server::tell_waits_to(std::function<void(const ClusterWait&)> listener) {
  parts_->membership().tell_waits_to(std::move(listener));
}

const LiveSettings& Server::live_settings() const {
  return parts_->live_settings();
}

const NodeStorage* Server::storage() const {
  return parts_->storage();
}

const std::vector<Endpoint>& Server::endpoints() const {
  return parts_->listeners().endpoints();
}

Topology& Server::topology() {
  return *context().topology;
}

Bridges& Server::bridges() {
  return parts_->bridges();
}

const ServerContext& Server::context() const {
  return parts_->context();
}

const Alarms& Server::alarms() const {
  return parts_->resources().alarms();
}

bool Server::lets_clients_in() const {
  return parts_->listeners().lets_clients_in();
}

ResourceStatus Server::resources() const {
  return parts_->resources().status();
}

void Server::check_alarms() {
  parts_->resources().check_alarms();
}

void Server::change_settings(const LiveValues& values) {
  parts_->resources().change_settings(values);
}

void Server::hold_alarm(AlarmedResource resource, bool on) {
  parts_->resources().hold_alarm(resource, on);
}

void Server::turn_clients_away(const std::string& reason) {
  parts_->listeners().turn_clients_away(reason);
}

std::optional<std::string> Server::let_clients_in() {
  return parts_->listeners().let_clients_in();
}

void Server::close_connection(ConnectionId id, std::string reason) {
  const std::vector<Shard*>& shards = context().shards;
  const std::size_t shard = index_of(id.shard);
  if (shard < shards.size())
    shards[shard]->deliver_mail(CloseConnectionMail{id, std::move(reason)});
}

void Server::tell_node(NodeNumber node, const std::string& message) {
  parts_->cluster()->tell_listener(node, message);
}

const TlsCredentials* Server::link_certificates() const {
  const Cluster* cluster = parts_->cluster();
  return cluster ? cluster->certificates() : nullptr;
}

// ---- running ----

Server::End Server::run() {
  notify_service_manager(kReady);
  serve();
  const bool paused = paused_.load(std::memory_order_relaxed);
  if (!paused) notify_service_manager(kStopping);
  if (!paused && is_stalled()) {
    // An orderly stop would wait for the stalled shard. All that was confirmed is on disk.
    log::critical(Category::kDefault, "exiting immediately because a shard is stalled");
    log::stop();
    std::_Exit(EXIT_FAILURE);
  }
  Cluster* const cluster = parts_->cluster();
  if (cluster && cluster->has_current_definitions() && !starts_again_) cluster->hand_over_votes();
  stop();
  if (paused && starts_again_) return End::kStartAgain;
  log::info(Category::kDefault, "stopped{}",
            paused ? "; the process keeps running and waits for start_app" : "");
  return paused ? End::kPaused : End::kStopped;
}

void Server::serve() {
  for (unsigned checks = 1; !paused_.load(std::memory_order_relaxed); ++checks) {
    // 0 when it is time to look at memory, disk and certificates.
    const int signal = await_next_check();
    if (signal == SIGTERM || signal == SIGINT) {
      log::info(Category::kDefault, "stopping: {}", signal == SIGTERM ? "SIGTERM" : "SIGINT");
      paused_.store(false, std::memory_order_relaxed);
      return;
    }
    if (signal == SIGHUP) {
      if (auto problem = log::reopen()) log::warning(Category::kDefault, "{}", *problem);
    }
    watch_shards();
    check_alarms();
    context().logins->tick();
    context().meters->tick(std::chrono::steady_clock::now());
    if (Cluster* cluster = parts_->cluster()) watch_cluster(*cluster, checks);
    const bool reload = signal == SIGHUP || checks % kChecksPerCertificateCheck == 0;
    if (reload) parts_->listeners().reload_credentials();
  }
}

// Returns the signal that has ended the wait, or 0. Publishers can write several times the default
// disk_free_limit in one interval, so a disk that is near the limit is checked more often.
int Server::await_next_check() {
  const ResourceStatus status = resources();
  const std::uint64_t headroom =
      status.disk_free - std::min(status.disk_free, status.disk_free_limit);
  if (headroom > 8 * parts_->storage_options().reserve_bytes || status.disk_alarm)
    return wait_for_signal(kCheckInterval);
  for (int checks = 1;; ++checks) {
    const int signal = wait_for_signal(kCheckInterval / kQuickChecks);
    if (signal != 0 || checks == kQuickChecks) return signal;
    check_alarms();
  }
}

void Server::watch_cluster(Cluster& cluster, unsigned checks) {
  cluster.tell_counts();
  cluster.tell_vhost_use();
  if (cluster.must_rejoin()) {
    starts_again_ = true;
    return pause();
  }
  if (checks % kChecksPerStandingCheck != 0 || cluster.has_current_definitions()) return;
  if (const auto failure = parts_->membership().check_standing(cluster.ask_standing())) {
    log::critical(Category::kDefault, "no longer serving clients: {}", *failure);
    pause();
  }
}

void Server::watch_shards() {
  const auto now = std::chrono::steady_clock::now();
  const auto elapsed =
      std::chrono::duration_cast<std::chrono::milliseconds>(now - std::exchange(watched_at_, now));
  const std::vector<Shard*>& shards = context().shards;
  for (std::size_t shard = 0; shard != shards.size(); ++shard) {
    const Watchdog::Change change = watchdog_.observe(shard, shards[shard]->progress(), elapsed);
    if (change == Watchdog::Change::kStalled) {
      log::error(
          Category::kDefault,
          "shard {} has made no progress for {} seconds; its connections and queues are stalled",
          shard, Watchdog::kStalledAfter.count());
    } else if (change == Watchdog::Change::kRecovered) {
      log::notice(Category::kDefault, "shard {} is making progress again", shard);
    }
  }
  is_stalled_.store(watchdog_.has_stalled_shard(), std::memory_order_relaxed);
}

}  // namespace coney
