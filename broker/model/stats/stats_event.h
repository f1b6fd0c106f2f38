#pragma once
// What a shard tells of its objects (stats_receiver.h): values, safe to keep and to read on any
// thread. Counters are those since the object was made, unless a comment says otherwise.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "amqp/table.h"
#include "broker/base/ids.h"
#include "broker/base/transport/peer_identity.h"
#include "broker/model/stats/client_protocol.h"
#include "broker/model/stats/counters.h"
#include "broker/model/stats/delivery_report.h"
#include "broker/model/stats/replica_state.h"
#include "broker/model/stats/session_state.h"
#include "broker/model/stats/shard_counters.h"
#include "broker/model/stats/stream_client_state.h"
#include "broker/model/stats/unroutable.h"

namespace coney {

// ---- queues ----

// A queue has been declared; told at once.
struct QueueOpened {
  QueueId id;
};
struct PriorityCount {
  std::uint8_t priority = 0;
  std::uint64_t messages = 0;
  bool operator==(const PriorityCount&) const = default;
};
struct QueueGauges {
  std::uint64_t messages_ready = 0;
  std::uint64_t messages_unacknowledged = 0;
  std::uint64_t messages_persistent = 0;  // of both
  std::uint64_t messages_ram = 0;         // whose content is in memory, of both
  std::uint64_t message_bytes_ready = 0;
  std::uint64_t message_bytes_unacknowledged = 0;
  std::uint64_t message_bytes_persistent = 0;
  std::uint64_t message_bytes_ram = 0;
  std::uint64_t memory = 0;                  // bytes, what is kept for the queue itself included
  std::uint64_t head_message_timestamp = 0;  // seconds since 1970; 0: there is none
  std::uint64_t segments = 0;                // of a stream: files' worth of chunks
  std::uint64_t first_timestamp = 0;         // of a stream: milliseconds since 1970
  std::uint64_t first_offset = 0, next_offset = 0;  // of a stream: what it holds lies in between
  // When the oldest ready message came, by steady_time(); 0: there is none, or nobody knows.
  std::uint64_t oldest_ready_at = 0;
  std::uint32_t consumers = 0;
  bool serves = true;      // what is ready could be delivered at once, or nothing is ready
  bool restoring = false;  // its users wait for what a restart brings
  bool paused = false;
  std::optional<ConsumerKey> active_consumer;  // of a queue with a single active consumer
  NodeNumber leader{};                         // of a queue that several nodes have; 0: of others
  NodeNumber behind{};      // of these, one that can be reached and lacks much of it; 0: none does
  bool votes_here = false;  // ReplicaCensus::votes_here(). It is not sent to other nodes.
  // The last report of a leader. It is empty if there was none, or if the leader runs 0.3.0.
  std::vector<ReplicaState> replicas{};
  // When the queue last continued without a majority of its replicas, in milliseconds since 1970; 0
  // if no such time is known.
  std::uint64_t majority_lost_at = 0;
  // Has one element if the queue has rules, and otherwise takes less memory than an optional.
  std::vector<DeliveryReport> delivery{};
  // The rest is of quorum queues, except for messages_delayed.
  std::uint64_t messages_dlx = 0;  // At-least-once dead letters that have not arrived.
  std::uint64_t message_bytes_dlx = 0;
  std::uint64_t messages_delayed = 0;  // These wait for a retry or a delivery time.
  std::uint64_t messages_ready_returned = 0;
  std::vector<PriorityCount> messages_by_priority{};  // Ready, and not returned.

  // Messages that the queue holds, and that are neither ready nor unacknowledged.
  std::uint64_t messages_held() const { return messages_dlx + messages_delayed; }
  std::uint64_t messages() const {
    return messages_ready + messages_unacknowledged + messages_held();
  }
  std::uint64_t message_bytes() const {
    return message_bytes_ready + message_bytes_unacknowledged + message_bytes_dlx;
  }
  bool operator==(const QueueGauges&) const = default;
};
struct QueueUpdate {
  QueueId id;
  std::shared_ptr<const QueueRecord> record;
  QueueCounters counters;
  QueueGauges gauges;
  // Of a replicated queue, which each node tells of under an id of its own; 0: it is none.
  StoredQueueId replicated{};
};
struct QueueGone {
  QueueId id;
  std::shared_ptr<const QueueRecord> record;
  QueueCounters counters;
};

// What has come since the last time.
struct ExchangeUpdate {
  std::shared_ptr<const ExchangeRecord> record;
  std::uint64_t publish_in = 0;
  std::uint64_t publish_out = 0;
};

// ---- connections ----

// What stays as it is while the connection is open.
struct ConnectionFacts {
  std::string name;
  std::string user;
  std::string vhost;
  std::string auth_mechanism;
  std::string host;  // the broker's end
  std::string peer_host;
  std::uint16_t port = 0;
  std::uint16_t peer_port = 0;
  std::uint16_t channel_max = 0;
  std::uint16_t timeout = 0;  // heartbeats, seconds
  std::uint32_t frame_max = 0;
  std::uint64_t connected_at = 0;  // milliseconds since 1970
  std::shared_ptr<const amqp::Table> client_properties;
  std::shared_ptr<const PeerIdentity> tls;  // Null without TLS.
  ClientProtocol protocol{};
  bool is_websocket = false;
  std::string session_id{};    // Of STOMP.
  std::string container_id{};  // Of AMQP 1.0.
  // Of a shovel or a link of this node, whose name has no addresses.
  bool is_direct() const { return name.starts_with('<'); }
};
enum class ConnectionState : std::uint8_t {
  kRunning,
  kBlocking,  // an alarm is on, it has not published yet
  kBlocked,   // an alarm is on, it is not read
  kFlow,      // it publishes faster than queues or the disk take it
};
// It is open; told at once.
struct ConnectionOpened {
  ConnectionId id;
  std::shared_ptr<const ConnectionFacts> facts;
};
struct ConnectionUpdate {
  ConnectionId id;
  ConnectionCounters counters;
  ConnectionState state{};
  std::uint32_t channels = 0;
  std::uint64_t send_pend = 0;  // bytes that wait for the socket
};
// Of a connection of the stream protocol, whenever its state has changed. Its messages are also
// counted by its channel, one by one and not by runs, and its subscriptions are also consumers.
struct StreamClientUpdate {
  ConnectionId id;
  StreamClientState state;
};
// One side has said that it is over; the socket may stay a little longer.
struct ConnectionClosed {
  ConnectionId id;
  ConnectionCounters counters;
};

// ---- channels ----

struct ChannelId {
  ConnectionId connection;
  ChannelNumber number = 0;
  friend auto operator<=>(const ChannelId&, const ChannelId&) = default;
};
struct ChannelOpened {
  ChannelId id;
};
struct ChannelGauges {
  std::uint64_t messages_unacknowledged = 0;
  std::uint64_t messages_unconfirmed = 0;
  std::uint64_t messages_uncommitted = 0;
  std::uint64_t acks_uncommitted = 0;
  std::uint32_t consumers = 0;
  std::uint32_t prefetch_count = 0;
  std::uint32_t global_prefetch_count = 0;
  bool confirm = false;
  bool transactional = false;
  bool closing = false;
  bool operator==(const ChannelGauges&) const = default;
};
struct ChannelUpdate {
  ChannelId id;
  ChannelCounters counters;
  ChannelGauges gauges;
};
struct ChannelClosed {
  ChannelId id;
  ChannelCounters counters;
};
// The channel is a session of AMQP 1.0.
struct SessionUpdate {
  ChannelId id;
  SessionState state;
};
// What it published that fitted no queue, since the last time.
struct UnroutableUpdate {
  ChannelId id;
  Unroutable messages;
};

// What has come since the last time, of a channel that has published or got anything.
struct PublishTraffic {
  std::shared_ptr<const ExchangeRecord> exchange;
  QueueId queue;  // where the exchange brought it; invalid: all that was published there
  std::uint64_t messages = 0;
};
struct DeliveryTraffic {
  QueueId queue;
  DeliveryCounters counters;
};
struct TrafficUpdate {
  ChannelId id;
  std::vector<PublishTraffic> publishes;
  std::vector<DeliveryTraffic> deliveries;
};

// ---- consumers ----

struct ConsumerFacts {
  std::string tag;
  QueueId queue;
  std::string queue_name;
  std::string vhost;
  amqp::Table arguments;
  std::uint32_t prefetch_count = 0;
  bool ack_required = true;
  bool exclusive = false;
  std::optional<std::int64_t> timeout;  // x-consumer-timeout, milliseconds
};
struct ConsumerOpened {
  ConsumerKey key;
  std::shared_ptr<const ConsumerFacts> facts;
};
struct ConsumerClosed {
  ConsumerKey key;
};

// ---- the shard ----

// Nothing is known yet of the queues that a restart brings; the first that is told.
struct ShardRestoring {
  ShardId id{};
};
// All of them have been told.
struct ShardRestored {
  ShardId id{};
};
struct ShardUpdate {
  ShardId id{};
  ChurnCounters churn;
  ShardCounters counters;
  std::uint64_t disk_writes = 0;  // messages
  std::uint64_t disk_reads = 0;
};

// Between nodes the place in this list says what it is: new ones come last.
using StatsEvent =
    std::variant<QueueOpened, QueueUpdate, QueueGone, ExchangeUpdate, ConnectionOpened,
                 ConnectionUpdate, ConnectionClosed, ChannelOpened, ChannelUpdate, ChannelClosed,
                 TrafficUpdate, UnroutableUpdate, ConsumerOpened, ConsumerClosed, ShardRestoring,
                 ShardRestored, ShardUpdate, SessionUpdate, StreamClientUpdate>;

}  // namespace coney
