#include "mgmt-ui/rabbitmq/prometheus/node_exposition.h"

#include <fmt/format.h>

#include <array>

#include "broker/protocols/mqtt/state/mqtt_queues.h"
#include "broker/topology/cluster_name.h"
#include "mgmt-ui/rabbitmq/prometheus/protocol_exposition.h"
#include "mgmt-ui/rabbitmq/prometheus/scope.h"
#include "mgmt-ui/views/stats/memory_parts.h"
#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management {
namespace {

using Type = Exposition::Type;

constexpr Label kProtocol{"protocol", "amqp091"};

void write_one(Exposition& out, std::string_view name, Type type, std::string_view help,
               double value, std::span<const Label> labels = {}) {
  out.family(name, type, help);
  out.sample_with(labels, value);
}

std::size_t queues_in_scope(const Call& call) {
  if (&scraped(call) == &tables(call)) return call.directory.queues().size();
  std::size_t count = 0;
  for (const QueueEntry& entry : call.directory.queues())
    count += is_scraped(call, *entry.queue) ? 1 : 0;
  return count;
}

}  // namespace

std::string_view queue_type_label(QueueType type) {
  switch (type) {
    case QueueType::kQuorum:
      return "rabbit_quorum_queue";
    case QueueType::kStream:
      return "rabbit_stream_queue";
    default:
      return "rabbit_classic_queue";
  }
}

void write_object_counts(Exposition& out, const Call& call) {
  write_one(out, "rabbitmq_connections", Type::kGauge, "Open connections",
            number(scraped(call).connections().size()));
  write_one(out, "rabbitmq_channels", Type::kGauge, "Open channels",
            number(scraped(call).channel_count()));
  write_one(out, "rabbitmq_consumers", Type::kGauge, "Consumers of all queues",
            number(scraped(call).consumer_count()));
  write_one(out, "rabbitmq_queues", Type::kGauge, "Queues that exist",
            number(queues_in_scope(call)));
}

void write_info(Exposition& out, const Call& call, std::string_view endpoint) {
  const Config& config = call.config();
  const std::array<Label, 4> build{{{"rabbitmq_version", config.server_version},
                                    {"prometheus_plugin_version", config.server_version},
                                    {"prometheus_client_version", CONEY_VERSION},
                                    {"erlang_version", "0.0"}}};
  write_one(out, "rabbitmq_build_info", Type::kUntyped,
            "Broker version and compatibility information", 1, build);
  const std::string cluster = cluster_name(call.catalog(), call.config());
  const std::array<Label, 4> identity{{{"rabbitmq_node", config.node_name},
                                       {"rabbitmq_cluster", cluster},
                                       {"rabbitmq_cluster_permanent_id", cluster},
                                       {"rabbitmq_endpoint", endpoint}}};
  write_one(out, "rabbitmq_identity_info", Type::kUntyped, "Node and cluster identity", 1,
            identity);
}

// ---- by protocol, and by type of queue ----

namespace {

void write_dead_letters(Exposition& out, const Call& call) {
  constexpr std::pair<std::string_view, std::string_view> kReasons[] = {
      {"rejected", "Messages dead-lettered because a client rejected them"},
      {"expired", "Messages dead-lettered because they expired"},
      {"maxlen", "Messages dead-lettered because a queue exceeded its length limit"},
      {"delivery_limit", "Messages dead-lettered because they exceeded the delivery limit"}};
  const auto& counts = scraped(call).shard_totals().dead_lettered;
  for (std::size_t reason = 0; reason != std::size(kReasons); ++reason) {
    const auto& [name, help] = kReasons[reason];
    out.family("rabbitmq_global_messages_dead_lettered_" + std::string(name) + "_total",
               Type::kCounter, help);
    for (const bool quorum : {false, true}) {
      out.sample(
          {{"queue_type", queue_type_label(quorum ? QueueType::kQuorum : QueueType::kClassic)},
           {"dead_letter_strategy", "at_most_once"}},
          number(counts[quorum ? 1 : 0][reason]));
    }
    if (name == "maxlen" && exposes_mqtt(call)) {
      out.sample({{"queue_type", kMqttQos0Type}, {"dead_letter_strategy", "disabled"}},
                 number(scraped(call).mqtt().qos0_dropped));
    }
  }
}

void write_latency(Exposition& out, std::string_view name, std::string_view help,
                   const LatencyHistogram& histogram) {
  constexpr double kMicrosecondsPerSecond = 1'000'000;
  out.family(name, Type::kHistogram, help);
  std::uint64_t below = 0;
  for (std::size_t n = 0; n != histogram.counts.size(); ++n) {
    below += histogram.counts[n];
    const bool bounded = n < LatencyHistogram::kLimits.size();
    const std::string limit =
        bounded ? fmt::format("{}", number(LatencyHistogram::kLimits[n]) / kMicrosecondsPerSecond)
                : "+Inf";
    out.line("_bucket", std::array<Label, 2>{kProtocol, Label{"le", limit}}, number(below));
  }
  out.line("_count", std::array{kProtocol}, number(below));
  out.line("_sum", std::array{kProtocol}, number(histogram.microseconds) / kMicrosecondsPerSecond);
}

void write_vhost_use(Exposition& out, const Call& call) {
  const auto write = [&](std::string_view name, std::string_view help, auto value_of) {
    out.family(name, Type::kGauge, help);
    for (const Vhost* vhost : call.directory.vhosts()) {
      const auto value = value_of(*call.services.meter_of(vhost->record->name));
      out.sample({{"vhost", vhost->record->name}}, static_cast<double>(value));
    }
  };
  write("coney_vhost_stored_bytes", "Bytes that the vhost stores in the cluster",
        [](const VhostMeter& meter) { return meter.stored(); });
  write("coney_vhost_max_stored_bytes", "The limit max-stored-bytes; negative if there is none",
        [](const VhostMeter& meter) { return meter.quota().stored_bytes; });
  write("coney_vhost_publish_rate", "Messages per second that the vhost takes in the cluster",
        [](const VhostMeter& meter) { return meter.rate(); });
  write("coney_vhost_max_publish_rate", "The limit max-publish-rate; negative if there is none",
        [](const VhostMeter& meter) { return meter.quota().publish_rate; });
}

}  // namespace

void write_global(Exposition& out, const Call& call) {
  write_vhost_use(out, call);
  write_by_protocol(out, call);
  write_dead_letters(out, call);
  const ShardCounters& counters = scraped(call).shard_totals();
  write_latency(out, "coney_time_in_queue_seconds",
                "Time from a publish to its first delivery, for sampled messages",
                counters.time_in_queue);
  write_latency(out, "coney_confirm_latency_seconds",
                "Time from a publish to its confirm, for sampled messages",
                counters.confirm_latency);
  out.family("coney_connections_moved_total", Type::kCounter,
             "Moves of connections to the shard of their queues, and back");
  out.sample(static_cast<double>(counters.connections_moved));
}

// ---- alarms, memory ----

void write_alarms(Exposition& out, const Call& call) {
  const Statistics& statistics = call.services.statistics();
  const NodeSample& node = statistics.node().last();
  constexpr double kMilliseconds = 1000;
  write_one(out, "rabbitmq_alarms_free_disk_space_watermark", Type::kUntyped,
            "1 while the disk alarm is on", node.resources.disk_alarm ? 1 : 0);
  write_one(out, "rabbitmq_alarms_memory_used_watermark", Type::kUntyped,
            "1 while the memory alarm is on", node.resources.memory_alarm ? 1 : 0);
  const auto unreachable = std::ranges::count_if(call.catalog().nodes(), [&call](const auto& each) {
    return !call.services.is_connected(each.first);
  });
  write_one(out, "rabbitmq_unreachable_cluster_peers_count", Type::kGauge,
            "Nodes of the cluster that this node cannot reach", static_cast<double>(unreachable));
  write_one(out, "process_open_fds", Type::kGauge, "File descriptors in use", number(node.fd_used));
  write_one(out, "process_max_fds", Type::kGauge, "File descriptors that the process may use",
            number(node.fd_total));
  write_one(out, "process_resident_memory_bytes", Type::kGauge,
            "Bytes of memory used by the process", number(node.resources.memory_used));
  write_one(out, "process_start_time_seconds", Type::kGauge,
            "Start of the process, seconds since 1970",
            number(statistics.date_of(statistics.started_at())) / kMilliseconds);
}

void write_memory(Exposition& out, const Call& call) {
  const MemoryParts known = memory_parts_of(call.services.statistics());
  const std::pair<std::string_view, std::uint64_t> parts[] = {
      {"classic_queue_erlang_process", known.classic_queues},
      {"quorum_queue_erlang_process", known.quorum_queues},
      {"stream_erlang_process", known.streams},
      {"binary_heap", known.messages + known.retained},
      {"management_stats_db", known.statistics},
      {"other_system", known.other}};
  for (const auto& [name, bytes] : parts) {
    write_one(out, "rabbitmq_memory_" + std::string(name) + "_bytes", Type::kGauge,
              "Memory of this part in bytes", number(bytes));
  }
}

}  // namespace coney::management
