#include "mgmt-ui/rabbitmq/prometheus/metric_table.h"

namespace coney::management {
namespace {

using Type = Exposition::Type;

template <Column kColumn, typename Object>
double count(const Object& object) {
  return number(object.counts[kColumn]);
}
template <std::uint64_t QueueGauges::* kGauge>
double gauge(const QueueStats& queue) {
  return number(queue.gauges.*kGauge);
}
template <std::uint64_t ChannelGauges::* kGauge>
double channel_gauge(const ChannelStats& channel) {
  return number(channel.gauges.*kGauge);
}
template <std::uint64_t ConnectionCounters::* kCounter>
double counter(const ConnectionStats& connection) {
  return number(connection.last.counters.*kCounter);
}
template <typename Object>
double zero(const Object&) {
  return 0;
}

std::uint64_t unacknowledged_in_memory(const QueueStats& queue) {
  return std::min(queue.gauges.messages_unacknowledged, queue.gauges.messages_ram);
}

constexpr Metric<QueueStats> kQueueMetrics[] = {
    {"queue_coarse_metrics", "queue_messages_ready", Type::kGauge,
     "Messages ready for delivery to consumers", gauge<&QueueGauges::messages_ready>},
    {"queue_coarse_metrics", "queue_messages_unacked", Type::kGauge,
     "Messages delivered to consumers but not yet acknowledged",
     gauge<&QueueGauges::messages_unacknowledged>},
    {"queue_coarse_metrics", "queue_messages", Type::kGauge,
     "Sum of ready and unacknowledged messages in a queue",
     [](const QueueStats& queue) { return number(queue.gauges.messages()); }},
    {"queue_coarse_metrics", "queue_process_reductions_total", Type::kCounter,
     "Always 0: there are no Erlang processes", zero<QueueStats>},
    {"queue_metrics", "queue_consumers", Type::kGauge, "Consumers of a queue",
     [](const QueueStats& queue) { return number(queue.gauges.consumers); }},
    {"queue_metrics", "queue_consumer_capacity", Type::kGauge,
     "Fraction of the time in which consumers could accept ready messages",
     [](const QueueStats& queue) {
       return queue.gauges.consumers == 0 ? 0.0 : queue.consumer_capacity;
     },
     false},
    {"queue_metrics", "queue_consumer_utilisation", Type::kGauge,
     "Same as the consumer capacity, under its older name",
     [](const QueueStats& queue) {
       return queue.gauges.consumers == 0 ? 0.0 : queue.consumer_capacity;
     }},
    {"queue_metrics", "queue_process_memory_bytes", Type::kGauge,
     "Bytes of memory used by a queue, including its messages in memory",
     gauge<&QueueGauges::memory>},
    {"queue_metrics", "queue_messages_ram", Type::kGauge, "Messages of a queue that are in memory",
     gauge<&QueueGauges::messages_ram>},
    {"queue_metrics", "queue_messages_ram_bytes", Type::kGauge,
     "Size of a queue's message bodies in memory, in bytes",
     gauge<&QueueGauges::message_bytes_ram>},
    {"queue_metrics", "queue_messages_ready_ram", Type::kGauge,
     "Ready messages of a queue that are in memory",
     [](const QueueStats& queue) {
       return number(queue.gauges.messages_ram - unacknowledged_in_memory(queue));
     }},
    {"queue_metrics", "queue_messages_unacked_ram", Type::kGauge,
     "Unacknowledged messages of a queue that are in memory",
     [](const QueueStats& queue) { return number(unacknowledged_in_memory(queue)); }},
    {"queue_metrics", "queue_messages_persistent", Type::kGauge,
     "Messages of a queue that survive a restart", gauge<&QueueGauges::messages_persistent>},
    {"queue_metrics", "queue_messages_persistent_bytes", Type::kGauge,
     "Size of a queue's persistent message bodies, in bytes",
     gauge<&QueueGauges::message_bytes_persistent>, false},
    {"queue_metrics", "queue_messages_bytes", Type::kGauge,
     "Size of all message bodies in a queue, in bytes",
     [](const QueueStats& queue) { return number(queue.gauges.message_bytes()); }},
    {"queue_metrics", "queue_messages_ready_bytes", Type::kGauge,
     "Size of the bodies of a queue's ready messages, in bytes",
     gauge<&QueueGauges::message_bytes_ready>},
    {"queue_metrics", "queue_messages_unacked_bytes", Type::kGauge,
     "Size of the bodies of a queue's unacknowledged messages, in bytes",
     gauge<&QueueGauges::message_bytes_unacknowledged>},
    {"queue_metrics", "queue_head_message_timestamp", Type::kGauge,
     "Timestamp property of the message at the head of a queue, or 0 if there is none",
     gauge<&QueueGauges::head_message_timestamp>, false},
    {"queue_metrics", "stream_segments", Type::kCounter, "Segments that streams hold",
     gauge<&QueueGauges::segments>},
    {"queue_delivery_metrics", "queue_get_ack_total", Type::kCounter,
     "Messages fetched from a queue with basic.get in manual acknowledgement mode",
     count<kGet, QueueStats>, true, kGet},
    {"queue_delivery_metrics", "queue_get_total", Type::kCounter,
     "Messages fetched from a queue with basic.get in automatic acknowledgement mode",
     count<kGetNoAck, QueueStats>, true, kGetNoAck},
    {"queue_delivery_metrics", "queue_messages_delivered_ack_total", Type::kCounter,
     "Messages of a queue sent to consumers that acknowledge", count<kDeliver, QueueStats>, true,
     kDeliver},
    {"queue_delivery_metrics", "queue_messages_delivered_total", Type::kCounter,
     "Messages of a queue sent to consumers that do not acknowledge",
     count<kDeliverNoAck, QueueStats>, true, kDeliverNoAck},
    {"queue_delivery_metrics", "queue_messages_redelivered_total", Type::kCounter,
     "Messages redelivered from a queue", count<kRedeliver, QueueStats>, true, kRedeliver},
    {"queue_delivery_metrics", "queue_messages_acked_total", Type::kCounter,
     "Messages of a queue that were acknowledged", count<kAck, QueueStats>, true, kAck},
    {"queue_delivery_metrics", "queue_get_empty_total", Type::kCounter,
     "Calls of basic.get that found nothing in a queue", count<kGetEmpty, QueueStats>, true,
     kGetEmpty},
    {"queue_metrics", "queue_messages_published_total", Type::kCounter,
     "Messages that channels have put into a queue", count<kPublish, QueueStats>},
};

constexpr Metric<ChannelStats> kChannelMetrics[] = {
    {"channel_metrics", "channel_consumers", Type::kGauge, "Consumers of a channel",
     [](const ChannelStats& channel) { return number(channel.gauges.consumers); }},
    {"channel_metrics", "channel_messages_unacked", Type::kGauge,
     "Messages delivered on a channel but not yet acknowledged",
     channel_gauge<&ChannelGauges::messages_unacknowledged>},
    {"channel_metrics", "channel_messages_unconfirmed", Type::kGauge,
     "Messages published on a channel but not yet confirmed",
     channel_gauge<&ChannelGauges::messages_unconfirmed>},
    {"channel_metrics", "channel_messages_uncommitted", Type::kGauge,
     "Messages published in the open transaction of a channel",
     channel_gauge<&ChannelGauges::messages_uncommitted>},
    {"channel_metrics", "channel_acks_uncommitted", Type::kGauge,
     "Acknowledgements in the open transaction of a channel",
     channel_gauge<&ChannelGauges::acks_uncommitted>},
    {"channel_metrics", "consumer_prefetch", Type::kGauge,
     "Prefetch limit for each new consumer on a channel",
     [](const ChannelStats& channel) { return number(channel.gauges.prefetch_count); }},
    {"channel_metrics", "channel_prefetch", Type::kGauge,
     "Prefetch limit shared by all consumers on a channel (basic.qos, global)",
     [](const ChannelStats& channel) { return number(channel.gauges.global_prefetch_count); }},
    {"channel_exchange_metrics", "channel_messages_published_total", Type::kCounter,
     "Messages published on a channel", count<kPublish, ChannelStats>, true, kPublish},
    {"channel_exchange_metrics", "channel_messages_confirmed_total", Type::kCounter,
     "Messages published on a channel and confirmed", count<kConfirm, ChannelStats>, true,
     kConfirm},
    {"channel_exchange_metrics", "channel_messages_unroutable_returned_total", Type::kCounter,
     "Unroutable mandatory messages returned to the publisher on a channel",
     count<kReturnUnroutable, ChannelStats>, true, kReturnUnroutable},
    {"channel_exchange_metrics", "channel_messages_unroutable_dropped_total", Type::kCounter,
     "Unroutable messages published on a channel and dropped", count<kDropUnroutable, ChannelStats>,
     true, kDropUnroutable},
    {"channel_process_metrics", "channel_process_reductions_total", Type::kCounter,
     "Always 0: there are no Erlang processes", zero<ChannelStats>},
    {"channel_queue_metrics", "channel_get_ack_total", Type::kCounter,
     "Messages fetched on a channel with basic.get in manual acknowledgement mode",
     count<kGet, ChannelStats>, true, kGet},
    {"channel_queue_metrics", "channel_get_total", Type::kCounter,
     "Messages fetched on a channel with basic.get in automatic acknowledgement mode",
     count<kGetNoAck, ChannelStats>, true, kGetNoAck},
    {"channel_queue_metrics", "channel_messages_delivered_ack_total", Type::kCounter,
     "Messages sent to consumers of a channel that acknowledge", count<kDeliver, ChannelStats>,
     true, kDeliver},
    {"channel_queue_metrics", "channel_messages_delivered_total", Type::kCounter,
     "Messages sent to consumers of a channel that do not acknowledge",
     count<kDeliverNoAck, ChannelStats>, true, kDeliverNoAck},
    {"channel_queue_metrics", "channel_messages_redelivered_total", Type::kCounter,
     "Messages redelivered on a channel", count<kRedeliver, ChannelStats>, true, kRedeliver},
    {"channel_queue_metrics", "channel_messages_acked_total", Type::kCounter,
     "Messages that a channel has acknowledged", count<kAck, ChannelStats>, true, kAck},
    {"channel_queue_metrics", "channel_get_empty_total", Type::kCounter,
     "Calls of basic.get on a channel that found nothing", count<kGetEmpty, ChannelStats>, true,
     kGetEmpty},
};

constexpr Metric<ConnectionStats> kConnectionMetrics[] = {
    {"connection_coarse_metrics", "connection_incoming_bytes_total", Type::kCounter,
     "Bytes read from a connection's socket", counter<&ConnectionCounters::recv_oct>, true,
     kRecvOct},
    {"connection_coarse_metrics", "connection_outgoing_bytes_total", Type::kCounter,
     "Bytes written to a connection's socket", counter<&ConnectionCounters::send_oct>, true,
     kSendOct},
    {"connection_coarse_metrics", "connection_process_reductions_total", Type::kCounter,
     "Always 0: there are no Erlang processes", zero<ConnectionStats>},
    {"connection_metrics", "connection_incoming_packets_total", Type::kCounter,
     "Reads from a connection's socket", counter<&ConnectionCounters::recv_cnt>},
    {"connection_metrics", "connection_outgoing_packets_total", Type::kCounter,
     "Writes to a connection's socket", counter<&ConnectionCounters::send_cnt>},
    {"connection_metrics", "connection_pending_packets", Type::kGauge,
     "Bytes waiting to be written to a connection's socket",
     [](const ConnectionStats& connection) { return number(connection.last.send_pend); }},
    {"connection_metrics", "connection_channels", Type::kGauge, "Channels of a connection",
     [](const ConnectionStats& connection) { return number(connection.last.channels); }},
};

constexpr Metric<ExchangeStats> kExchangeMetrics[] = {
    {"exchange_metrics", "exchange_messages_published_total", Type::kCounter,
     "Messages published to an exchange",
     [](const ExchangeStats& exchange) { return number(exchange.publish_in); }},
};

// ---- the node ----

template <Column kColumn>
double total(const Statistics& statistics) {
  return number(statistics.own().node().totals[kColumn]);
}
template <NodeStats::Column kColumn>
double node_value(const Statistics& statistics) {
  return number(statistics.node().value(kColumn));
}
template <NodeStats::Column kColumn>
double io_seconds(const Statistics& statistics) {
  return number(statistics.node().value(kColumn)) / 1e6;
}
const NodeSample& sample_of(const Statistics& statistics) {
  return statistics.node().last();
}

constexpr double kMostThreads = 1'048'576;
constexpr double kNetTick = 60;
constexpr double kMillisecondsPerSecond = 1000;

constexpr Metric<Statistics> kNodeMetrics[] = {
    {"connection_churn_metrics", "connections_opened_total", Type::kCounter,
     "Connections opened since the start", total<kConnectionCreated>},
    {"connection_churn_metrics", "connections_closed_total", Type::kCounter,
     "Connections closed since the start", total<kConnectionClosed>},
    {"connection_churn_metrics", "channels_opened_total", Type::kCounter,
     "Channels opened since the start", total<kChannelCreated>},
    {"connection_churn_metrics", "channels_closed_total", Type::kCounter,
     "Channels closed since the start", total<kChannelClosed>},
    {"connection_churn_metrics", "queues_declared_total", Type::kCounter,
     "Queue declarations since the start, including those of existing queues",
     total<kQueueDeclared>},
    {"connection_churn_metrics", "queues_created_total", Type::kCounter,
     "Queues created since the start", total<kQueueCreated>},
    {"connection_churn_metrics", "queues_deleted_total", Type::kCounter,
     "Queues deleted since the start", total<kQueueDeleted>},
    {"node_coarse_metrics", "process_open_fds", Type::kGauge, "File descriptors in use",
     node_value<NodeStats::kFdUsed>},
    {"node_coarse_metrics", "process_resident_memory_bytes", Type::kGauge,
     "Bytes of memory used by the process", node_value<NodeStats::kMemUsed>},
    {"node_coarse_metrics", "disk_space_available_bytes", Type::kGauge,
     "Free bytes on the disk of the data directory", node_value<NodeStats::kDiskFree>},
    {"node_coarse_metrics", "erlang_processes_used", Type::kGauge, "Threads of the process",
     node_value<NodeStats::kProcUsed>},
    {"node_coarse_metrics", "erlang_gc_runs_total", Type::kCounter,
     "Always 0: Coney has no garbage collector", zero<Statistics>},
    {"node_coarse_metrics", "erlang_gc_reclaimed_bytes_total", Type::kCounter,
     "Always 0: Coney has no garbage collector", zero<Statistics>},
    {"node_coarse_metrics", "erlang_scheduler_context_switches_total", Type::kCounter,
     "Context switches of the process", node_value<NodeStats::kContextSwitches>},
    {"node_metrics", "process_max_fds", Type::kGauge, "File descriptors that the process may use",
     [](const Statistics& statistics) { return number(sample_of(statistics).fd_total); }},
    {"node_metrics", "resident_memory_limit_bytes", Type::kGauge,
     "Memory use above which the memory alarm is raised",
     [](const Statistics& statistics) {
       return number(sample_of(statistics).resources.memory_limit);
     }},
    {"node_metrics", "disk_space_available_limit_bytes", Type::kGauge,
     "Free disk space below which the disk alarm is raised",
     [](const Statistics& statistics) {
       return number(sample_of(statistics).resources.disk_free_limit);
     }},
    {"node_metrics", "erlang_processes_limit", Type::kGauge, "Threads that the process may have",
     [](const Statistics&) { return kMostThreads; }},
    {"node_metrics", "erlang_scheduler_run_queue", Type::kGauge,
     "Threads of the machine that are ready to run",
     [](const Statistics& statistics) { return number(sample_of(statistics).run_queue); }},
    {"node_metrics", "erlang_net_ticktime_seconds", Type::kGauge,
     "Heartbeat interval between cluster nodes, in seconds",
     [](const Statistics&) { return kNetTick; }},
    {"node_metrics", "erlang_uptime_seconds", Type::kGauge, "Seconds since the node's start",
     [](const Statistics& statistics) {
       return number(statistics.uptime()) / kMillisecondsPerSecond;
     }},
    {"node_persister_metrics", "io_read_ops_total", Type::kCounter, "Reads of log and segments",
     node_value<NodeStats::kIoReadCount>},
    {"node_persister_metrics", "io_read_bytes_total", Type::kCounter,
     "Bytes read from log and segments", node_value<NodeStats::kIoReadBytes>},
    {"node_persister_metrics", "io_write_ops_total", Type::kCounter, "Writes of log and segments",
     node_value<NodeStats::kIoWriteCount>},
    {"node_persister_metrics", "io_write_bytes_total", Type::kCounter,
     "Bytes written to log and segments", node_value<NodeStats::kIoWriteBytes>},
    {"node_persister_metrics", "io_sync_ops_total", Type::kCounter, "Syncs of log and segments",
     node_value<NodeStats::kIoSyncCount>},
    {"node_persister_metrics", "io_read_time_seconds_total", Type::kCounter, "Time that reads took",
     io_seconds<NodeStats::kIoReadTime>},
    {"node_persister_metrics", "io_write_time_seconds_total", Type::kCounter,
     "Time that writes took", io_seconds<NodeStats::kIoWriteTime>},
    {"node_persister_metrics", "io_sync_time_seconds_total", Type::kCounter, "Time that syncs took",
     io_seconds<NodeStats::kIoSyncTime>},
    {"node_persister_metrics", "msg_store_read_total", Type::kCounter,
     "Messages read back from segments", total<kDiskReads>},
    {"node_persister_metrics", "msg_store_write_total", Type::kCounter,
     "Messages written to the log", total<kDiskWrites>},
};

}  // namespace

std::span<const Metric<QueueStats>> queue_metrics() {
  return kQueueMetrics;
}
std::span<const Metric<ChannelStats>> channel_metrics() {
  return kChannelMetrics;
}
std::span<const Metric<ConnectionStats>> connection_metrics() {
  return kConnectionMetrics;
}
std::span<const Metric<ExchangeStats>> exchange_metrics() {
  return kExchangeMetrics;
}
std::span<const Metric<Statistics>> node_metrics() {
  return kNodeMetrics;
}

}  // namespace coney::management
