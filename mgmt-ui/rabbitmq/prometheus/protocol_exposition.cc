#include "mgmt-ui/rabbitmq/prometheus/protocol_exposition.h"

#include <array>

#include "broker/protocols/mqtt/state/mqtt_queues.h"
#include "mgmt-ui/rabbitmq/prometheus/node_exposition.h"
#include "mgmt-ui/rabbitmq/prometheus/scope.h"
#include "mgmt-ui/rabbitmq/prometheus/stream_exposition.h"
#include "mgmt-ui/views/stats/statistics.h"
#include "protocols/amqp10/address.h"

namespace coney::management {
namespace {

// The numbers of one value of the label.
struct ProtocolNumbers {
  std::string_view label;
  std::uint64_t consumers = 0, publishers = 0;
  std::uint64_t received = 0, received_for_confirm = 0, confirmed = 0;
  std::uint64_t routed = 0, dropped = 0, returned = 0;
  std::vector<std::pair<std::string_view, MessageCounts>> deliveries{};  // By "queue_type".
  ShardCounters::Sizes sizes{};
  bool has_sizes = true;

  void take(std::span<const std::uint64_t> counts) {
    received = counts[kPublish];
    confirmed = counts[kConfirm];
    dropped = counts[kDropUnroutable];
    returned = counts[kReturnUnroutable];
  }
};
using Protocols = std::vector<ProtocolNumbers>;
constexpr std::size_t kOfAmqp091 = 0, kOfAmqp10 = 1, kOfFirstMqtt = 2;  // Places in that list.

void take_away(std::uint64_t& from, std::uint64_t part) {
  from -= std::min(from, part);
}

void take_away(ShardCounters::Sizes& from, const ShardCounters::Sizes& part) {
  take_away(from.bytes, part.bytes);
  for (std::size_t n = 0; n != part.counts.size(); ++n) take_away(from.counts[n], part.counts[n]);
}

void add_deliveries(ProtocolNumbers& to, const DeliveriesByType& sums, std::string_view label,
                    std::string_view type) {
  const auto found = sums.find(type);
  to.deliveries.emplace_back(label, found == sums.end() ? MessageCounts{} : found->second);
}

void add_deliveries(ProtocolNumbers& to, const DeliveriesByType& sums,
                    std::initializer_list<QueueType> types) {
  for (const QueueType type : types)
    add_deliveries(to, sums, queue_type_label(type), queue_type_name(type));
}

// The tables' sums are those of all clients, so the parts of the other protocols are taken away.
ProtocolNumbers amqp091_numbers(const StatsTables& all) {
  using enum QueueType;
  const ShardCounters& shards = all.shard_totals();
  ProtocolNumbers amqp{.label = "amqp091",
                       .consumers = all.consumer_count(),
                       .received_for_confirm = all.published_for_confirm(),
                       .routed = all.routed(),
                       .sizes = {shards.message_sizes, shards.message_bytes}};
  Totals totals = all.node().totals;
  for (std::size_t n = 0; n != kMessageColumns; ++n) {
    for (const ProtocolSums& version : all.mqtt().versions) take_away(totals[n], version.counts[n]);
    take_away(totals[n], all.amqp10().counts[n]);
    take_away(totals[n], all.stream_clients().counts[n]);
  }
  amqp.take(totals);
  for (const ShardCounters::Sizes& sizes : shards.version_sizes) take_away(amqp.sizes, sizes);
  take_away(amqp.sizes, shards.amqp10_sizes);
  add_deliveries(amqp, all.amqp091_deliveries(), {kClassic, kQuorum, kStream});
  return amqp;
}

ProtocolNumbers numbers_of(std::string_view label, const ProtocolSums& sums) {
  ProtocolNumbers numbers{
      .label = label, .received_for_confirm = sums.counts[kConfirm], .routed = sums.routed};
  numbers.take(sums.counts);
  return numbers;
}

ProtocolNumbers amqp10_numbers(const StatsTables& all) {
  using enum QueueType;
  ProtocolNumbers amqp = numbers_of("amqp10", all.amqp10());
  add_deliveries(amqp, all.amqp10().deliveries, {kClassic, kQuorum, kStream});
  amqp.sizes = all.shard_totals().amqp10_sizes;
  return amqp;
}

ProtocolNumbers mqtt_numbers(const StatsTables& all, std::size_t version) {
  constexpr std::array<std::string_view, kMqttVersions> kLabels{"mqtt310", "mqtt311", "mqtt50"};
  const ProtocolSums& sums = all.mqtt().versions.at(version);
  ProtocolNumbers mqtt = numbers_of(kLabels.at(version), sums);
  add_deliveries(mqtt, sums.deliveries, {QueueType::kClassic, QueueType::kQuorum});
  add_deliveries(mqtt, sums.deliveries, kMqttQos0Type, kMqttQos0Type);
  const auto& sizes = all.shard_totals().version_sizes;
  if (version < sizes.size()) mqtt.sizes = sizes[version];
  return mqtt;
}

// As in RabbitMQ, each incoming link is a publisher, unless it leads to the management node.
std::uint64_t publishing_links(const SessionState& session) {
  return static_cast<std::uint64_t>(std::ranges::count_if(
      session.incoming,
      [](const LinkState& link) { return link.address != amqp10::kManagementAddress; }));
}

void count_amqp_clients(const StatsTables& all, Protocols& protocols) {
  ProtocolNumbers &of_channels = protocols.at(kOfAmqp091), &of_sessions = protocols.at(kOfAmqp10);
  all.for_each_channel([&](const ChannelStats& channel) {
    if (!is_amqp10(*channel.connection->facts)) {
      of_channels.publishers += channel.counts[kPublish] != 0 ? 1 : 0;
      return;
    }
    if (channel.session) of_sessions.publishers += publishing_links(*channel.session);
    of_sessions.consumers += all.consumers_of(channel.id).size();
  });
  take_away(of_channels.consumers, of_sessions.consumers);
}

// An MQTT client is one consumer, however many queues it has.
void count_mqtt_clients(const StatsTables& all, Protocols& protocols) {
  for (const auto& [name, connection] : all.connections()) {
    const ClientProtocol protocol = connection->facts->protocol;
    const ChannelStats* channel =
        is_mqtt(protocol) ? all.find(ChannelId{connection->id, 1}) : nullptr;
    if (!channel) continue;
    ProtocolNumbers& mqtt = protocols.at(kOfFirstMqtt + mqtt_version_index(protocol));
    mqtt.publishers += channel->counts[kPublish] != 0 ? 1 : 0;
    mqtt.consumers += channel->gauges.consumers != 0 ? 1 : 0;
    take_away(protocols.at(kOfAmqp091).consumers, all.consumers_of(channel->id).size());
  }
}

// Every message of this protocol is confirmed.
void count_stream_clients(const StatsTables& all, Protocols& protocols) {
  ProtocolNumbers stream = numbers_of("stream", all.stream_clients());
  stream.received_for_confirm = stream.received;
  stream.has_sizes = false;
  add_deliveries(stream, all.stream_clients().deliveries, {QueueType::kStream});
  for (const auto& [name, connection] : all.connections()) {
    if (connection->stream) stream.publishers += connection->stream->publishers.size();
  }
  for (const ConsumerStats& consumer : all.consumers())
    stream.consumers += is_stream_client(*consumer.connection->facts) ? 1 : 0;
  take_away(protocols.at(kOfAmqp091).consumers, stream.consumers);
  protocols.push_back(std::move(stream));
}

Protocols protocols_of(const Call& call) {
  Protocols protocols{amqp091_numbers(scraped(call)), amqp10_numbers(scraped(call))};
  for (std::size_t version = 0; version != kMqttVersions; ++version)
    protocols.push_back(mqtt_numbers(scraped(call), version));
  count_amqp_clients(scraped(call), protocols);
  count_mqtt_clients(scraped(call), protocols);
  if (!exposes_mqtt(call)) protocols.resize(kOfFirstMqtt);
  if (exposes_stream_protocol(call)) count_stream_clients(scraped(call), protocols);
  return protocols;
}

struct ProtocolMetric {
  std::string_view name;
  std::string_view help;
  std::uint64_t ProtocolNumbers::* value;
  Exposition::Type type = Exposition::Type::kCounter;
};

constexpr ProtocolMetric kProtocolMetrics[] = {
    {"consumers", "Consumers of all queues", &ProtocolNumbers::consumers, Exposition::Type::kGauge},
    {"messages_confirmed_total", "Messages whose confirm was sent", &ProtocolNumbers::confirmed},
    {"messages_received_confirm_total", "Messages published on channels in confirm mode",
     &ProtocolNumbers::received_for_confirm},
    {"messages_received_total", "Messages published", &ProtocolNumbers::received},
    {"messages_routed_total", "Message copies routed to queues and streams",
     &ProtocolNumbers::routed},
    {"messages_unroutable_dropped_total", "Unroutable messages that were dropped",
     &ProtocolNumbers::dropped},
    {"messages_unroutable_returned_total",
     "Unroutable mandatory messages that were returned to the publisher",
     &ProtocolNumbers::returned},
    {"publishers", "Channels that have published, and incoming links", &ProtocolNumbers::publishers,
     Exposition::Type::kGauge},
};

struct QueueTypeMetric {
  std::string_view name;
  std::string_view help;
  std::array<Column, 4> columns;
  std::size_t count;
};

constexpr QueueTypeMetric kQueueTypeMetrics[] = {
    {"messages_acknowledged_total", "Messages that were acknowledged", {kAck}, 1},
    {"messages_delivered_consume_auto_ack_total",
     "Messages sent to consumers that do not acknowledge",
     {kDeliverNoAck},
     1},
    {"messages_delivered_consume_manual_ack_total",
     "Messages sent to consumers that acknowledge",
     {kDeliver},
     1},
    {"messages_delivered_get_auto_ack_total",
     "Messages fetched with basic.get in automatic acknowledgement mode",
     {kGetNoAck},
     1},
    {"messages_delivered_get_manual_ack_total",
     "Messages fetched with basic.get in manual acknowledgement mode",
     {kGet},
     1},
    {"messages_delivered_total",
     "Messages sent to consumers or taken by basic.get",
     {kDeliver, kDeliverNoAck, kGet, kGetNoAck},
     4},
    {"messages_get_empty_total", "Calls of basic.get that found nothing", {kGetEmpty}, 1},
    {"messages_redelivered_total", "Messages that were redelivered", {kRedeliver}, 1},
};

void write_by_queue_type(Exposition& out, const QueueTypeMetric& metric,
                         const Protocols& protocols) {
  out.family(std::string("rabbitmq_global_").append(metric.name), Exposition::Type::kCounter,
             metric.help);
  for (const ProtocolNumbers& protocol : protocols) {
    for (const auto& [type, counts] : protocol.deliveries) {
      std::uint64_t sum = 0;
      for (std::size_t n = 0; n != metric.count; ++n) sum += counts[metric.columns[n]];
      out.sample({{"protocol", protocol.label}, {"queue_type", type}}, number(sum));
    }
  }
}

void write_message_sizes(Exposition& out, const ProtocolNumbers& protocol) {
  const Label label{"protocol", protocol.label};
  std::uint64_t below = 0;
  for (std::size_t n = 0; n != protocol.sizes.counts.size(); ++n) {
    below += protocol.sizes.counts[n];
    const std::string limit = n < ShardCounters::kSizeLimits.size()
                                  ? std::to_string(ShardCounters::kSizeLimits[n])
                                  : "+Inf";
    out.line("_bucket", std::array<Label, 2>{label, Label{"le", limit}}, number(below));
  }
  out.line("_count", std::array{label}, number(below));
  out.line("_sum", std::array{label}, number(protocol.sizes.bytes));
}

}  // namespace

bool exposes_mqtt(const Call& call) {
  return call.config().mqtt.is_on || !scraped(call).shard_totals().version_sizes.empty();
}

void write_by_protocol(Exposition& out, const Call& call) {
  const Protocols protocols = protocols_of(call);
  for (const ProtocolMetric& metric : kProtocolMetrics) {
    out.family(std::string("rabbitmq_global_").append(metric.name), metric.type, metric.help);
    for (const ProtocolNumbers& protocol : protocols)
      out.sample({{"protocol", protocol.label}}, number(protocol.*metric.value));
  }
  for (const QueueTypeMetric& metric : kQueueTypeMetrics)
    write_by_queue_type(out, metric, protocols);
  out.family("rabbitmq_message_size_bytes", Exposition::Type::kHistogram,
             "Bytes of the bodies that were published");
  for (const ProtocolNumbers& protocol : protocols) {
    if (protocol.has_sizes) write_message_sizes(out, protocol);
  }
  if (exposes_stream_protocol(call)) write_stream_errors(out, call);
}

}  // namespace coney::management
