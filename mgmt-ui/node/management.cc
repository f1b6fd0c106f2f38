#include "mgmt-ui/node/management.h"

#include <pthread.h>
#include <signal.h>
#include <unistd.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <condition_variable>
#include <map>
#include <mutex>
#include <thread>

#include "broker/base/log/log.h"
#include "broker/base/steady_time.h"
#include "broker/base/transport/endpoint.h"
#include "broker/base/transport/tls_credentials.h"
#include "broker/bridge/bridges.h"
#include "broker/client/connection_limits.h"
#include "broker/cluster/node_listener.h"
#include "broker/config/live_settings.h"
#include "broker/config/tls_options.h"
#include "broker/queue/storage/node_storage.h"
#include "broker/server/server.h"
#include "broker/shard/history_replay.h"
#include "broker/shard/peer_links.h"
#include "broker/shard/publish_in_time.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard.h"
#include "broker/shard/shard_connections.h"
#include "broker/shard/transfer.h"
#include "broker/topology/topology.h"
#include "mgmt-ui/base/work/mailbox.h"
#include "mgmt-ui/base/work/pending_updates.h"
#include "mgmt-ui/base/work/worker.h"
#include "mgmt-ui/features/findings/outages.h"
#include "mgmt-ui/features/findings/stream_watch.h"
#include "mgmt-ui/http/server/http_server.h"
#include "mgmt-ui/node/components.h"
#include "mgmt-ui/node/local/local_door.h"
#include "mgmt-ui/node/node_mqtt_state.h"
#include "mgmt-ui/node/recorder.h"
#include "mgmt-ui/node/resources.h"
#include "mgmt-ui/rabbitmq/prometheus/metrics.h"
#include "mgmt-ui/views/cluster/cluster_copies.h"
#include "mgmt-ui/views/cluster/other_nodes.h"
#include "mgmt-ui/views/stats/statistics.h"
#include "mgmt-ui/views/stats/stats_inbox.h"

namespace coney::management {
namespace {

namespace asio = boost::asio;
using log::Category;

constexpr std::chrono::seconds kCertificateCheck{3};
constexpr std::chrono::seconds kStatisticsTick{1};
constexpr std::chrono::milliseconds kLogTick{200};
constexpr std::size_t kStep = 256;  // changes or events that are taken at once

Millisecond read_wall_clock() {
  const auto since = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<Millisecond>(
      std::chrono::duration_cast<std::chrono::milliseconds>(since).count());
}

ActiveListener active_listener(std::string protocol, const Endpoint& endpoint) {
  return {std::move(protocol), endpoint.address ? endpoint.address->host() : "::", endpoint.port};
}

// What the metrics use: their paths have no prefix.
class MetricsServices final : public Services {
 public:
  explicit MetricsServices(Services& services) : services_(services), config_(services.config()) {
    config_.management.path_prefix.clear();
    config_.logins.api_refuses_passwords = false;
  }
  Logins& logins() const override { return services_.logins(); }
  Suspend suspension() const override { return services_.suspension(); }
  const Config& config() const override { return config_; }
  const Statistics& statistics() const override { return services_.statistics(); }
  LiveValues live_settings() const override { return services_.live_settings(); }
  bool is_connected(NodeNumber node) const override { return services_.is_connected(node); }
  void answer_here(const NodeRequest& request, const Respond& then) override {
    services_.answer_here(request, then);
  }
  void audit(const AuditEvent& event) const override { services_.audit(event); }
  std::shared_ptr<VhostMeter> meter_of(const std::string& vhost) const override {
    return services_.meter_of(vhost);
  }
  void await_directory(std::function<void()> then) override {
    services_.await_directory(std::move(then));
  }
  void submit(TopologyCommand, Then) override {}  // none of them changes anything

 private:
  Services& services_;
  Config config_;
};

class Management final : public ServerExtension, private Services, private NodeListener {
 public:
  Management(const LoadedConfig& loaded, LocalDoor* door)
      : config_(loaded.config),
        settings_(loaded.settings),
        door_(door),
        io_(std::make_unique<asio::io_context>(1)),
        mailbox_(std::make_shared<Mailbox>(*io_)),
        api_(directory_, *this, all_routes()),
        http_(*io_, api_),
        metrics_(directory_, metrics_services_, metrics_routes(loaded.config.management)),
        metrics_http_(*io_, metrics_) {}
  ~Management() override { stop(); }

  std::string_view name() const override { return "management"; }

  void expect_update() override { pending_updates_.announce(); }
  void apply(const CatalogUpdatePtr& update) override {
    mailbox_->post_steps(
        [this, update, done = std::size_t{0}]() mutable { return take(*update, done); });
  }

  StatsReceiver* stats_receiver() override { return &stats_inbox_; }
  AuditReceiver* audit_receiver() override {
    return config_.management.audit_size != 0 ? &audit_inbox_ : nullptr;
  }
  NodeListener* node_listener() override { return this; }
  std::optional<std::string> start(Server& server) override;
  void stop() override;

 private:
  void link_changed(NodeNumber node, bool is_linked) override {
    mailbox_->post([=, this] { others_->link_changed(node, is_linked); });
  }
  void assess_loss_of(NodeNumber node, std::function<void(QueueLosses)> then) override {
    mailbox_->post([this, node, then = std::move(then)] {
      ClusterCopies::survey_losses(*this, directory_.catalog(), node, then);
    });
  }
  void received(NodeNumber node, std::string message) override {
    mailbox_->post([this, node, message = std::move(message)] { others_->receive(node, message); });
  }

  const Config& config() const override { return config_; }
  std::span<const AppliedSetting> settings() const override { return settings_; }
  void submit(TopologyCommand command, Then then) override {
    submit_for(broker_actor(), std::move(command), std::move(then));
  }
  void submit_for(const ActorPtr& actor, TopologyCommand command, Then then) override;
  void run_after(std::chrono::milliseconds time, const std::function<void()>& then) override;
  StoredHistory* stored_history() const override { return recorder_->stored_history(); }
  AuditLog* audit_log() const override { return recorder_->audit_log(); }
  SharedRecords* shared_records() const override { return &recorder_->shared_records(); }
  const Components* components() const override { return &components_; }
  findings::StreamWatch* stream_watch() override { return &stream_watch_; }
  MqttState* mqtt_state() override { return mqtt_state_ ? &*mqtt_state_ : nullptr; }
  void audit(const AuditEvent& event) const override { server_->context().audit(event); }
  std::shared_ptr<VhostMeter> meter_of(const std::string& vhost) const override {
    return server_->context().meters->of(vhost);
  }
  void calculate(std::function<void()> work, std::function<void(bool)> then) override;
  Logins& logins() const override { return *server_->context().logins; }
  Suspend suspension() const override {
    return [this](std::function<void()> go_on) { return mailbox_->way_back(std::move(go_on)); };
  }
  LiveValues live_settings() const override { return server_->live_settings().read(); }
  void change_settings(const LiveValues& values) override { server_->change_settings(values); }
  bool is_connected(NodeNumber node) const override {
    const ClusterContext& cluster = server_->context().cluster;
    return node == cluster.self || (cluster.links && cluster.links->is_connected(node));
  }
  bool has_current_definitions() const override {
    const PeerLinks* links = server_->context().cluster.links;
    return !links || links->has_current_definitions();
  }
  bool has_transfers() const override {
    return versions_of(server_->context().cluster.links).all_have(link_version::kTransfers);
  }
  bool has_stream_calls() const override {
    return versions_of(server_->context().cluster.links).all_have(link_version::kStreams);
  }
  void ask_node(NodeNumber node, const NodeRequest& request, ThenNode then) override {
    others_ ? others_->ask(node, request, std::move(then)) : then(std::nullopt);
  }
  void answer_here(const NodeRequest& request, const Respond& then) override {
    api_.answer_node(request, then);
  }
  void share_logins(const std::string& news, const std::function<void()>& then) override {
    others_ ? others_->share_logins(news, then) : then();
  }
  unsigned shards() const override {
    return static_cast<unsigned>(server_->context().shards.size());
  }
  void post(ShardId shard, Mail mail) override;
  void ask(QueueId queue, QueueCall call, ThenQueue then) override;
  void publish_to(QueueId queue, std::vector<MessageRef> messages, Arrival arrival,
                  ThenPublished then) override;
  void browse(QueueId queue, BrowseCall call, ThenSlice then) override;
  void unacked(ConnectionId connection, ChannelNumber channel, UnackedCall call,
               ThenUnacked then) override;
  void route(const Vhost& vhost, const Exchange& exchange, const RoutedMessage& message,
             std::vector<QueueId>& queues) override {
    directory_.router().route(vhost, exchange, message, queues);
    if (directory_.router().has_missed_owed_queue()) queues.emplace_back();
  }
  RelayRoute route_delayed(const Exchange& exchange, const Message& message) override {
    return route_after_wait(directory_.router(), exchange, QueuePurpose::kDelay, message);
  }
  void replay_history(const BindingRecord& binding) override {
    Shard* shard = server_->context().shards.front();
    shard->deliver_task([shard, binding] { coney::replay_history(*shard, binding, [] {}); });
  }
  void report_bridges(const ThenBridges& then) override;
  void restart_bridge(const std::string& id) override { server_->bridges().restart(id); }
  EventFeed* events() override { return &events_; }
  std::shared_ptr<EventSubscription> follow_log(LogFilter filter, std::uint64_t backlog) override;
  std::shared_ptr<EventSubscription> follow_views(LiveRequest request) override;
  void reset_statistics() override { statistics_.reset(); }
  // The main thread takes the signal in its own time and closes this thread's connections last.
  StorageSpace storage_space() const override {
    const NodeStorage* storage = server_->storage();
    return storage ? storage->space() : StorageSpace{};
  }
  LogPosition keep_log_files(std::chrono::seconds time) override {
    return server_->storage()->log().keep_files(time);
  }
  void stop_node() override { ::kill(::getpid(), SIGTERM); }
  std::vector<ActiveListener> listeners() const override;
  AlarmState alarms() const override {
    const ResourceStatus resources = server_->resources();
    return {resources.memory_alarm, resources.disk_alarm};
  }
  void stop_app() override { server_->pause(); }
  void turn_clients_away(const std::string& reason) override { server_->turn_clients_away(reason); }
  std::optional<std::string> let_clients_in() override { return server_->let_clients_in(); }
  bool lets_clients_in() const override { return server_->lets_clients_in(); }
  bool is_stalled() const override { return server_->is_stalled(); }
  void hold_alarm(AlarmedResource resource, bool on) override { server_->hold_alarm(resource, on); }
  std::uint64_t connection_count() const override;
  const Statistics& statistics() const override { return statistics_; }
  void refresh_statistics(std::function<void()> then) override;
  void await_directory(std::function<void()> then) override;
  void close_connection(ConnectionId id, std::string reason) override {
    server_->close_connection(id, std::move(reason));
  }

  std::optional<std::string> listen(const Listener& listener, std::string protocol,
                                    HttpServer& http, const TlsCredentials* tls, HttpLimits limits);
  std::optional<std::string> listen_tls(const Listener& listener, const std::string& protocol,
                                        HttpServer& http, const TlsConfig& tls, HttpLimits limits);
  std::optional<std::string> listen_api();
  std::optional<std::string> listen_metrics();
  void meet_other_nodes(NodeNumber self);
  void refresh_own_statistics(std::function<void()> then);
  void announce_stop();
  void open_door();
  void watch_certificates();
  void hand_on_log();
  void show_views();
  void answer(Request request, Respond respond);
  bool take(const CatalogUpdate& update, std::size_t& done);
  Mailbox::Steps reading_of_statistics();
  void tick_statistics();
  NodeSample probe() const;

  const Config config_;
  const std::vector<AppliedSetting> settings_;
  LocalDoor* const door_;
  Server* server_ = nullptr;
  // What runs on it refers to the rest: stop() destroys it first.
  std::unique_ptr<asio::io_context> io_;
  std::shared_ptr<Mailbox> mailbox_;
  Directory directory_;
  PendingUpdates pending_updates_;  // The shards may have them, but the directory does not.
  EventFeed events_;
  LogFeed log_feed_{log::tail()};
  std::vector<ActiveListener> own_listeners_;
  Statistics statistics_{steady_time, read_wall_clock, [this] { return probe(); }};
  StatsInbox stats_inbox_{
      [mailbox = mailbox_, this] { mailbox->post_steps(reading_of_statistics()); }};
  std::unique_ptr<OtherNodes> others_;  // null: there is no cluster
  AuditInbox audit_inbox_;
  std::optional<Recorder> recorder_;
  Components components_;
  findings::StreamWatch stream_watch_{*this, directory_.catalog()};
  std::optional<NodeMqttState> mqtt_state_;
  Api api_;
  LiveFeed live_feed_{
      [this](Request request, Respond respond) { answer(std::move(request), std::move(respond)); },
      LiveFeed::Clock::now};
  HttpServer http_;
  // The metrics have a port and paths of their own.
  MetricsServices metrics_services_{*this};
  Api metrics_;
  HttpServer metrics_http_;
  std::map<std::string, std::unique_ptr<TlsCredentials>> tls_;  // by protocol
  std::unique_ptr<asio::steady_timer> certificate_timer_, statistics_timer_;
  std::unique_ptr<asio::steady_timer> log_timer_;   // while somebody reads the log
  std::unique_ptr<asio::steady_timer> view_timer_;  // while somebody follows views
  std::thread thread_;
  Worker worker_;
};

std::optional<std::string> Management::start(Server& server) {
  server_ = &server;
  if (const NodeNumber self = server.context().cluster.self; self != NodeNumber{})
    meet_other_nodes(self);
  statistics_.look_up_queues_in(directory_.catalog());
  if (MqttService* mqtt = server.context().find_service<MqttService>())
    mqtt_state_.emplace(*mqtt, *mailbox_, static_cast<Services&>(*this));
  if (auto failure = listen_api()) return failure;
  if (auto failure = listen_metrics()) return failure;
  certificate_timer_ = std::make_unique<asio::steady_timer>(*io_);
  if (!tls_.empty()) watch_certificates();
  recorder_.emplace(Recorder::Parts{config_, directory_.catalog(), statistics_, audit_inbox_,
                                    *mailbox_,
                                    std::bind_front(&OtherNodes::tell_recorder, others_.get())});
  add_components(components_, {*this, directory_, server, *mailbox_});
  open_door();
  statistics_timer_ = std::make_unique<asio::steady_timer>(*io_);
  tick_statistics();
  thread_ = std::thread([this] {
    ::pthread_setname_np(::pthread_self(), "management");
    auto work = asio::make_work_guard(*io_);
    io_->run();
  });
  return std::nullopt;
}

void Management::meet_other_nodes(NodeNumber self) {
  statistics_.join_cluster(self);
  OtherNodes::Ports ports{
      .send = std::bind_front(&Server::tell_node, server_),
      .answer = std::bind_front(&Api::answer_node, &api_),
      .refresh = std::bind_front(&Management::refresh_own_statistics, this),
      .all_logins = [this] { return api_.logins().encode_all(Gate::Clock::now()); },
      .merge_logins =
          [this](std::string_view bytes) { api_.logins().merge(bytes, Gate::Clock::now()); },
      .listens = [this](NodeNumber node, bool listens) { recorder_->link_changed(node, listens); },
      .to_recorder = [this](NodeNumber from,
                            std::string_view message) { recorder_->receive(from, message); },
      .stops = [this](NodeNumber node) { component<findings::Outages>()->expect_stop(node); }};
  others_ = std::make_unique<OtherNodes>(self, statistics_, directory_.catalog(), std::move(ports));
}

// The links drop what they have not sent when they stop, so this waits briefly for an answer.
void Management::announce_stop() {
  constexpr std::chrono::milliseconds kUntilHeard{500};
  struct Heard {
    std::mutex mutex;
    std::condition_variable changed;
    bool by_all = false;
  };
  const auto heard = std::make_shared<Heard>();
  mailbox_->post([this, heard] {
    others_->announce_stop();
    others_->refresh([heard] {
      const std::lock_guard guard(heard->mutex);
      heard->by_all = true;
      heard->changed.notify_one();
    });
  });
  std::unique_lock lock(heard->mutex);
  heard->changed.wait_for(lock, kUntilHeard, [&heard] { return heard->by_all; });
}

void Management::stop() {
  if (door_) door_->release();
  if (others_ && thread_.joinable()) announce_stop();
  mailbox_->close();
  if (io_) io_->stop();
  if (thread_.joinable()) thread_.join();
  worker_.stop();
  components_.clear();
  recorder_.reset();
  stream_watch_.stop();
  mailbox_->clear();
  pending_updates_.clear();
  others_.reset();
  api_.stop();
  metrics_.stop();
  certificate_timer_.reset();
  statistics_timer_.reset();
  log_timer_.reset();
  view_timer_.reset();
  io_.reset();
}

std::optional<std::string> Management::listen(const Listener& listener, std::string protocol,
                                              HttpServer& http, const TlsCredentials* tls,
                                              HttpLimits limits) {
  auto endpoint = Endpoint::make(listener.host, listener.port);
  if (!endpoint) return endpoint.error().reason;
  auto sockets = ListenSocket::open(*endpoint, {}, 1);
  if (!sockets) return sockets.error().reason;
  own_listeners_.push_back(active_listener(protocol, sockets->front().endpoint()));
  log::info(Category::kConnection, "listening on {} ({})", sockets->front().endpoint().to_string(),
            protocol);
  http.listen(std::move(sockets->front()), tls, limits);
  return std::nullopt;
}

std::optional<std::string> Management::listen_tls(const Listener& listener,
                                                  const std::string& protocol, HttpServer& http,
                                                  const TlsConfig& tls, HttpLimits limits) {
  auto credentials = TlsCredentials::open(tls_options(tls));
  if (!credentials) return credentials.error().reason;
  const TlsCredentials* own = (tls_[protocol] = std::move(*credentials)).get();
  return listen(listener, protocol, http, own, limits);
}

std::optional<std::string> Management::listen_api() {
  const ManagementConfig& management = config_.management;
  if (management.tls_listener) {
    auto failure =
        listen_tls(*management.tls_listener, "https", http_, management.tls, management.https);
    if (failure) return failure;
  }
  if (!management.tcp) return std::nullopt;
  auto failure = listen(*management.tcp, "http", http_, nullptr, management.http);
  if (!failure || management.tcp != ManagementConfig().tcp) return failure;
  log::warning(Category::kDefault, "the HTTP API is unavailable: {}", *failure);
  return std::nullopt;
}

std::optional<std::string> Management::listen_metrics() {
  const ManagementConfig& management = config_.management;
  if (management.prometheus_tls_listener) {
    auto failure = listen_tls(*management.prometheus_tls_listener, "https/prometheus",
                              metrics_http_, management.prometheus_tls, {});
    if (failure) return failure;
  }
  if (!management.prometheus) return std::nullopt;
  auto failure = listen(*management.prometheus, "http/prometheus", metrics_http_, nullptr, {});
  if (!failure || management.prometheus != ManagementConfig().prometheus) return failure;
  log::warning(Category::kDefault, "the Prometheus endpoint is unavailable: {}", *failure);
  return std::nullopt;
}

// A broker without it can be managed over HTTP.
void Management::open_door() {
  if (!door_) return;
  const auto failure = door_->open([this, mailbox = mailbox_](FileDescriptor socket, Peer peer) {
    mailbox->post(
        [this, peer = std::move(peer), held = std::make_shared<FileDescriptor>(std::move(socket))] {
          http_.serve(std::move(*held), peer, nullptr);
        });
  });
  if (failure) log::warning(Category::kDefault, "coneyctl cannot connect locally: {}", *failure);
}

void Management::watch_certificates() {
  certificate_timer_->expires_after(kCertificateCheck);
  certificate_timer_->async_wait([this](boost::system::error_code error) {
    if (error) return;
    for (const auto& [protocol, credentials] : tls_) {
      const TlsReloadResult result = credentials->reload_if_changed();
      if (result.outcome == TlsReload::kFailed) {
        log::error(Category::kConnection, "cannot reload the {} certificates: {}", protocol,
                   result.reason);
      } else if (result.outcome == TlsReload::kReloaded) {
        const auto context = credentials->current();
        for (const std::string& warning : context->warnings())
          log::warning(Category::kConnection, "{}", warning);
      }
    }
    watch_certificates();
  });
}

// ---- what exists ----

// A step: an import has hundreds of thousands of them.
// `done`: how many. False: all are.
bool Management::take(const CatalogUpdate& update, std::size_t& done) {
  if (done == 0) {
    directory_.apply(update);
    pending_updates_.applied();
  }
  const Changes& changes = update.changes;
  const auto step = std::span(changes).subspan(done).first(std::min(kStep, changes.size() - done));
  events_.publish(step);
  done += step.size();
  if (done != changes.size()) return true;
  live_feed_.changed();
  return false;
}

// Requests get their turns between those of the mailbox, so they can overtake its updates.
void Management::await_directory(std::function<void()> then) {
  pending_updates_.await(std::move(then));
}

// ---- the log ----

std::shared_ptr<EventSubscription> Management::follow_log(LogFilter filter, std::uint64_t backlog) {
  auto subscription = log_feed_.subscribe(std::move(filter), backlog);
  if (!log_timer_) {
    log_timer_ = std::make_unique<asio::steady_timer>(*io_);
    hand_on_log();
  }
  return subscription;
}

void Management::hand_on_log() {
  if (!log_feed_.hand_on()) return log_timer_.reset();
  log_timer_->expires_after(kLogTick);
  log_timer_->async_wait([this](boost::system::error_code error) {
    if (!error) hand_on_log();
  });
}

// ---- views that stay fresh ----

// As if it had come over HTTP.
void Management::answer(Request request, Respond respond) {
  api_.admit(std::move(request), [this, respond = std::move(respond)](Api::Admission admission) {
    if (auto* refusal = std::get_if<Answer>(&admission)) return respond(std::move(*refusal));
    api_.carry_out(std::get<Api::Admitted>(std::move(admission)), respond);
  });
}

std::shared_ptr<EventSubscription> Management::follow_views(LiveRequest request) {
  auto subscription = live_feed_.subscribe(std::move(request));
  if (subscription && !view_timer_) {
    view_timer_ = std::make_unique<asio::steady_timer>(*io_);
    view_timer_->expires_after(std::chrono::milliseconds(1));
    show_views();
  }
  return subscription;
}

void Management::show_views() {
  view_timer_->async_wait([this](boost::system::error_code error) {
    if (error) return;
    if (!live_feed_.tick()) return view_timer_.reset();
    view_timer_->expires_after(LiveFeed::kTick);
    show_views();
  });
}

// ---- statistics ----

// A step; what shards have told until the first one.
Mailbox::Steps Management::reading_of_statistics() {
  struct Unread {
    std::vector<std::vector<StatsEvent>> batches;
    std::size_t batch = 0, done = 0;  // of its events
    bool begun = false;
  };
  return [this, unread = std::make_shared<Unread>()] {
    if (!std::exchange(unread->begun, true)) unread->batches = stats_inbox_.read();
    if (unread->batch == unread->batches.size()) return false;
    const std::span<const StatsEvent> events(unread->batches[unread->batch]);
    const auto step =
        events.subspan(unread->done).first(std::min(kStep, events.size() - unread->done));
    statistics_.take(step);
    if (others_) others_->share(step);
    unread->done += step.size();
    if (unread->done == events.size()) {
      unread->done = 0;
      ++unread->batch;
    }
    return unread->batch != unread->batches.size();
  };
}

// The others first: leaders there tell the shards here of their queues.
void Management::refresh_statistics(std::function<void()> then) {
  if (!others_) return refresh_own_statistics(std::move(then));
  others_->refresh([this, then = std::move(then)] { refresh_own_statistics(then); });
}

// What a shard has told lies in the mailbox before its word that this was all.
void Management::refresh_own_statistics(std::function<void()> then) {
  const auto told =
      mailbox_->way_back(std::function<void()>([left = shards(), then = std::move(then)]() mutable {
        if (--left == 0) then();
      }));
  for (unsigned shard = 0; shard != shards(); ++shard) {
    post(local_shard(shard), TellStatsMail{told});
  }
}

void Management::tick_statistics() {
  statistics_.tick(directory_.catalog());
  api_.tick();
  stream_watch_.tick();
  if (others_) others_->tick();
  // The definitions and statistics that wait in the mailbox come first.
  mailbox_->post([this] {
    recorder_->tick({.resources = server_->resources(), .sockets_used = connection_count()});
    components_.tick();
  });
  statistics_timer_->expires_after(kStatisticsTick);
  statistics_timer_->async_wait([this](boost::system::error_code error) {
    if (!error) tick_statistics();
  });
}

NodeSample Management::probe() const {
  NodeSample sample = probe_process();
  sample.resources = server_->resources();
  sample.sockets_used = statistics_.own().connections().size();
  return sample;
}

// The changes of the command lie in the mailbox before its answer does.
void Management::submit_for(const ActorPtr& actor, TopologyCommand command, Then then) {
  server_->topology().submit(std::move(command), mailbox_->way_back(std::move(then)), actor);
}

void Management::run_after(std::chrono::milliseconds time, const std::function<void()>& then) {
  const auto timer = std::make_shared<asio::steady_timer>(*io_, time);
  timer->async_wait([timer, then](boost::system::error_code) { then(); });
}

// What they hold is let go of on the management's thread, too.
void Management::calculate(std::function<void()> work, std::function<void(bool)> then) {
  worker_.add([mailbox = mailbox_, work = std::move(work), then = std::move(then)]() mutable {
    const bool done = attempt(work);
    mailbox->post([work = std::move(work), then = std::move(then), done] { then(done); });
  });
}

void Management::post(ShardId shard, Mail mail) {
  std::vector<Mail> batch;
  const bool is_here = node_of(shard) == NodeNumber{};
  if (is_here) {
    batch.push_back(std::move(mail));
  } else {
    batch.emplace_back(ForwardMail{shard, std::make_shared<AnyMail>(AnyMail{std::move(mail)})});
  }
  server_->context().shards[is_here ? index_of(shard) : 0]->deliver_mail(batch);
}

void Management::report_bridges(const ThenBridges& then) {
  server_->bridges().report(mailbox_->way_back(then));
}

void Management::ask(QueueId queue, QueueCall call, ThenQueue then) {
  post(queue.shard,
       QueueCallMail{queue, {.then = mailbox_->way_back(std::move(then))}, std::move(call)});
}

void Management::publish_to(QueueId queue, std::vector<MessageRef> messages, Arrival arrival,
                            ThenPublished then) {
  const bool is_here = node_of(queue.shard) == NodeNumber{};
  Shard* shard = server_->context().shards[is_here ? index_of(queue.shard) : 0];
  shard->deliver_task([shard, queue, arrival, messages = std::move(messages),
                       then = mailbox_->way_back(std::move(then))]() mutable {
    then = in_time(*shard, std::move(then));
    if (arrival == Arrival::kTransfer) return transfer(*shard, queue, std::move(messages), then);
    shard->publish_to(queue, std::move(messages), then);
  });
}

void Management::browse(QueueId queue, BrowseCall call, ThenSlice then) {
  post(queue.shard, BrowseMail{queue, std::move(call), mailbox_->way_back(std::move(then))});
}

void Management::unacked(ConnectionId connection, ChannelNumber channel, UnackedCall call,
                         ThenUnacked then) {
  post(connection.shard,
       UnackedMail{connection, channel, std::move(call), mailbox_->way_back(std::move(then))});
}

std::uint64_t Management::connection_count() const {
  std::uint64_t count = 0;
  for (const Shard* shard : server_->context().shards) count += shard->connections().count();
  return count;
}

std::vector<ActiveListener> Management::listeners() const {
  std::vector<ActiveListener> listeners = own_listeners_;
  for (const ListenerContext& open : server_->context().listeners) {
    ActiveListener listener = active_listener(open.protocol, open.endpoint);
    if (open.tls) listener.certificate_expiry = open.tls->current()->certificate_expiry();
    listeners.push_back(std::move(listener));
  }
  for (ActiveListener& listener : listeners) {
    const auto credentials = tls_.find(listener.protocol);
    if (credentials == tls_.end()) continue;
    listener.certificate_expiry = credentials->second->current()->certificate_expiry();
  }
  if (const TlsCredentials* links = server_->link_certificates()) {
    const ClusterConfig& cluster = config_.cluster;
    listeners.push_back({"clustering", cluster.ip.empty() ? "::" : cluster.ip,
                         cluster.port_of(config_.node_name),
                         links->current()->certificate_expiry()});
  }
  return listeners;
}

}  // namespace

std::unique_ptr<ServerExtension> make_management(const LoadedConfig& loaded, LocalDoor* door) {
  return std::make_unique<Management>(loaded, door);
}

}  // namespace coney::management
