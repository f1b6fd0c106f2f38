#include "broker/server/node_parts.h"

#include <sys/resource.h>

#include <algorithm>
#include <utility>

#include "broker/access/login/logins.h"
#include "broker/base/log/log.h"
#include "broker/bridge/bridges.h"
#include "broker/cluster/cluster.h"
#include "broker/config/loader/rabbitmq_data.h"
#include "broker/protocols/mqtt/state/mqtt_service.h"
#include "broker/queue/storage/node_storage.h"
#include "broker/server/initial_definitions.h"
#include "broker/server/memory_monitor.h"
#include "broker/server/processors.h"
#include "broker/server/topology_mailer.h"
#include "broker/shard/shard.h"
#include "broker/topology/topology.h"
#include "persistence/definitions/definition_store.h"
#include "persistence/recovery/missing_definitions.h"

namespace coney {
namespace {

void raise_file_limit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == limit.rlim_max) return;
  limit.rlim_cur = limit.rlim_max;
  if (setrlimit(RLIMIT_NOFILE, &limit) != 0) {
    log::warning(log::Category::kDefault, "cannot raise the limit of open files to {}",
                 limit.rlim_max);
  }
}

void log_import(const std::string& source, const std::vector<std::string>& warnings) {
  for (const std::string& each : warnings)
    log::warning(log::Category::kTopology, "{}: {}", source, each);
  log::info(log::Category::kTopology, "imported definitions from {}", source);
}

}  // namespace

NodeParts::NodeParts(Config config, ResourceProbe probe, StorageOptions storage,
                     const std::atomic<bool>& is_paused)
    : is_paused_(is_paused),
      context_{.config = std::move(config)},
      live_(context_.config),
      storage_options_(std::move(storage)),
      resources_(context_, live_, std::move(probe)) {
  context_.node_name = context_.config.node_name;
  context_.limits = &limits_;
  context_.live = &live_;
  for (const Network& network : context_.config.proxy_trusted_sources) {
    context_.trusted_proxies.add(network.address, network.prefix_bits);
  }
}

NodeParts::~NodeParts() = default;

void NodeParts::extend(std::unique_ptr<ServerExtension> extension) {
  if (StatsReceiver* receiver = extension->stats_receiver()) tell_stats_to(*receiver);
  if (AuditReceiver* receiver = extension->audit_receiver()) context_.audit_log = receiver;
  extensions_.push_back(std::move(extension));
}

std::vector<NodeParts::Step> NodeParts::steps(Server& server) {
  std::vector<Step> steps = own_steps();
  for (const auto& extension : extensions_) {
    steps.push_back({extension->name(), [&server, &extension] { return extension->start(server); },
                     [&extension] { extension->stop(); }});
  }
  return steps;
}

std::vector<NodeParts::Step> NodeParts::own_steps() {
  return {
      {"data directory", [this] { return open_data_directory(); },
       [this] { data_directory_.reset(); }},
      {"cluster", [this] { return open_cluster(); },
       [this] {
         context_.cluster = {};
         cluster_.reset();
         context_.stream_addresses = std::make_shared<StreamAddresses>();
       }},
      {"shards", [this] { return make_shards(); },
       [this] {
         context_.shards.clear();
         shards_.clear();
         context_.protocol_services.clear();
         mqtt_.reset();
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
      {"TLS credentials", [this] { return listeners_.load_credentials(); },
       [this] { listeners_.drop_credentials(); }},
      {"listeners", [this] { return listeners_.open(); }, [this] { listeners_.forget(); }},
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
      {"alarms", [this] { return watch_resources(); }, [] {}},
      {"static shovels",
       [this] {
         Failure failure = check_static_shovels(context_.config);
         if (!failure) bridges_->start();
         return failure;
       },
       [this] { bridges_->stop(); }},
  };
}

NodeParts::Failure NodeParts::start(Server& server) {
  log::info(log::Category::kDefault, "starting Coney {} as node {}", CONEY_VERSION,
            context_.node_name);
  resources_.log_limits();
  raise_file_limit();
  for (Step& step : steps(server)) {
    if (Failure failure = step.start()) {
      if (membership_.take_resignation()) {
        step.stop();
        stop();
        return start(server);
      }
      std::string text = std::string(step.name) + ": " + *failure;
      if (!is_paused_.load(std::memory_order_relaxed))
        log::critical(log::Category::kDefault, "cannot start: {}", text);
      step.stop();
      stop();
      return text;
    }
    started_.push_back(std::move(step));
  }
  // Containers, scripts and test suites wait for these words.
  log::info(log::Category::kDefault, "Server startup complete");
  return std::nullopt;
}

void NodeParts::stop() {
  while (!started_.empty()) {
    started_.back().stop();
    started_.pop_back();
  }
}

// ---- the steps ----

NodeParts::Failure NodeParts::open_data_directory() {
  const auto existing = DataDirectory::inspect(context_.config.data_dir);
  if (!existing || !has_node_data(*existing)) {
    if (Failure failure = check_first_start_beside_rabbitmq(context_.config)) return failure;
  }
  for (const std::string& folder : context_.config.rabbitmq_data) {
    log::warning(log::Category::kStorage,
                 "RabbitMQ's data is in {}, and Coney does not serve its users, queues or "
                 "messages; docs/moving.md shows how to move them in",
                 folder);
  }
  auto directory = DataDirectory::open(context_.config.data_dir);
  if (!directory) return directory.error().message;
  data_directory_.emplace(std::move(*directory));
  log::info(log::Category::kStorage, "data directory {}", data_directory_->path().string());
  return std::nullopt;
}

NodeParts::Failure NodeParts::open_logins() {
  auto opened = Logins::open(context_.config.logins);
  if (!opened) return opened.error().reason;
  logins_ = std::move(*opened);
  context_.logins = logins_.get();
  return std::nullopt;
}

NodeParts::Failure NodeParts::open_cluster() {
  if (Failure failure = check_discovery(context_.config, *data_directory_)) return failure;
  if (const std::string& fault = context_.config.cluster.discovery_fault; !fault.empty()) {
    log::warning(log::Category::kDefault,
                 "THIS NODE CANNOT FIND OTHER NODES, and starts only because it has data: {}",
                 fault);
  }
  if (context_.config.cluster.secret.empty()) return std::nullopt;
  constexpr std::size_t kShortestSafeSecret = 16;
  if (context_.config.cluster.secret.size() < kShortestSafeSecret) {
    log::warning(log::Category::kDefault,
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
  cluster_->share(context_.meters);
  cluster_->share(*context_.stream_addresses);
  for (const auto& extension : extensions_) {
    if (NodeListener* listener = extension->node_listener()) cluster_->listen(*listener);
  }
  return std::nullopt;
}

// Clients come in once the node has what the others have, which takes a majority.
NodeParts::Failure NodeParts::join_cluster() {
  if (!cluster_) return std::nullopt;
  if (Failure failure = topology_->skip_queue_ids(storage_->last_queue())) return failure;
  if (Failure failure = cluster_->start(*topology_, context_.shards)) return failure;
  return membership_.catch_up(*cluster_, *topology_, storage_->first_file());
}

NodeParts::Failure NodeParts::make_shards() {
  const Config& config = context_.config;
  const std::uint64_t limit =
      memory_limit(config.memory_high_watermark, config.total_memory.value_or(available_memory()));
  const unsigned wanted =
      config.shards != 0 ? config.shards : default_shards(usable_processors(), limit);
  const unsigned count = std::clamp(wanted, 1u, cluster_ ? kMaxShards - 1 : kMaxShards);
  for (unsigned n = 0; n != count; ++n) {
    shards_.push_back(std::make_unique<Shard>(local_shard(n), context_));
    context_.shards.push_back(shards_.back().get());
  }
  mqtt_ = std::make_unique<MqttService>(shards_);
  context_.protocol_services.emplace_back(mqtt_.get());
  log::info(log::Category::kDefault, "{} shards", count);
  return std::nullopt;
}

NodeParts::Failure NodeParts::load_topology() {
  if (auto missing = find_missing_definitions(*storage_options_.files, *data_directory_)) {
    return missing->message;
  }
  auto store = DefinitionStore::open(data_directory_->definitions_path());
  if (!store) return store.error().message;
  const auto next_queue = (*store)->next_queue_id();
  if (!next_queue) return next_queue.error().message;
  next_queue_id_ = *next_queue;
  bridges_ = std::make_unique<Bridges>(context_);
  mailer_ = std::make_unique<TopologyMailer>(context_, *bridges_, extensions_);
  topology_ = std::make_unique<Topology>(std::move(*store), static_cast<unsigned>(shards_.size()),
                                         *mailer_);
  if (cluster_) {
    topology_->join_cluster(cluster_->member(), context_.node_name,
                            cluster_->first_generation() + 1, cluster_->is_alone());
  }
  topology_->set_vhost_defaults(context_.config.vhost_defaults);
  topology_->set_object_limits(context_.config.object_limits);
  topology_->set_short_backlog(context_.config.mqtt.qos0_backlog);
  topology_->set_event_vhost(context_.config.event_vhost());
  if (context_.config.spreads_leaders) topology_->spread_leaders();
  context_.topology = topology_.get();
  return topology_->load();
}

// Once it is known which ids messages on disk name.
NodeParts::Failure NodeParts::complete_topology() {
  if (!cluster_) {
    if (Failure failure = topology_->skip_queue_ids(storage_->last_queue())) return failure;
  }
  return add_initial_definitions(context_.config, *topology_, log_import);
}

NodeParts::Failure NodeParts::open_storage() {
  std::vector<NodeStorage::KnownQueue> queues;
  for (const auto& [vhost_name, vhost] : topology_->catalog().vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      if (queue->from_disk) queues.push_back({queue->stored_id, queue->id});
    }
  }
  std::vector<ShardStorage*> shards;
  shards.reserve(shards_.size());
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

NodeParts::Failure NodeParts::watch_resources() {
  resources_.watch({data_directory_->path(), storage_.get(), mailer_.get(), cluster_.get()});
  return std::nullopt;
}

void NodeParts::tell_stream_addresses() {
  if (cluster_) cluster_->tell_stream_addresses();
}

// The first shard accepts: it is started last and stopped first.
void NodeParts::start_shards() {
  for (auto shard = shards_.rbegin(); shard != shards_.rend(); ++shard) (*shard)->start();
}

void NodeParts::stop_shards() {
  for (const auto& shard : shards_) shard->deliver_mail(ShutDownMail{});
  for (const auto& shard : shards_) shard->join();
}

}  // namespace coney
