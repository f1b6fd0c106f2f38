#include "broker/server/server.h"

#include <pthread.h>
#include <signal.h>
#include <sys/resource.h>

#include <algorithm>
#include <cstdlib>
#include <future>
#include <system_error>

#include "broker/bridge/bridges.h"
#include "broker/cluster/cluster.h"
#include "broker/connection/make_connection.h"
#include "broker/log/log.h"
#include "broker/login/logins.h"
#include "broker/server/acceptor.h"
#include "broker/server/disk_monitor.h"
#include "broker/server/initial_definitions.h"
#include "broker/server/memory_monitor.h"
#include "broker/server/notify.h"
#include "broker/server/processors.h"
#include "broker/shard/shard.h"
#include "broker/storage/node_storage.h"
#include "broker/topology/topology.h"
#include "persistence/definitions/definition_store.h"
#include "persistence/free_memory.h"
#include "persistence/recovery/missing_definitions.h"

namespace coney {
namespace {

using log::Category;

constexpr std::chrono::milliseconds kCheckInterval{250};
constexpr int kQuickChecks = 10;  // in one interval, while the disk is near its limit
constexpr unsigned kChecksPerCertificateCheck = 12;
constexpr unsigned kChecksPerStandingCheck = 8;

sigset_t awaited_signals() {
  sigset_t set;
  sigemptyset(&set);
  for (int signal : {SIGTERM, SIGINT, SIGHUP}) sigaddset(&set, signal);
  return set;
}

void raise_file_limit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == limit.rlim_max) return;
  limit.rlim_cur = limit.rlim_max;
  if (setrlimit(RLIMIT_NOFILE, &limit) != 0) {
    log::warning(Category::kDefault, "cannot raise the limit of open files to {}", limit.rlim_max);
  }
}

void log_import(const std::string& source, const std::vector<std::string>& warnings) {
  for (const std::string& each : warnings)
    log::warning(Category::kTopology, "{}: {}", source, each);
  log::info(Category::kTopology, "imported definitions from {}", source);
}

SocketOptions socket_options(const TcpListenConfig& config) {
  return {config.backlog, config.nodelay, config.keepalive, config.send_buffer,
          config.receive_buffer};
}

Alarms make_alarms(const LiveValues& values, std::optional<std::uint64_t> total_memory) {
  const std::uint64_t memory = total_memory ? *total_memory : available_memory();
  return {MemoryAlarm(memory_limit(values.memory_high_watermark, memory)),
          DiskAlarm(disk_limit(values.disk_free_limit, memory))};
}

double mebibytes(std::uint64_t bytes) {
  constexpr double kMiB = 1 << 20;
  return static_cast<double>(bytes) / kMiB;
}

std::string_view by_hand(const ResourceAlarm& alarm) {
  return alarm.held() ? ", raised manually" : "";
}

}  // namespace

void block_signals() {
  const sigset_t set = awaited_signals();
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
  signal(SIGPIPE, SIG_IGN);
}

int wait_for_signal(std::chrono::milliseconds time) {
  const sigset_t set = awaited_signals();
  const timespec limit{.tv_sec = time.count() / 1000, .tv_nsec = time.count() % 1000 * 1'000'000};
  return std::max(sigtimedwait(&set, nullptr, &limit), 0);
}

class Server::Mailer final : public TopologySink {
 public:
  Mailer(const ServerContext& context, Bridges& bridges,
         const std::vector<std::unique_ptr<ServerExtension>>& extensions)
      : context_(context), shards_(context.shards), bridges_(bridges), extensions_(extensions) {}

  void publish(std::shared_ptr<const Changes> changes) override {
    for (Shard* shard : shards_) send(*shard, ChangesMail{changes});
    for (const auto& extension : extensions_) extension->apply(changes);
    bridges_.apply(*changes);
  }
  void announce(const std::vector<BrokerEvent>& events) override {
    shards_.front()->deliver_task([shard = shards_.front(), events] {
      for (const BrokerEvent& event : events) shard->announce(event);
    });
  }
  void audit(AuditEvent&& event) override { context_.audit(std::move(event)); }
  void answer(ConnectionId to, TopologyAnswer answer) override {
    send(of(to.shard), TopologyAnswerMail{to, std::move(answer)});
  }
  void close_connection(ConnectionId connection, std::string reason) override {
    send(of(connection.shard), CloseConnectionMail{connection, std::move(reason)});
  }
  void retire(QueueId queue) override { send(of(queue.shard), QueueRetiredMail{queue}); }

 private:
  Shard& of(ShardId id) { return *shards_[index_of(id)]; }
  void send(Shard& shard, Mail mail) {
    batch_.push_back(std::move(mail));
    shard.deliver_mail(batch_);
  }

  const ServerContext& context_;
  const std::vector<Shard*>& shards_;
  Bridges& bridges_;
  const std::vector<std::unique_ptr<ServerExtension>>& extensions_;
  std::vector<Mail> batch_;
};

ResourceProbe system_resources() {
  return {resident_memory, free_disk_space};
}

Server::Server(Config config, ResourceProbe probe, const StorageOptions& storage)
    : live_(config),
      storage_options_(storage),
      probe_(std::move(probe)),
      alarms_(make_alarms(LiveValues(config), config.total_memory)) {
  context_.config = std::move(config);
  context_.node_name = context_.config.node_name;
  context_.limits = &limits_;
  context_.live = &live_;
  for (const Network& network : context_.config.proxy_trusted_sources) {
    context_.trusted_proxies.add(network.address, network.prefix_bits);
  }
}

Server::~Server() {
  stop();
}

void Server::extend(std::unique_ptr<ServerExtension> extension) {
  if (StatsReceiver* receiver = extension->stats_receiver()) tell_stats_to(*receiver);
  if (AuditReceiver* receiver = extension->audit_receiver()) context_.audit_log = receiver;
  extensions_.push_back(std::move(extension));
}

std::vector<Server::Step> Server::steps() {
  std::vector<Step> steps = own_steps();
  for (const auto& extension : extensions_) {
    steps.push_back({extension->name(), [this, &extension] { return extension->start(*this); },
                     [&extension] { extension->stop(); }});
  }
  return steps;
}

std::vector<Server::Step> Server::own_steps() {
  return {
      {"data directory", [this] { return open_data_directory(); },
       [this] { data_directory_.reset(); }},
      {"cluster", [this] { return open_cluster(); },
       [this] {
         context_.cluster = {};
         cluster_.reset();
       }},
      {"shards", [this] { return make_shards(); },
       [this] {
         context_.shards.clear();
         shards_.clear();
       }},
      {"login backends", [this] { return open_logins(); },
       [this] {
         context_.logins = nullptr;
         logins_.reset();
       }},
      {"definitions", [this] { return load_topology(); },
       [this] {
         context_.topology = nullptr;
         topology_.reset();
       }},
      {"messages", [this] { return open_storage(); }, [this] { storage_.reset(); }},
      {"links to other nodes", [this] { return join_cluster(); },
       [this] {
         if (cluster_) cluster_->stop();
       }},
      {"initial definitions", [this] { return complete_topology(); }, [] {}},
      {"TLS credentials", [this] { return load_credentials(); }, [this] { context_.tls.reset(); }},
      {"listeners", [this] { return open_listeners(); }, [this] { endpoints_.clear(); }},
      {"topology thread",
       [this] {
         topology_->start();
         return Failure();
       },
       [this] { topology_->stop(); }},
      {"shard threads",
       [this] {
         start_shards();
         return Failure();
       },
       [this] { stop_shards(); }},
      {"alarms",
       [this] {
         check_alarms();
         return Failure();
       },
       [] {}},
      {"static shovels",
       [this] {
         Failure failure = check_static_shovels(context_.config);
         if (!failure) bridges_->start();
         return failure;
       },
       [this] { bridges_->stop(); }},
  };
}

std::optional<std::string> Server::start() {
  log::info(Category::kDefault, "starting Coney {} as node {}", CONEY_VERSION, context_.node_name);
  log::info(Category::kDefault,
            "publishers are blocked when memory use exceeds {:.0f} MiB or free disk space falls "
            "below {:.0f} MiB",
            mebibytes(alarms_.memory.limit()), mebibytes(alarms_.disk.limit()));
  raise_file_limit();
  for (Step& step : steps()) {
    if (Failure failure = step.start()) {
      if (membership_.take_resignation()) {
        step.stop();
        stop();
        return start();
      }
      std::string text = std::string(step.name) + ": " + *failure;
      if (!is_paused()) log::critical(Category::kDefault, "cannot start: {}", text);
      step.stop();
      stop();
      return text;
    }
    started_.push_back(std::move(step));
  }
  // Containers, scripts and test suites wait for these words.
  log::info(Category::kDefault, "Server startup complete");
  return std::nullopt;
}

void Server::stop() {
  while (!started_.empty()) {
    started_.back().stop();
    started_.pop_back();
  }
}

// ---- the steps ----

Server::Failure Server::open_data_directory() {
  auto directory = DataDirectory::open(context_.config.data_dir);
  if (!directory) return directory.error().message;
  data_directory_.emplace(std::move(*directory));
  log::info(Category::kStorage, "data directory {}", data_directory_->path().string());
  return std::nullopt;
}

Server::Failure Server::open_logins() {
  auto opened = Logins::open(context_.config.logins);
  if (!opened) return opened.error().reason;
  logins_ = std::move(*opened);
  context_.logins = logins_.get();
  return std::nullopt;
}

Server::Failure Server::open_cluster() {
  if (Failure failure = check_discovery(context_.config, *data_directory_)) return failure;
  if (const std::string& fault = context_.config.cluster.discovery_fault; !fault.empty()) {
    log::warning(Category::kDefault,
                 "THIS NODE CANNOT FIND OTHER NODES, and starts only because it has data: {}",
                 fault);
  }
  if (context_.config.cluster.secret.empty()) return std::nullopt;
  constexpr std::size_t kShortestSafeSecret = 16;
  if (context_.config.cluster.secret.size() < kShortestSafeSecret) {
    log::warning(Category::kDefault,
                 "cluster.secret has fewer than {} characters; an attacker who records the traffic "
                 "between nodes may be able to guess it",
                 kShortestSafeSecret);
  }
  Failure failure =
      Cluster::open(context_.config, *data_directory_, membership_.wait_observer(), cluster_);
  if (failure) return failure;
  context_.cluster = {cluster_->self(), cluster_->member(),           cluster_->incarnation(),
                      cluster_.get(),   cluster_->first_generation(), cluster_->lost()};
  cluster_->share(limits_);
  for (const auto& extension : extensions_) {
    if (NodeListener* listener = extension->node_listener()) cluster_->listen(*listener);
  }
  return std::nullopt;
}

// Clients come in once the node has what the others have, which takes a majority.
Server::Failure Server::join_cluster() {
  if (!cluster_) return std::nullopt;
  if (Failure failure = topology_->skip_queue_ids(storage_->last_queue())) return failure;
  if (Failure failure = cluster_->start(*topology_, context_.shards)) return failure;
  return membership_.catch_up(*cluster_, *topology_, storage_->first_file());
}

Server::Failure Server::make_shards() {
  const unsigned wanted =
      context_.config.shards != 0 ? context_.config.shards : usable_processors();
  const unsigned count = std::clamp(wanted, 1u, cluster_ ? kMaxShards - 1 : kMaxShards);
  for (unsigned n = 0; n != count; ++n) {
    shards_.push_back(std::make_unique<Shard>(local_shard(n), context_));
    context_.shards.push_back(shards_.back().get());
  }
  log::info(Category::kDefault, "{} shards", count);
  return std::nullopt;
}

Server::Failure Server::load_topology() {
  if (auto missing = find_missing_definitions(*storage_options_.files, *data_directory_)) {
    return missing->message;
  }
  auto store = DefinitionStore::open(data_directory_->definitions_path());
  if (!store) return store.error().message;
  const auto next_queue = (*store)->next_queue_id();
  if (!next_queue) return next_queue.error().message;
  next_queue_id_ = *next_queue;
  bridges_ = std::make_unique<Bridges>(context_);
  mailer_ = std::make_unique<Mailer>(context_, *bridges_, extensions_);
  topology_ = std::make_unique<Topology>(std::move(*store), static_cast<unsigned>(shards_.size()),
                                         *mailer_);
  if (cluster_) {
    topology_->join_cluster(cluster_->member(), context_.node_name,
                            cluster_->first_generation() + 1, cluster_->is_alone());
  }
  topology_->set_vhost_defaults(context_.config.vhost_defaults);
  topology_->set_event_vhost(context_.config.event_vhost());
  if (context_.config.spreads_leaders) topology_->spread_leaders();
  context_.topology = topology_.get();
  context_.make_client = make_connection;
  return topology_->load();
}

// Once it is known which ids messages on disk name.
Server::Failure Server::complete_topology() {
  if (!cluster_) {
    if (Failure failure = topology_->skip_queue_ids(storage_->last_queue())) return failure;
  }
  return add_initial_definitions(context_.config, *topology_, log_import);
}

Server::Failure Server::open_storage() {
  std::vector<NodeStorage::KnownQueue> queues;
  for (const auto& [vhost_name, vhost] : topology_->catalog().vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      if (queue->from_disk) queues.push_back({queue->stored_id, queue->id});
    }
  }
  std::vector<ShardStorage*> shards;
  for (const auto& shard : shards_) shards.push_back(&shard->storage());
  const LogFileNumber member_since = cluster_ ? cluster_->since() : LogFileNumber{};
  // With each file that goes, groups write again what is under way; and their messages stay longer.
  StorageOptions options = storage_options_;
  if (cluster_) options.closed_log_files *= 2;
  auto storage = NodeStorage::open(options, *data_directory_, std::move(shards), queues,
                                   next_queue_id_, member_since);
  if (!storage) return storage.error().message;
  storage_ = std::move(*storage);
  if (cluster_ && storage_->has_damaged_log() && !cluster_->is_alone())
    return membership_.rejoin_after_damage(*cluster_, storage_->first_file());
  const auto started = storage_->start(*data_directory_);
  return started ? Failure() : started.error().message;
}

Server::Failure Server::load_credentials() {
  if (context_.config.tls_listeners.empty()) return std::nullopt;
  auto credentials = TlsCredentials::open(tls_options(context_.config.tls));
  if (!credentials) return credentials.error().reason;
  context_.tls = std::move(*credentials);
  return std::nullopt;
}

Server::Failure Server::open_listeners() {
  for (const Listener& listener : context_.config.tcp_listeners) {
    if (Failure failure = open_listener(listener, false)) return failure;
  }
  for (const Listener& listener : context_.config.tls_listeners) {
    if (Failure failure = open_listener(listener, true)) return failure;
  }
  return std::nullopt;
}

// The kernel queues connections from here on; they are accepted when the first shard's thread runs.
Server::Failure Server::open_listener(const Listener& listener, bool tls) {
  auto endpoint = Endpoint::make(listener.host, listener.port);
  if (!endpoint) return endpoint.error().reason;
  auto sockets = ListenSocket::open(*endpoint, socket_options(context_.config.tcp_listen), 1);
  if (!sockets) return sockets.error().reason;
  ListenSocket& socket = sockets->front();
  endpoints_.push_back(socket.endpoint());
  log::info(Category::kConnection, "listening on {} ({})", socket.endpoint().to_string(),
            tls ? "TLS" : "TCP");
  const auto index = static_cast<std::uint32_t>(context_.listeners.size());
  context_.listeners.push_back({listener.name, tls});
  shards_.front()->keep_listening(
      std::make_unique<Acceptor>(*shards_.front(), std::move(socket), index));
  return std::nullopt;
}

// The first shard accepts: it is started last and stopped first.
void Server::start_shards() {
  for (auto shard = shards_.rbegin(); shard != shards_.rend(); ++shard) (*shard)->start();
}

void Server::stop_shards() {
  for (const auto& shard : shards_) {
    std::vector<Mail> batch;
    batch.emplace_back(ShutDownMail{});
    shard->deliver_mail(batch);
  }
  for (const auto& shard : shards_) shard->join();
}

void Server::close_connection(ConnectionId id, std::string reason) {
  const std::size_t shard = index_of(id.shard);
  if (shard >= shards_.size()) return;
  std::vector<Mail> batch;
  batch.emplace_back(CloseConnectionMail{id, std::move(reason)});
  shards_[shard]->deliver_mail(batch);
}

void Server::tell_node(NodeNumber node, const std::string& message) {
  cluster_->tell_listener(node, message);
}

const TlsCredentials* Server::link_certificates() const {
  return cluster_ ? cluster_->certificates() : nullptr;
}

// Who was accepted before the listeners have gone lies in a shard's inbox before the word to close
// the connections.
void Server::turn_clients_away(const std::string& reason) {
  if (!lets_clients_in_.exchange(false)) return;
  std::promise<void> closed;
  shards_.front()->deliver_task([this, &reason, &closed] {
    shards_.front()->stop_listening();
    for (Shard* shard : context_.shards) {
      shard->deliver_task([shard, reason] { shard->close_connections(reason); });
    }
    closed.set_value();
  });
  closed.get_future().wait();  // or the ports could not be opened again at once
}

std::optional<std::string> Server::let_clients_in() {
  if (lets_clients_in()) return std::nullopt;
  auto sockets = std::make_shared<std::vector<ListenSocket>>();
  for (const Endpoint& endpoint : endpoints_) {
    auto opened = ListenSocket::open(endpoint, socket_options(context_.config.tcp_listen), 1);
    if (!opened) return opened.error().reason;
    sockets->push_back(std::move(opened->front()));
  }
  shards_.front()->deliver_task([this, sockets] {
    Shard& first = *shards_.front();
    for (std::uint32_t index = 0; index != sockets->size(); ++index) {
      first.keep_listening(std::make_unique<Acceptor>(first, std::move((*sockets)[index]), index));
    }
  });
  lets_clients_in_.store(true);
  return std::nullopt;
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
  if (cluster_ && cluster_->has_current_definitions() && !starts_again_)
    cluster_->hand_over_votes();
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
    logins_->tick();
    if (cluster_) watch_cluster(checks);
    const bool reload = signal == SIGHUP || checks % kChecksPerCertificateCheck == 0;
    if (context_.tls && reload) reload_credentials();
  }
}

// Returns the signal that has ended the wait, or 0. Publishers can write several times the default
// disk_free_limit in one interval, so a disk that is near the limit is checked more often.
int Server::await_next_check() {
  const ResourceStatus status = resources();
  const std::uint64_t headroom =
      status.disk_free - std::min(status.disk_free, status.disk_free_limit);
  if (headroom > 8 * storage_options_.reserve_bytes || status.disk_alarm)
    return wait_for_signal(kCheckInterval);
  for (int checks = 1;; ++checks) {
    const int signal = wait_for_signal(kCheckInterval / kQuickChecks);
    if (signal != 0 || checks == kQuickChecks) return signal;
    check_alarms();
  }
}

void Server::watch_cluster(unsigned checks) {
  cluster_->tell_counts();
  if (cluster_->must_rejoin()) {
    starts_again_ = true;
    return pause();
  }
  if (checks % kChecksPerStandingCheck != 0 || cluster_->has_current_definitions()) return;
  if (const Failure failure = membership_.check_standing(cluster_->ask_standing())) {
    log::critical(Category::kDefault, "no longer serving clients: {}", *failure);
    pause();
  }
}

void Server::watch_shards() {
  const auto now = std::chrono::steady_clock::now();
  const auto elapsed =
      std::chrono::duration_cast<std::chrono::milliseconds>(now - std::exchange(watched_at_, now));
  for (std::size_t shard = 0; shard != shards_.size(); ++shard) {
    const Watchdog::Change change = watchdog_.observe(shard, shards_[shard]->progress(), elapsed);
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

void Server::check_alarms() {
  std::lock_guard lock(alarms_mutex_);
  look_at_resources();
}

void Server::change_settings(const LiveValues& values) {
  std::lock_guard lock(alarms_mutex_);
  live_.write(values);
  const Alarms limits = make_alarms(values, context_.config.total_memory);
  alarms_.memory.set_limit(limits.memory.limit());
  alarms_.disk.set_limit(limits.disk.limit());
  look_at_resources();
}

void Server::hold_alarm(AlarmedResource resource, bool on) {
  std::lock_guard lock(alarms_mutex_);
  alarms_.of(resource).hold(on);
  look_at_resources();
}

void Server::look_at_resources() {
  const bool memory = check_memory();
  const bool disk = check_disk();
  if (!memory && !disk) return;
  const std::string reason(alarms_.reason());
  for (Shard* shard : context_.shards) {
    std::vector<Mail> batch;
    batch.emplace_back(AlarmMail{.reason = reason});
    shard->deliver_mail(batch);
  }
  if (cluster_) cluster_->tell_alarm(reason);
}

void Server::announce_alarm(const char* source, AlarmTransition transition) {
  if (transition == AlarmTransition::kNone) return;
  context_.audit({.category = AuditCategory::kNodes,
                  .kind = "alarm",
                  .action = transition == AlarmTransition::kRaised ? "raised" : "cleared",
                  .name = source,
                  .related = context_.node_name});
  mailer_->announce({{transition == AlarmTransition::kRaised ? "alarm.set" : "alarm.cleared",
                      with_fields({{"source", source}, {"node", context_.node_name}})}});
}

// True when the alarm has gone on or off.
bool Server::check_memory() {
  const std::uint64_t used = probe_.used_memory();
  if (storage_) storage_->memory_used(used, alarms_.memory.limit());
  const AlarmTransition transition = alarms_.memory.update(used);
  // This thread has read the log at the start, and the shards may have freed those messages.
  if (alarms_.memory.raised()) release_free_memory();
  announce_alarm("memory", transition);
  resource_status_.set_memory(used, alarms_.memory);
  const double limit = mebibytes(alarms_.memory.limit());
  if (transition == AlarmTransition::kRaised) {
    log::warning(Category::kDefault,
                 "memory alarm{}: {:.0f} MiB in use, the limit is {:.0f} MiB; connections that "
                 "publish are blocked",
                 by_hand(alarms_.memory), mebibytes(used), limit);
  } else if (transition == AlarmTransition::kCleared) {
    log::notice(Category::kDefault,
                "memory alarm cleared: {:.0f} MiB in use, the limit is {:.0f} MiB", mebibytes(used),
                limit);
  }
  return transition != AlarmTransition::kNone;
}

bool Server::check_disk() {
  storage_->look_after_disk(alarms_.disk.limit());
  const std::filesystem::path& directory = data_directory_->path();
  const std::optional<std::uint64_t> free = probe_.free_disk_space(directory);
  if (!std::exchange(disk_unknown_, !free) && !free) {
    log::warning(Category::kStorage,
                 "cannot determine the free disk space of {}; the disk alarm does not work",
                 directory.string());
  }
  return check_disk_space(free, directory.string());
}

bool Server::check_disk_space(std::optional<std::uint64_t> known, const std::string& directory) {
  const AlarmTransition transition =
      known ? alarms_.disk.update(*known, storage_->is_disk_full()) : alarms_.disk.update();
  const std::uint64_t free = known.value_or(resource_status_.read().disk_free);
  announce_alarm("disk", transition);
  resource_status_.set_disk(free, alarms_.disk);
  const double limit = mebibytes(alarms_.disk.limit());
  if (transition == AlarmTransition::kRaised) {
    log::warning(Category::kStorage,
                 "disk alarm{}: {:.0f} MiB are free in {}, the limit is {:.0f} MiB; connections "
                 "that publish are blocked",
                 by_hand(alarms_.disk), mebibytes(free), directory, limit);
  } else if (transition == AlarmTransition::kCleared) {
    log::notice(Category::kStorage,
                "disk alarm cleared: {:.0f} MiB are free, the limit is {:.0f} MiB", mebibytes(free),
                limit);
  }
  return transition != AlarmTransition::kNone;
}

void Server::reload_credentials() {
  const TlsReloadResult result = context_.tls->reload_if_changed();
  if (result.outcome == TlsReload::kReloaded) {
    log::info(Category::kConnection, "TLS certificates reloaded");
  } else if (result.outcome == TlsReload::kFailed) {
    log::error(Category::kConnection,
               "cannot reload the TLS certificates; the previous certificates remain in use: {}",
               result.reason);
  }
}

}  // namespace coney
