#pragma once
// What the shards have told, by object, with its history: what the API shows of queues, exchanges,
// connections, channels and consumers beside their definitions, and the sums over them. Used by the
// management's thread. Pointers live until the next apply().
//
// A queue or an exchange that has never been used has no row: its numbers are 0. A hidden queue has
// a row for the sake of its replicas, but is in no list and no sum.

#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "broker/model/stats/stats_event.h"
#include "broker/topology/catalog.h"
#include "mgmt-ui/views/stats/counts.h"
#include "mgmt-ui/views/stats/history.h"
#include "mgmt-ui/views/stats/protocol_sums.h"
#include "mgmt-ui/views/stats/queue_activity.h"
#include "mgmt-ui/views/stats/shown_queues.h"
#include "mgmt-ui/views/stats/stream_client_stats.h"
#include "mgmt-ui/views/stats/traffic_tables.h"
#include "mgmt-ui/views/stats/unroutable_table.h"

namespace coney::management {

struct QueueStats {
  std::shared_ptr<const QueueRecord> record;
  QueueCounts counts{};
  QueueGauges gauges;
  std::array<std::uint64_t, 4> dead_letters{};  // in the order of DeathReason
  double consumer_capacity = 0;                 // of the time, could be delivered at once
  Millisecond changed_at = 0;
  std::unique_ptr<History> history;  // kQueueColumns wide; null: all was 0 ever since
  std::unique_ptr<History> deaths;   // of dead_letters; null: none ever since
};

struct ExchangeStats {
  std::shared_ptr<const ExchangeRecord> record;
  std::uint64_t publish_in = 0, publish_out = 0;
  std::unique_ptr<History> history;  // publish_in, publish_out
};

struct ConnectionStats {
  ConnectionId id;
  std::shared_ptr<const ConnectionFacts> facts;
  ConnectionUpdate last;
  Millisecond changed_at = 0;
  std::unique_ptr<History> history;                 // recv_oct, send_oct
  std::shared_ptr<const StreamClientStats> stream;  // Is null until a stream client has reported.
};

struct ChannelStats {
  ChannelId id;
  const ConnectionStats* connection = nullptr;
  MessageCounts counts{};
  std::uint64_t routed = 0;
  ChannelGauges gauges;
  Millisecond changed_at = 0;
  std::unique_ptr<History> history;  // kMessageColumns wide
  // The last report of a session of AMQP 1.0, with its outgoing links sorted by their consumers.
  std::unique_ptr<const SessionState> session;
};

struct ConsumerStats {
  ConsumerKey key;
  std::shared_ptr<const ConsumerFacts> facts;
  const ConnectionStats* connection = nullptr;
};

// Whether operators see the connection's channels. A hidden channel is in no list and no count of
// channels, but its messages are in the sums.
bool shows_channels(const ConnectionFacts& connection);
// Each session of such a connection is shown as a channel too.
inline bool is_amqp10(const ConnectionFacts& connection) {
  return connection.protocol == ClientProtocol::kAmqp10;
}
inline bool is_stream_client(const ConnectionFacts& connection) {
  return connection.protocol == ClientProtocol::kStream;
}
// The messages that an MQTT QoS 0 queue has lost to its limit; 0 for other queues.
std::uint64_t qos0_dropped(const QueueStats& queue);

// Of a replicated queue's consumer: with the id that the queue has on this node.
std::shared_ptr<const ConsumerFacts> with_present_queue(
    const std::shared_ptr<const ConsumerFacts>& facts, const Catalog& catalog);

// Sums; they only grow but for kReady, kUnacknowledged and kHeld.
struct TotalStats {
  TotalStats(std::size_t width, HistoryBudget& budget) : history(kGlobalPlan, width, budget) {}
  Totals totals{};
  History history;
  std::map<NodeNumber, Totals> of_clients;  // of each node in its present run; 0: of this one
  bool had_queues = false;                  // some queue of it has been used
  bool had_connections = false;
};

class StatsTables {
 public:
  static constexpr std::size_t kHistoryBytes = std::size_t{128} << 20;
  // RabbitMQ says nothing of a queue's messages before it is so old.
  static constexpr Millisecond kFirstStats = 5000;
  // Unchanged for so long it is idle.
  static constexpr Millisecond kIdleAfter = 5000;

  // Beyond so many connections or queues, those of MQTT get only the samples that a rate needs.
  static constexpr std::size_t kMostLongHistories = 500;

  enum class Histories : std::uint8_t { kOfAll, kOfSums };
  explicit StatsTables(std::size_t history_bytes = kHistoryBytes,
                       Histories histories = Histories::kOfAll)
      : histories_(histories), budget_(history_bytes) {}
  StatsTables(const StatsTables&) = delete;
  StatsTables& operator=(const StatsTables&) = delete;

  // Deliveries are summed by the types that their queues have in this catalog.
  void look_up_queues_in(const Catalog& catalog) { catalog_ = &catalog; }
  // For the tables of a single node, whose clients also use the queues of other nodes, and whose
  // queues also serve the clients of other nodes. `all` must outlive this.
  void belong_to(const StatsTables& all) { all_ = &all; }

  void apply(std::span<const StatsEvent> events, Millisecond now);
  // What another node had when its link came. It has not happened now: no rate shows it.
  void catch_up(std::span<const StatsEvent> events, Millisecond now);
  // What the clients of that node have done since it started, also while nothing was heard of it.
  using ClientSums = std::map<std::string, Totals, std::less<>>;  // by vhost
  void catch_up(NodeNumber node, const ClientSums& sums);
  ClientSums client_sums() const;  // of this node
  // Its queues and its clients.
  void forget(NodeNumber node);
  // What the queue holds counts no more; what it has done does.
  void forget_gauges(QueueId id);
  // A queue that becomes a replicated one gets another id on most nodes.
  void find_queues_of_consumers(const Catalog& catalog);
  // Once a second: samples the sums.
  void sample(Millisecond now);
  // Once a minute or so: forgets what is not in the catalog any more, and long histories of what
  // is idle.
  void sweep(const Catalog& catalog, Millisecond now);
  // Rates and samples begin anew; what was counted stays.
  void forget_histories();
  // Tables with all histories collect these two, so their owner has to take them regularly.
  QueueFlows take_flows() { return std::exchange(flows_, {}); }
  std::vector<NewLeader> take_new_leaders() { return std::exchange(new_leaders_, {}); }

  // ---- queues and exchanges: null when there is nothing to tell ----
  const QueueStats* find(QueueId id) const;
  template <typename Visit>
  void for_each_queue(Visit&& visit) const {
    for (const auto& [id, queue] : queues_) {
      if (!is_hidden(*queue.record)) visit(queue);
    }
  }
  const ExchangeStats* find_exchange(std::string_view vhost, std::string_view name) const;
  // When a queue was declared that has not been used; none: it is used, or was there at the start.
  std::optional<Millisecond> opened_at(QueueId id) const;
  // Whether the counts of some queues of the shard, or of any, are not known yet after a restart.
  bool restoring(ShardId shard) const { return restoring_.contains(shard); }
  bool restoring() const { return !restoring_.empty(); }

  // ---- connections, channels, consumers: in the order of lists ----
  // Those of different nodes may have the same name.
  using ConnectionsByName = std::multimap<std::string_view, const ConnectionStats*>;
  const ConnectionsByName& connections() const { return connections_by_name_; }
  const ConnectionStats* find_connection(std::string_view name) const;
  const ConnectionStats* find(ConnectionId id) const;
  const ChannelStats* find(ChannelId id) const;
  std::vector<const ChannelStats*> channels() const;
  std::vector<const ChannelStats*> channels_of(ConnectionId id) const;
  // "127.0.0.1:56789 -> 127.0.0.1:5672 (1)"
  const ChannelStats* find_channel(std::string_view name) const;
  std::size_t channel_count() const { return channels_.size() - hidden_channels_; }
  std::vector<ConsumerStats> consumers() const;
  std::vector<ConsumerStats> consumers_of(QueueId queue) const;
  std::vector<ConsumerStats> consumers_of(ChannelId channel) const;
  std::size_t consumer_count() const;
  // Returns null unless the consumer is a link of AMQP 1.0 that its session has reported.
  const LinkState* find_link(const ConsumerKey& consumer) const;
  // Whether any node has had a client of AMQP 1.0 since this one started.
  bool has_seen_amqp10() const { return all_->has_seen_amqp10_; }
  // These two are the same for the stream protocol.
  const SubscriptionStats* find_subscription(const ConsumerKey& consumer) const;
  bool has_seen_stream_clients() const { return all_->has_seen_stream_clients_; }
  const UnroutableTable& unroutable() const { return unroutable_; }

  template <typename Visit>
  void for_each_channel(Visit&& visit) const {
    for (const auto& [id, channel] : channels_) {
      if (shows_channels(*channel.connection->facts)) visit(channel);
    }
  }
  template <typename Visit>
  void for_each_exchange(Visit&& visit) const {
    for (const auto& [key, exchange] : exchanges_) visit(exchange);
  }

  // ---- sums; all only grow ----
  // What has gone to clients of AMQP 0-9-1 and STOMP. The queues count this, but they cannot tell
  // the consumers of other protocols apart. So the channels take over once there are any.
  const DeliveriesByType& amqp091_deliveries() const { return amqp091_deliveries_; }
  const ShardCounters& shard_totals() const { return shard_totals_; }
  // These two leave out clients of MQTT, AMQP 1.0 and the stream protocol.
  std::uint64_t published_for_confirm() const { return published_for_confirm_; }
  std::uint64_t routed() const { return routed_; }
  const MqttSums& mqtt() const { return mqtt_; }
  const ProtocolSums& amqp10() const { return amqp10_; }
  const ProtocolSums& stream_clients() const { return stream_clients_; }
  const TotalStats& node() const { return node_; }
  const TotalStats* find_vhost(std::string_view name) const;  // null: nothing to tell

  const TrafficTables& traffic() const { return traffic_; }

  const HistoryBudget& budget() const { return budget_; }

 private:
  struct IdHash {
    template <typename Tag>
    std::size_t operator()(const SlotId<Tag>& id) const {
      return (std::size_t{id.slot} << 8 | static_cast<std::size_t>(id.shard)) ^
             std::size_t{id.generation} << 40;
    }
  };

  void take(const QueueOpened& event);
  void take(const QueueUpdate& event);
  void take(const QueueGone& event);
  void take(const ExchangeUpdate& event);
  void take(const ConnectionOpened& event);
  void take(const ConnectionUpdate& event);
  void take(const ConnectionClosed& event);
  void take(const ChannelOpened& event);
  void take(const ChannelUpdate& event);
  void take(const ChannelClosed& event);
  void take(const SessionUpdate& event);
  void take(const StreamClientUpdate& event);
  void take(const TrafficUpdate& event);
  void take(const UnroutableUpdate& event);
  void take(const ConsumerOpened& event);
  void take(const ConsumerClosed& event);
  void take(const ShardRestoring& event) { restoring_.insert(event.id); }
  void take(const ShardRestored& event) { restoring_.erase(event.id); }
  void take(const ShardUpdate& event);

  void update(QueueStats& queue, const QueueUpdate& event);
  void note_flow(const auto& event, const QueueCounts& before);
  TotalStats& vhost(std::string_view name);
  void add(std::string_view vhost_name, Column column, std::uint64_t before, std::uint64_t now);
  void add(const ConnectionStats& client, Column column, std::uint64_t before, std::uint64_t now);
  void add(const ShardCounters& now, const ShardCounters& before);
  void count(ConnectionStats& connection, const ConnectionCounters& counters);
  void count(ChannelStats& channel, const MessageCounts& counts);
  void count_for_protocol(ChannelStats& channel, const ChannelCounters& counters, bool confirms);
  ProtocolSums* sums_of(ClientProtocol protocol);
  std::string_view type_of_source(const ConnectionStats& client, ChannelId channel,
                                  const DeliveryTraffic& traffic) const;
  void count_deliveries(const ConnectionStats& client, const TrafficUpdate& event);
  void count(const QueueRecord& record, const QueueCounts& before, const QueueCounts& now);
  void count(const QueueRecord& record, const QueueGauges& before, const QueueGauges& now);
  void record(std::unique_ptr<History>& history, std::span<const std::uint64_t> values,
              HistoryPlan plan = kBasicPlan);
  bool channels_count_deliveries() const { return has_seen_amqp10() || has_seen_stream_clients(); }
  Second seconds() const { return now_ / 1000; }

  const Histories histories_;
  const Catalog* catalog_ = nullptr;
  const StatsTables* all_ = this;
  bool catches_up_ = false;
  bool has_seen_amqp10_ = false, has_seen_stream_clients_ = false;
  HistoryBudget budget_;
  Millisecond now_ = 0;
  std::unordered_map<QueueId, QueueStats, IdHash> queues_;
  std::unordered_map<QueueId, Millisecond, IdHash> opened_at_;  // of unused queues
  std::unordered_map<std::string, ExchangeStats> exchanges_;    // by vhost, a zero byte and name
  std::unordered_map<ConnectionId, std::unique_ptr<ConnectionStats>, IdHash> connections_;
  ConnectionsByName connections_by_name_;
  std::map<ChannelId, ChannelStats> channels_;
  std::size_t hidden_channels_ = 0;
  std::map<ConsumerKey, std::shared_ptr<const ConsumerFacts>> consumers_;
  std::set<std::pair<QueueId, ConsumerKey>> consumers_by_queue_;
  UnroutableTable unroutable_;
  std::map<ShardId, ShardUpdate> shards_;
  std::set<ShardId> restoring_;
  ShardCounters shard_totals_;
  DeliveriesByType amqp091_deliveries_;
  std::uint64_t published_for_confirm_ = 0, routed_ = 0;
  MqttSums mqtt_;
  ProtocolSums amqp10_, stream_clients_;
  std::map<std::string, std::unique_ptr<TotalStats>, std::less<>> vhosts_;
  TotalStats node_{kColumns, budget_};
  TrafficTables traffic_;
  QueueFlows flows_;
  std::vector<NewLeader> new_leaders_;
};

}  // namespace coney::management
