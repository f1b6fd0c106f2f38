#include "mgmt-ui/views/stats/stats_tables.h"

#include <algorithm>
#include <charconv>

#include "broker/protocols/mqtt/state/mqtt_queues.h"

namespace coney::management {
namespace {

constexpr double kNewSample = 0.2;  // weight of the last second in consumer_capacity

std::string exchange_key(std::string_view vhost, std::string_view name) {
  std::string key;
  key.reserve(vhost.size() + 1 + name.size());
  key.append(vhost).append(1, '\0').append(name);
  return key;
}

template <typename IsMeant>
void erase_named(StatsTables::ConnectionsByName& all, std::string_view name, IsMeant is_meant) {
  for (auto [at, end] = all.equal_range(name); at != end; ++at) {
    if (is_meant(*at->second)) return void(all.erase(at));
  }
}

bool all_zero(std::span<const std::uint64_t> values) {
  return std::ranges::all_of(values, [](std::uint64_t value) { return value == 0; });
}

// Two samples make a rate, and the third is being recorded.
constexpr std::array<Resolution, 1> kRatePlan{{{5, 3}}};

// There may be very many MQTT clients, and each sends a few bytes now and then.
HistoryPlan plan_for(bool is_of_mqtt, std::size_t objects) {
  if (is_of_mqtt && objects > StatsTables::kMostLongHistories) return kRatePlan;
  return kBasicPlan;
}

std::string_view type_of_queue(const ConsumerFacts& consumer, const Catalog* catalog) {
  const Vhost* vhost = catalog ? catalog->find_vhost(consumer.vhost) : nullptr;
  const CatalogQueue* queue = vhost ? vhost->find_queue(consumer.queue_name) : nullptr;
  return queue ? shown_type(*queue->record) : std::string_view();
}

// A topic without subscribers is no mistake in STOMP. MQTT's channels do not even report theirs.
bool is_stomp_topic(const ConnectionFacts& sender, std::string_view name, const Catalog* catalog) {
  if (!catalog || !is_stomp(sender.protocol)) return false;
  const Vhost* vhost = catalog->find_vhost(sender.vhost);
  const Exchange* exchange = vhost ? vhost->find_exchange(name) : nullptr;
  return exchange && exchange->record->type == "topic";
}

// Whether the first numbers of a queue include messages from before a start of its node or this
// one.
bool brings_earlier_messages(const QueueUpdate& event, const Catalog* catalog) {
  if (node_of(event.id.shard) != NodeNumber{})
    return event.gauges.messages() > event.counters.publish;
  const Vhost* vhost = catalog ? catalog->find_vhost(event.record->vhost) : nullptr;
  const CatalogQueue* queue = vhost ? vhost->find_queue(event.record->name) : nullptr;
  return queue && queue->from_disk &&
         (!queue->members.empty() || event.gauges.messages() > event.counters.publish);
}

MessageCounts& sum_of_type(DeliveriesByType& sums, std::string_view type) {
  const auto found = sums.find(type);
  return (found != sums.end() ? found : sums.emplace(type, MessageCounts{}).first)->second;
}

void add_growth(ShardCounters::Sizes& total, const ShardCounters::Sizes& now,
                const ShardCounters::Sizes& before) {
  total.bytes += now.bytes - before.bytes;
  for (std::size_t n = 0; n != now.counts.size(); ++n)
    total.counts[n] += now.counts[n] - before.counts[n];
}

}  // namespace

bool shows_channels(const ConnectionFacts& connection) {
  return !is_mqtt(connection.protocol) && !is_stream_client(connection);
}

// Nothing but deliveries and the limit takes messages from such a queue.
std::uint64_t qos0_dropped(const QueueStats& queue) {
  if (!queue.record || !is_mqtt_qos0_queue(*queue.record)) return 0;
  const QueueCounts& counts = queue.counts;
  const std::uint64_t kept = counts[kDeliver] + counts[kDeliverNoAck] + counts[kReady];
  return counts[kPublish] - std::min(counts[kPublish], kept);
}

void StatsTables::apply(std::span<const StatsEvent> events, Millisecond now) {
  now_ = std::max(now_, now);
  for (const StatsEvent& event : events) {
    std::visit([this](const auto& each) { take(each); }, event);
  }
}

void StatsTables::catch_up(std::span<const StatsEvent> events, Millisecond now) {
  catches_up_ = true;
  apply(events, now);
  catches_up_ = false;
}

// A node that tells less than before has started anew; what it did before that still counts.
void StatsTables::catch_up(NodeNumber node, const ClientSums& sums) {
  for (auto& [name, in] : vhosts_) {
    if (!sums.contains(name)) in->of_clients.erase(node);
  }
  for (const auto& [name, told] : sums) {
    TotalStats& in = vhost(name);
    in.had_connections = true;
    const Totals heard = std::exchange(in.of_clients[node], told);
    for (std::size_t column = 0; column != kVhostColumns; ++column) {
      if (told[column] <= heard[column]) continue;
      for (TotalStats* sum : {&in, &node_}) {
        sum->totals[column] += told[column] - heard[column];
        sum->history.raise(column, told[column] - heard[column]);
      }
    }
  }
}

StatsTables::ClientSums StatsTables::client_sums() const {
  ClientSums sums;
  for (const auto& [name, in] : vhosts_) {
    const auto own = in->of_clients.find(NodeNumber{});
    if (own != in->of_clients.end()) sums.emplace(name, own->second);
  }
  return sums;
}

void StatsTables::forget(NodeNumber node) {
  std::vector<StatsEvent> ends;
  for (const auto& [id, queue] : queues_) {
    if (node_of(id.shard) == node) ends.emplace_back(QueueGone{id, queue.record, {}});
  }
  for (const auto& [id, connection] : connections_) {
    if (node_of(id.shard) == node)
      ends.emplace_back(ConnectionClosed{id, connection->last.counters});
  }
  apply(ends, now_);
  std::erase_if(shards_, [node](const auto& each) { return node_of(each.first) == node; });
}

// ---- sums ----

TotalStats& StatsTables::vhost(std::string_view name) {
  const auto found = vhosts_.find(name);
  if (found != vhosts_.end()) return *found->second;
  auto totals = std::make_unique<TotalStats>(kVhostColumns, budget_);
  return *vhosts_.emplace(std::string(name), std::move(totals)).first->second;
}

void StatsTables::add(std::string_view vhost_name, Column column, std::uint64_t before,
                      std::uint64_t now) {
  if (before == now) return;
  vhost(vhost_name).totals[column] += now - before;
  node_.totals[column] += now - before;
}

void StatsTables::add(const ConnectionStats& client, Column column, std::uint64_t before,
                      std::uint64_t now) {
  if (before == now || catches_up_) return;
  add(client.facts->vhost, column, before, now);
  vhost(client.facts->vhost).of_clients[node_of(client.id.shard)][column] += now - before;
}

void StatsTables::record(std::unique_ptr<History>& history, std::span<const std::uint64_t> values,
                         HistoryPlan plan) {
  if (!history) {
    if (all_zero(values) || histories_ != Histories::kOfAll) return;
    history = std::make_unique<History>(plan, values.size(), budget_);
  }
  history->record(seconds(), values);
  if (catches_up_) history->forget_past();
}

void StatsTables::sample(Millisecond now) {
  now_ = std::max(now_, now);
  node_.history.record(seconds(), node_.totals);
  for (auto& [name, vhost] : vhosts_) {
    vhost->history.record(seconds(), std::span(vhost->totals).first(kVhostColumns));
  }
}

void StatsTables::sweep(const Catalog& catalog, Millisecond now) {
  const Second second = now / 1000;
  std::erase_if(vhosts_, [&](const auto& each) { return !catalog.find_vhost(each.first); });
  std::erase_if(exchanges_, [&](const auto& each) {
    const Vhost* vhost = catalog.find_vhost(each.second.record->vhost);
    return !vhost || !vhost->find_exchange(each.second.record->name);
  });
  const auto trim = [second](const std::unique_ptr<History>& history) {
    if (history) history->trim(second);
  };
  for (auto& [key, exchange] : exchanges_) trim(exchange.history);
  for (auto& [id, queue] : queues_) {
    trim(queue.history);
    trim(queue.deaths);
  }
  for (auto& [id, connection] : connections_) trim(connection->history);
  for (auto& [id, channel] : channels_) trim(channel.history);
  traffic_.sweep(
      catalog, [this](QueueId id) { return queues_.contains(id) || opened_at_.contains(id); },
      second);
  unroutable_.forget_old(now);
}

void StatsTables::forget_histories() {
  const auto forget = [](const std::unique_ptr<History>& history) {
    if (history) history->forget_past();
  };
  for (auto& [key, exchange] : exchanges_) forget(exchange.history);
  for (auto& [id, queue] : queues_) {
    forget(queue.history);
    forget(queue.deaths);
  }
  for (auto& [id, connection] : connections_) forget(connection->history);
  for (auto& [id, channel] : channels_) forget(channel.history);
  for (auto& [name, vhost] : vhosts_) vhost->history.forget_past();
  node_.history.forget_past();
  traffic_.forget_histories();
}

const TotalStats* StatsTables::find_vhost(std::string_view name) const {
  const auto found = vhosts_.find(name);
  return found == vhosts_.end() ? nullptr : found->second.get();
}

// ---- queues ----

void StatsTables::take(const QueueOpened& event) {
  opened_at_[event.id] = now_;
}

void StatsTables::count(const QueueRecord& record, const QueueGauges& before,
                        const QueueGauges& now) {
  if (is_hidden(record)) return;
  add(record.vhost, kReady, before.messages_ready, now.messages_ready);
  add(record.vhost, kUnacknowledged, before.messages_unacknowledged, now.messages_unacknowledged);
  add(record.vhost, kHeld, before.messages_held(), now.messages_held());
}

void StatsTables::count(const QueueRecord& record, const QueueCounts& before,
                        const QueueCounts& now) {
  if (catches_up_ || is_hidden(record) || is_mqtt_subscription(record) ||
      channels_count_deliveries())
    return;
  MessageCounts& totals = sum_of_type(amqp091_deliveries_, record.type);
  for (std::size_t column = 0; column != kMessageColumns; ++column) {
    // The next leader of a queue has counted less.
    totals[column] += now[column] - std::min(now[column], before[column]);
  }
}

void StatsTables::forget_gauges(QueueId id) {
  const auto found = queues_.find(id);
  if (found == queues_.end()) return;
  count(*found->second.record, std::exchange(found->second.gauges, {}), QueueGauges());
}

void StatsTables::note_flow(const auto& event, const QueueCounts& before) {
  if (catches_up_ || histories_ != Histories::kOfAll || is_hidden(*event.record)) return;
  QueueFlow& flow = flows_[event.id];
  flow.record = event.record;
  flow.add(before, queue_counts(event.counters, {}));
}

void StatsTables::take(const QueueUpdate& event) {
  vhost(event.record->vhost).had_queues = true;
  const auto [place, is_first] = queues_.try_emplace(event.id);
  const bool is_new = is_first && opened_at_.erase(event.id) != 0;
  QueueStats& queue = place->second;
  if (is_new || event.gauges.leader == queue.gauges.leader) {
    if (!queue.gauges.restoring) note_flow(event, queue.counts);
  } else if (histories_ == Histories::kOfAll && event.gauges.leader != NodeNumber{}) {
    new_leaders_.push_back({event.record, event.gauges.leader});
  }
  count(*event.record, queue.gauges, event.gauges);
  count(*event.record, queue.counts, queue_counts(event.counters, event.gauges));
  const bool was_unknown = is_first || queue.gauges.restoring;
  update(queue, event);
  if (!was_unknown || !brings_earlier_messages(event, catalog_)) return;
  if (queue.history) queue.history->forget_past();
  if (queue.deaths) queue.deaths->forget_past();
}

void StatsTables::update(QueueStats& queue, const QueueUpdate& event) {
  const std::uint64_t dropped = qos0_dropped(queue);
  queue.record = event.record;
  queue.counts = queue_counts(event.counters, event.gauges);
  queue.gauges = event.gauges;
  queue.dead_letters = event.counters.dead_letters;
  const double served = event.gauges.serves ? 1 : 0;
  const double seconds = std::min(1.0, static_cast<double>(now_ - queue.changed_at) / 1000);
  queue.consumer_capacity += kNewSample * seconds * (served - queue.consumer_capacity);
  if (event.gauges.consumers == 0) queue.consumer_capacity = served;
  queue.changed_at = now_;
  if (!catches_up_) mqtt_.qos0_dropped += std::max(dropped, qos0_dropped(queue)) - dropped;
  // RabbitMQ has no rates for a QoS 0 queue either, and its connection's rates say as much.
  const bool has_no_rates =
      !queue.history && queues_.size() > kMostLongHistories && is_mqtt_qos0_queue(*queue.record);
  if (has_no_rates) return;
  record(queue.history, queue.counts,
         plan_for(is_mqtt_subscription(*queue.record), queues_.size()));
  record(queue.deaths, queue.dead_letters);
}

void StatsTables::take(const QueueGone& event) {
  opened_at_.erase(event.id);
  traffic_.forget(event.id);
  const QueueCounts counts = queue_counts(event.counters, {});
  const auto found = queues_.find(event.id);
  note_flow(event, found == queues_.end() ? QueueCounts{} : found->second.counts);
  if (found == queues_.end()) return count(*event.record, QueueCounts{}, counts);
  count(*event.record, found->second.gauges, QueueGauges());
  count(*event.record, found->second.counts, counts);
  queues_.erase(found);
}

const QueueStats* StatsTables::find(QueueId id) const {
  const auto found = queues_.find(id);
  return found == queues_.end() ? nullptr : &found->second;
}

std::optional<Millisecond> StatsTables::opened_at(QueueId id) const {
  const auto found = opened_at_.find(id);
  if (found == opened_at_.end()) return std::nullopt;
  return found->second;
}

// ---- exchanges ----

void StatsTables::take(const ExchangeUpdate& event) {
  ExchangeStats& exchange = exchanges_[exchange_key(event.record->vhost, event.record->name)];
  exchange.record = event.record;
  exchange.publish_in += event.publish_in;
  exchange.publish_out += event.publish_out;
  record(exchange.history, std::array{exchange.publish_in, exchange.publish_out});
}

const ExchangeStats* StatsTables::find_exchange(std::string_view vhost,
                                                std::string_view name) const {
  const auto found = exchanges_.find(exchange_key(vhost, name));
  return found == exchanges_.end() ? nullptr : &found->second;
}

// ---- connections ----

void StatsTables::take(const ConnectionOpened& event) {
  if (!catches_up_) ++node_.totals[kConnectionCreated];
  vhost(event.facts->vhost).had_connections = true;
  if (is_amqp10(*event.facts)) has_seen_amqp10_ = true;
  if (is_stream_client(*event.facts)) has_seen_stream_clients_ = true;
  auto& connection = connections_[event.id];
  connection = std::make_unique<ConnectionStats>();
  connection->id = event.id;
  connection->facts = event.facts;
  connection->changed_at = now_;
  // A port that is used again: the end of the one before it, on another shard, is still to come.
  erase_named(connections_by_name_, event.facts->name, [&event](const ConnectionStats& other) {
    return node_of(other.id.shard) == node_of(event.id.shard);
  });
  connections_by_name_.emplace(event.facts->name, connection.get());
}

void StatsTables::count(ConnectionStats& connection, const ConnectionCounters& counters) {
  add(connection, kRecvOct, connection.last.counters.recv_oct, counters.recv_oct);
  add(connection, kSendOct, connection.last.counters.send_oct, counters.send_oct);
}

void StatsTables::take(const ConnectionUpdate& event) {
  const auto found = connections_.find(event.id);
  if (found == connections_.end()) return;
  ConnectionStats& connection = *found->second;
  count(connection, event.counters);
  connection.last = event;
  connection.changed_at = now_;
  record(connection.history, std::array{event.counters.recv_oct, event.counters.send_oct},
         plan_for(is_mqtt(connection.facts->protocol), connections_.size()));
}

void StatsTables::take(const ConnectionClosed& event) {
  const auto found = connections_.find(event.id);
  if (found == connections_.end()) return;
  ++node_.totals[kConnectionClosed];
  ConnectionStats& connection = *found->second;
  count(connection, event.counters);
  while (true) {
    const auto channel = channels_.lower_bound({event.id, 0});
    if (channel == channels_.end() || channel->first.connection != event.id) break;
    take(ChannelClosed{channel->first, {}});
  }
  erase_named(connections_by_name_, connection.facts->name,
              [&event](const ConnectionStats& other) { return other.id == event.id; });
  connections_.erase(found);
}

const ConnectionStats* StatsTables::find(ConnectionId id) const {
  const auto found = connections_.find(id);
  return found == connections_.end() ? nullptr : found->second.get();
}

const ConnectionStats* StatsTables::find_connection(std::string_view name) const {
  const ConnectionStats* found = nullptr;  // that of this node, if there are several
  for (auto [at, end] = connections_by_name_.equal_range(name); at != end; ++at) {
    if (!found || at->second->id < found->id) found = at->second;
  }
  return found;
}

// ---- channels ----

void StatsTables::take(const ChannelOpened& event) {
  const ConnectionStats* connection = find(event.id.connection);
  if (!connection) return;
  if (!shows_channels(*connection->facts)) {
    hidden_channels_ += channels_.contains(event.id) ? 0 : 1;
  } else if (!catches_up_) {
    ++node_.totals[kChannelCreated];
  }
  ChannelStats& channel = channels_[event.id];
  channel = {};
  channel.id = event.id;
  channel.connection = connection;
  channel.changed_at = now_;
}

void StatsTables::count(ChannelStats& channel, const MessageCounts& counts) {
  for (std::size_t column = 0; column != kMessageColumns; ++column) {
    add(*channel.connection, static_cast<Column>(column), channel.counts[column], counts[column]);
  }
  channel.counts = counts;
}

// Returns null for AMQP 0-9-1 and STOMP, whose share is the rest of the totals.
ProtocolSums* StatsTables::sums_of(ClientProtocol protocol) {
  if (is_mqtt(protocol)) return &mqtt_.versions.at(mqtt_version_index(protocol));
  if (protocol == ClientProtocol::kStream) return &stream_clients_;
  return protocol == ClientProtocol::kAmqp10 ? &amqp10_ : nullptr;
}

// Precedes count(). The counters of a channel whose connection has gone are 0.
void StatsTables::count_for_protocol(ChannelStats& channel, const ChannelCounters& counters,
                                     bool confirms) {
  const auto growth = [](std::uint64_t before, std::uint64_t now) {
    return now - std::min(before, now);
  };
  const std::uint64_t routed = growth(channel.routed, counters.routed);
  channel.routed += routed;
  if (catches_up_) return;
  ProtocolSums* const sums = sums_of(channel.connection->facts->protocol);
  if (!sums) {
    routed_ += routed;
    if (confirms) published_for_confirm_ += growth(channel.counts[kPublish], counters.publish);
    return;
  }
  sums->routed += routed;
  const MessageCounts counts = message_counts(counters);
  for (std::size_t column = 0; column != kMessageColumns; ++column)
    sums->counts[column] += growth(channel.counts[column], counts[column]);
}

void StatsTables::take(const ChannelUpdate& event) {
  const auto found = channels_.find(event.id);
  if (found == channels_.end()) return;
  ChannelStats& channel = found->second;
  count_for_protocol(channel, event.counters, event.gauges.confirm);
  count(channel, message_counts(event.counters));
  channel.gauges = event.gauges;
  channel.changed_at = now_;
  if (shows_channels(*channel.connection->facts)) record(channel.history, channel.counts);
}

void StatsTables::take(const ChannelClosed& event) {
  const auto found = channels_.find(event.id);
  if (found == channels_.end()) return;
  if (shows_channels(*found->second.connection->facts)) {
    ++node_.totals[kChannelClosed];
  } else {
    --hidden_channels_;
  }
  MessageCounts last = message_counts(event.counters);
  for (std::size_t column = 0; column != kMessageColumns; ++column) {
    last[column] = std::max(last[column], found->second.counts[column]);
  }
  // A channel may close before its first update, and only one in confirm mode has confirms.
  count_for_protocol(found->second, event.counters,
                     found->second.gauges.confirm || event.counters.confirm != 0);
  count(found->second, last);
  channels_.erase(found);
  traffic_.forget(event.id);
  const ConsumerKey first{event.id.connection, event.id.number, 0};
  for (auto consumer = consumers_.lower_bound(first);
       consumer != consumers_.end() && consumer->first.connection == first.connection &&
       consumer->first.channel == first.channel;
       consumer = consumers_.lower_bound(first)) {
    take(ConsumerClosed{consumer->first});
  }
}

const ChannelStats* StatsTables::find(ChannelId id) const {
  const auto found = channels_.find(id);
  return found == channels_.end() ? nullptr : &found->second;
}

std::vector<const ChannelStats*> StatsTables::channels_of(ConnectionId id) const {
  std::vector<const ChannelStats*> found;
  const ConnectionStats* connection = find(id);
  if (!connection || !shows_channels(*connection->facts)) return found;
  for (auto at = channels_.lower_bound({id, 0});
       at != channels_.end() && at->first.connection == id; ++at) {
    found.push_back(&at->second);
  }
  return found;
}

std::vector<const ChannelStats*> StatsTables::channels() const {
  std::vector<const ChannelStats*> found;
  found.reserve(channels_.size());
  for (const auto& [name, connection] : connections_by_name_) {
    for (const ChannelStats* channel : channels_of(connection->id)) found.push_back(channel);
  }
  return found;
}

const ChannelStats* StatsTables::find_channel(std::string_view name) const {
  const auto open = name.rfind(" (");
  if (open == std::string_view::npos || !name.ends_with(')')) return nullptr;
  const ConnectionStats* connection = find_connection(name.substr(0, open));
  ChannelNumber number = 0;
  const char* const end = name.data() + name.size() - 1;
  const auto read = std::from_chars(name.data() + open + 2, end, number);
  if (!connection || read.ec != std::errc() || read.ptr != end) return nullptr;
  if (!shows_channels(*connection->facts)) return nullptr;
  const auto found = channels_.find({connection->id, number});
  return found == channels_.end() ? nullptr : &found->second;
}

void StatsTables::take(const SessionUpdate& event) {
  const auto found = channels_.find(event.id);
  if (found == channels_.end()) return;
  auto session = std::make_unique<SessionState>(event.state);
  std::ranges::stable_sort(session->outgoing, {}, &LinkState::consumer);
  found->second.session = std::move(session);
}

const LinkState* StatsTables::find_link(const ConsumerKey& consumer) const {
  const ChannelStats* channel = find(ChannelId{consumer.connection, consumer.channel});
  if (!channel || !channel->session) return nullptr;
  const std::vector<LinkState>& links = channel->session->outgoing;
  const auto link = std::ranges::lower_bound(links, consumer.number, {}, &LinkState::consumer);
  return link != links.end() && link->consumer == consumer.number ? &*link : nullptr;
}

void StatsTables::take(const StreamClientUpdate& event) {
  const auto found = connections_.find(event.id);
  if (found == connections_.end()) return;
  auto& client = found->second->stream;
  client = std::make_shared<const StreamClientStats>(event.state, client.get(), now_);
}

const SubscriptionStats* StatsTables::find_subscription(const ConsumerKey& consumer) const {
  const ConnectionStats* connection = find(consumer.connection);
  if (!connection || !connection->stream) return nullptr;
  return connection->stream->find_consumer(consumer.number);
}

// The last deliveries of a client may be told when its consumers and queues are gone. They count
// for the type that such a queue usually has.
std::string_view StatsTables::type_of_source(const ConnectionStats& client, ChannelId channel,
                                             const DeliveryTraffic& traffic) const {
  if (is_stream_client(*client.facts)) return "stream";
  if (const QueueStats* known = all_->find(traffic.queue)) return shown_type(*known->record);
  for (const ConsumerStats& consumer : consumers_of(channel)) {
    if (consumer.facts->queue != traffic.queue) continue;
    if (const auto type = type_of_queue(*consumer.facts, catalog_); !type.empty()) return type;
  }
  const bool is_qos0 = is_mqtt(client.facts->protocol) && traffic.counters.deliver_no_ack != 0;
  return is_qos0 ? kMqttQos0Type : "classic";
}

void StatsTables::count_deliveries(const ConnectionStats& client, const TrafficUpdate& event) {
  ProtocolSums* const own = sums_of(client.facts->protocol);
  if (catches_up_ || (!own && !channels_count_deliveries())) return;
  for (const DeliveryTraffic& traffic : event.deliveries) {
    MessageCounts& sum = sum_of_type(own ? own->deliveries : amqp091_deliveries_,
                                     type_of_source(client, event.id, traffic));
    const MessageCounts counts = message_counts({.deliveries = traffic.counters});
    for (std::size_t column = 0; column != kMessageColumns; ++column) sum[column] += counts[column];
  }
}

void StatsTables::take(const TrafficUpdate& event) {
  const ConnectionStats* client = find(event.id.connection);
  if (client) count_deliveries(*client, event);
  if (client && !shows_channels(*client->facts)) return;
  if (histories_ == Histories::kOfAll) traffic_.take(event, seconds());
}

void StatsTables::take(const UnroutableUpdate& event) {
  const ConnectionStats* sender = find(event.id.connection);
  if (!sender || is_stomp_topic(*sender->facts, event.messages.exchange, catalog_)) return;
  unroutable_.add(sender->facts, event.messages, now_);
}

// ---- consumers ----

// As in RabbitMQ, the client of a QoS 0 queue is listed only as its owner.
void StatsTables::take(const ConsumerOpened& event) {
  if (type_of_queue(*event.facts, catalog_) == kMqttQos0Type) return;
  if (!consumers_.emplace(event.key, event.facts).second) return;
  consumers_by_queue_.emplace(event.facts->queue, event.key);
}

void StatsTables::take(const ConsumerClosed& event) {
  const auto found = consumers_.find(event.key);
  if (found == consumers_.end()) return;
  consumers_by_queue_.erase({found->second->queue, event.key});
  consumers_.erase(found);
}

std::shared_ptr<const ConsumerFacts> with_present_queue(
    const std::shared_ptr<const ConsumerFacts>& facts, const Catalog& catalog) {
  const Vhost* vhost = catalog.find_vhost(facts->vhost);
  const CatalogQueue* queue = vhost ? vhost->find_queue(facts->queue_name) : nullptr;
  if (!queue || queue->members.empty() || queue->id == facts->queue) return facts;
  auto moved = std::make_shared<ConsumerFacts>(*facts);
  moved->queue = queue->id;
  return moved;
}

void StatsTables::find_queues_of_consumers(const Catalog& catalog) {
  for (auto& [key, facts] : consumers_) {
    const auto before = std::exchange(facts, with_present_queue(facts, catalog));
    if (before == facts) continue;
    consumers_by_queue_.erase({before->queue, key});
    consumers_by_queue_.emplace(facts->queue, key);
  }
}

std::size_t StatsTables::consumer_count() const {
  return consumers_.size();
}

std::vector<ConsumerStats> StatsTables::consumers() const {
  std::vector<ConsumerStats> found;
  found.reserve(consumers_.size());
  for (const auto& [key, facts] : consumers_) {
    if (const ConnectionStats* connection = find(key.connection)) {
      found.push_back({key, facts, connection});
    }
  }
  return found;
}

std::vector<ConsumerStats> StatsTables::consumers_of(QueueId queue) const {
  std::vector<ConsumerStats> found;
  for (auto at = consumers_by_queue_.lower_bound({queue, {}});
       at != consumers_by_queue_.end() && at->first == queue; ++at) {
    const ConnectionStats* connection = find(at->second.connection);
    if (connection) found.push_back({at->second, consumers_.at(at->second), connection});
  }
  return found;
}

std::vector<ConsumerStats> StatsTables::consumers_of(ChannelId channel) const {
  std::vector<ConsumerStats> found;
  const ConnectionStats* connection = find(channel.connection);
  if (!connection) return found;
  for (auto at = consumers_.lower_bound({channel.connection, channel.number, 0});
       at != consumers_.end() && at->first.connection == channel.connection &&
       at->first.channel == channel.number;
       ++at) {
    found.push_back({at->first, at->second, connection});
  }
  return found;
}

// ---- shards ----

void StatsTables::take(const ShardUpdate& event) {
  ShardUpdate& before = shards_[event.id];
  if (catches_up_) before = event;
  Totals& totals = node_.totals;
  totals[kQueueDeclared] += event.churn.queue_declared - before.churn.queue_declared;
  totals[kQueueCreated] += event.churn.queue_created - before.churn.queue_created;
  totals[kQueueDeleted] += event.churn.queue_deleted - before.churn.queue_deleted;
  totals[kDiskWrites] += event.disk_writes - before.disk_writes;
  totals[kDiskReads] += event.disk_reads - before.disk_reads;
  add(event.counters, before.counters);
  before = event;
}

void StatsTables::add(const ShardCounters& now, const ShardCounters& before) {
  ShardCounters& totals = shard_totals_;
  totals.connections_moved += now.connections_moved - before.connections_moved;
  totals.consumer_timeouts += now.consumer_timeouts - before.consumer_timeouts;
  totals.message_bytes += now.message_bytes - before.message_bytes;
  totals.time_in_queue.add_difference(now.time_in_queue, before.time_in_queue);
  totals.confirm_latency.add_difference(now.confirm_latency, before.confirm_latency);
  for (std::size_t n = 0; n != now.message_sizes.size(); ++n) {
    totals.message_sizes[n] += now.message_sizes[n] - before.message_sizes[n];
  }
  totals.version_sizes.resize(std::max(totals.version_sizes.size(), now.version_sizes.size()));
  for (std::size_t version = 0; version != now.version_sizes.size(); ++version) {
    const auto earlier = version < before.version_sizes.size() ? before.version_sizes[version]
                                                               : ShardCounters::Sizes();
    add_growth(totals.version_sizes[version], now.version_sizes[version], earlier);
  }
  add_growth(totals.amqp10_sizes, now.amqp10_sizes, before.amqp10_sizes);
  for (std::size_t n = 0; n != ShardCounters::kStreamErrors; ++n)
    totals.stream_errors[n] += now.stream_errors[n] - before.stream_errors[n];
  for (std::size_t type = 0; type != now.dead_lettered.size(); ++type) {
    for (std::size_t n = 0; n != ShardCounters::kDeathReasons; ++n) {
      totals.dead_lettered[type][n] += now.dead_lettered[type][n] - before.dead_lettered[type][n];
    }
  }
}

}  // namespace coney::management
