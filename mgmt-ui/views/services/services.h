#pragma once
// What handlers use of the rest of the broker. Used by the management's thread; tests give their
// own.

#include <chrono>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "broker/access/login/logins.h"
#include "broker/base/ids.h"
#include "broker/bridge/bridge_status.h"
#include "broker/cluster/cluster_wait.h"
#include "broker/cluster/recovering.h"
#include "broker/config/config.h"
#include "broker/config/live_settings.h"
#include "broker/config/loader/config_loader.h"
#include "broker/model/stats/vhost_meter.h"
#include "broker/queue/storage/storage_space.h"
#include "broker/server/alarms.h"
#include "broker/shard/mail.h"
#include "broker/topology/exchange_queues.h"
#include "broker/topology/topology.h"
#include "mgmt-ui/base/events/live_feed.h"
#include "mgmt-ui/base/events/log_feed.h"
#include "mgmt-ui/views/services/component.h"
#include "mgmt-ui/views/services/node_request.h"

namespace coney::management {

// A port that the node listens on.
struct ActiveListener {
  std::string protocol;  // RabbitMQ's word: "amqp", "amqp/ssl", "http", "https"
  std::string address;   // "::" for all
  std::uint16_t port = 0;
  std::optional<std::chrono::system_clock::time_point> certificate_expiry{};
};
struct AlarmState {
  bool memory = false;
  bool disk = false;
};

class AuditLog;
class MqttState;
class SharedRecords;
class Statistics;
class StoredHistory;
namespace findings {
class StreamWatch;
}

class Services {
 public:
  virtual ~Services() = default;

  virtual const Config& config() const = 0;
  // What the configuration was made of.
  virtual std::span<const AppliedSetting> settings() const { return {}; }
  // What of it has changed since the start, and the way to change it: in effect on return.
  virtual LiveValues live_settings() const { return LiveValues(config()); }
  virtual void change_settings(const LiveValues&) {}
  // `then` is called on the management's thread, once the directory has what the command changed.
  using Then = std::function<void(TopologyAnswer)>;
  virtual void submit(TopologyCommand command, Then then) = 0;
  // The same; events and the audit log name the actor.
  virtual void submit_for(const ActorPtr& /*actor*/, TopologyCommand command, Then then) {
    submit(std::move(command), std::move(then));
  }
  // Calls `then` on the management's thread, once the directory has every change that this node
  // has made until now.
  virtual void await_directory(std::function<void()> then) { then(); }
  // Does `work`, which uses what is its own alone, elsewhere and one after the other; then calls
  // `then` on the management's thread. False: it has thrown.
  virtual void calculate(std::function<void()> work, std::function<void(bool done)> then);

  // Calls `then` on the management's thread, unless that ends before.
  virtual void run_after(std::chrono::milliseconds, const std::function<void()>& /*then*/) {}

  // Each is null if the node has none.
  virtual StoredHistory* stored_history() const { return nullptr; }
  virtual AuditLog* audit_log() const { return nullptr; }
  virtual SharedRecords* shared_records() const { return nullptr; }
  virtual const Components* components() const { return nullptr; }
  template <class T>
  T* component() const {
    return components() ? components()->find<T>() : nullptr;
  }
  virtual findings::StreamWatch* stream_watch() { return nullptr; }
  virtual MqttState* mqtt_state() { return nullptr; }
  virtual void audit(const AuditEvent&) const {}
  virtual std::shared_ptr<VhostMeter> meter_of(const std::string& /*vhost*/) const {
    return std::make_shared<VhostMeter>();
  }

  // By default there is only the internal backend, for which nobody is suspended.
  virtual Logins& logins() const;
  virtual Suspend suspension() const { return {}; }

  // Of the cluster's nodes.
  virtual bool is_connected(NodeNumber) const { return true; }
  // PeerLinks::has_current_definitions()
  virtual bool has_current_definitions() const { return true; }
  // Whether all nodes know a StreamCall.
  virtual bool has_stream_calls() const { return true; }
  // Whether all nodes have link_version::kTransfers.
  virtual bool has_transfers() const { return true; }
  // `then` is called on the management's thread.
  virtual void ask_node(NodeNumber, const NodeRequest&, ThenNode then) { then(std::nullopt); }
  // Has this node's HTTP API answer as it would answer another node.
  virtual void answer_here(const NodeRequest&, const Respond& then) { then(no_such_object()); }
  // Sends LoginSessions::take_news() to the other nodes. `then` is called on the management's
  // thread, once the nodes that answer have the news.
  virtual void share_logins(const std::string& /*news*/, const std::function<void()>& then) {
    then();
  }

  // ---- queues and their shards ----
  virtual unsigned shards() const { return 1; }
  // Where a queue of this name is placed when it is declared here.
  ShardId shard_for(std::string_view queue) const {
    const std::size_t hash = std::hash<std::string_view>{}(queue);
    return local_shard(hash % shards());
  }
  // Mail of the management to one shard arrives in order.
  virtual void post(ShardId, Mail) {}
  // `then` is called on the management's thread. What a get gives is the caller's to settle.
  using ThenQueue = std::function<void(QueueAnswer)>;
  virtual void ask(QueueId, QueueCall, ThenQueue then) { then({.status = QueueStatus::kGone}); }
  // Messages for a queue, in order. `then` is called on the management's thread once those that it
  // took are safe.
  using ThenPublished = std::function<void(PublishAnswer)>;
  enum class Arrival : std::uint8_t { kPublish, kTransfer };  // See broker/shard/transfer.h.
  virtual void publish_to(QueueId, std::vector<MessageRef>, Arrival, ThenPublished then) {
    then({.gone = true});
  }
  // Both: `then` is called on the management's thread.
  using ThenSlice = std::function<void(BrowseSlice)>;
  virtual void browse(QueueId, BrowseCall, ThenSlice then) { then({.gone = true}); }
  using ThenUnacked = std::function<void(UnackedList)>;
  virtual void unacked(ConnectionId, ChannelNumber, UnackedCall, ThenUnacked then) { then({}); }
  // Catalog::route(), with an invalid id for the queues that cannot be reached.
  virtual void route(const Vhost&, const Exchange&, const RoutedMessage&, std::vector<QueueId>&) {}
  // See broker/topology/exchange_queues.h, and broker/shard/history_replay.h.
  virtual RelayRoute route_delayed(const Exchange&, const Message&) { return {}; }
  virtual void replay_history(const BindingRecord&) {}

  // ---- shovels and federation links of this node ----
  // `then` is called on the management's thread.
  using ThenBridges = std::function<void(std::vector<BridgeStatus>)>;
  virtual void report_bridges(const ThenBridges& then) { then({}); }
  virtual void restart_bridge(const std::string& /*id*/) {}

  // Null: there are none to listen to.
  virtual EventFeed* events() { return nullptr; }
  // LogFeed::subscribe(). Null: there is no log.
  virtual std::shared_ptr<EventSubscription> follow_log(LogFilter, std::uint64_t /*backlog*/) {
    return nullptr;
  }
  // LiveFeed::subscribe()
  virtual std::shared_ptr<EventSubscription> follow_views(LiveRequest) { return nullptr; }

  // ---- the node ----
  // Ends it in good order, once the present request has been answered.
  virtual void stop_node() {}
  // While it does not serve clients (see stop_app()): why nothing but the node itself is answered.
  enum class App : std::uint8_t { kRunning, kStopped, kStarting };
  virtual App app() const { return App::kRunning; }
  // Is set while the start waits for other nodes.
  virtual std::optional<ClusterWait> cluster_wait() const { return std::nullopt; }
  // Why the last start failed; empty: it did not.
  virtual std::string start_failure() const { return {}; }
  // Listeners and connections go; the process stays and answers through the local socket.
  virtual void stop_app() {}
  virtual void start_app() {}
  // Leaves its cluster and forgets everything that is stored. `force`: without telling the other
  // nodes. Error: a sentence, below too. REQUIRES: App::kStopped, below too.
  virtual std::optional<std::string> reset(bool /*force*/, const ActorPtr&, const QueueLosses&) {
    return "the node is running";
  }
  // See broker/cluster/reset_losses.h. reset() records these losses in the audit log.
  virtual std::variant<QueueLosses, std::string> losses_of_reset() { return "the node is running"; }
  virtual std::variant<QueueLosses, std::string> losses_of_join() { return "the node is running"; }
  // Into the cluster of `node`; what is stored goes.
  virtual std::optional<std::string> join_cluster(const std::string& /*node*/, const ActorPtr&) {
    return "the node is running";
  }
  // See broker/cluster/recovering.h.
  virtual std::variant<MajorityLoss, std::string> look_at_majority() {
    return "the node is running";
  }
  virtual std::optional<std::string> recover_majority() { return "the node is running"; }
  // Server::turn_clients_away(), and the way back.
  virtual void turn_clients_away(const std::string& /*reason*/) {}
  virtual std::optional<std::string> let_clients_in() { return std::nullopt; }
  virtual bool lets_clients_in() const { return true; }
  // Server::is_stalled()
  virtual bool is_stalled() const { return false; }
  virtual std::vector<ActiveListener> listeners() const { return {}; }
  virtual AlarmState alarms() const { return {}; }
  // Raises it whatever is measured, until it is taken back.
  virtual void hold_alarm(AlarmedResource, bool /*on*/) {}
  // NodeStorage::space()
  virtual StorageSpace storage_space() const { return {}; }
  // Log::keep_files()
  virtual LogPosition keep_log_files(std::chrono::seconds) { return {}; }
  // Statistics::reset()
  virtual void reset_statistics() {}
  virtual std::uint64_t connection_count() const { return 0; }
  virtual std::chrono::system_clock::time_point wall_time() const {
    return std::chrono::system_clock::now();
  }
  std::int64_t wall_milliseconds() const {
    return wall_time().time_since_epoch() / std::chrono::milliseconds(1);
  }
  // Empty unless somebody collects them.
  virtual const Statistics& statistics() const;
  // `then` is called on the management's thread, once they have all that has happened until now.
  virtual void refresh_statistics(std::function<void()> then) { then(); }
  // With 320 CONNECTION_FORCED; nothing when it is gone already.
  virtual void close_connection(ConnectionId, std::string /*reason*/) {}
};

// For calculate(): false, and a line in the log, when it throws.
bool attempt(const std::function<void()>& work);

}  // namespace coney::management
