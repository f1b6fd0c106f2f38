#include "mgmt-ui/rabbitmq/prometheus/metrics.h"

#include <charconv>
#include <set>

#include "broker/model/auth/permission_pattern.h"
#include "broker/protocols/mqtt/state/mqtt_queues.h"
#include "mgmt-ui/base/body/row.h"
#include "mgmt-ui/rabbitmq/prometheus/login_exposition.h"
#include "mgmt-ui/rabbitmq/prometheus/metric_table.h"
#include "mgmt-ui/rabbitmq/prometheus/metrics_body.h"
#include "mgmt-ui/rabbitmq/prometheus/node_exposition.h"
#include "mgmt-ui/rabbitmq/prometheus/scope.h"
#include "mgmt-ui/rabbitmq/prometheus/stream_exposition.h"
#include "mgmt-ui/views/stats/client_name.h"

namespace coney::management {
namespace {

constexpr std::string_view kPrefix = "rabbitmq_";
constexpr std::string_view kDetailedPrefix = "rabbitmq_detailed_";
constexpr std::string_view kClusterPrefix = "rabbitmq_cluster_";

constexpr std::string_view kText = "text/plain; version=0.0.4";

Answer text_answer(Exposition& out) {
  Answer answer;
  answer.body = out.take();
  answer.content_type = kText;
  return answer;
}

// ---- objects: what they are found again by ----

struct QueueObject {
  std::shared_ptr<const QueueRecord> record;
  QueueId id;
  QueueType type;
};
struct ChannelObject {
  ChannelId id;
  std::string name;
};
struct ConnectionObject {
  ConnectionId id;
  std::shared_ptr<const ConnectionFacts> facts;
};

const QueueStats& stats_of(const StatsTables& all, QueueId id) {
  static const QueueStats kNothing;
  const QueueStats* stats = all.find(id);
  return stats ? *stats : kNothing;
}

// What is shown of the objects.
struct Selection {
  std::set<std::string_view> vhosts;        // empty: all
  std::optional<PermissionPattern> queues;  // of their names; none: all
  std::size_t most = SIZE_MAX;

  bool has(std::string_view vhost) const { return vhosts.empty() || vhosts.contains(vhost); }
};

Selection selection_of(const Call& call) {
  Selection selection;
  for (const auto& [name, value] : call.request.query) {
    if (name == "vhost") selection.vhosts.insert(value);
    if (name == "top") std::from_chars(value.data(), value.data() + value.size(), selection.most);
  }
  return selection;
}

// Those with most of it first, as many as are wanted.
template <typename Object, typename Amount>
void keep_top(std::vector<Object>& objects, std::size_t most, Amount amount) {
  if (objects.size() <= most) return;
  const auto end = objects.begin() + static_cast<std::ptrdiff_t>(most);
  std::partial_sort(objects.begin(), end, objects.end(),
                    [&](const Object& a, const Object& b) { return amount(a) > amount(b); });
  objects.resize(most);
}

std::vector<QueueObject> queues_of(const Call& call, const Selection& selection) {
  std::vector<QueueObject> queues;
  for (const QueueEntry& entry : call.directory.queues()) {
    if (!selection.has(entry.vhost->record->name) || !is_scraped(call, *entry.queue)) continue;
    if (selection.queues && !selection.queues->matches(entry.queue->record->name)) continue;
    queues.push_back({entry.queue->record, entry.queue->id, entry.queue->settings->type});
  }
  keep_top(queues, selection.most, [&call](const QueueObject& each) {
    const QueueGauges& gauges = stats_of(scraped(call), each.id).gauges;
    return gauges.messages();
  });
  return queues;
}

std::vector<ChannelObject> channels_of(const Call& call, const Selection& selection) {
  auto channels = scraped(call).channels();
  std::erase_if(channels, [&](const ChannelStats* channel) {
    return !selection.has(channel->connection->facts->vhost);
  });
  keep_top(channels, selection.most, [](const ChannelStats* channel) {
    return channel->counts[kPublish] + channel->counts[kDeliver] + channel->counts[kDeliverNoAck];
  });
  std::vector<ChannelObject> objects;
  for (const ChannelStats* each : channels) {
    objects.push_back({each->id, channel_name(*each->connection, each->id.number)});
  }
  return objects;
}

std::vector<ConnectionObject> connections_of(const Call& call, const Selection& selection) {
  std::vector<const ConnectionStats*> connections;
  for (const auto& [name, connection] : scraped(call).connections()) {
    if (selection.has(connection->facts->vhost)) connections.push_back(connection);
  }
  keep_top(connections, selection.most, [](const ConnectionStats* connection) {
    return connection->last.counters.recv_oct + connection->last.counters.send_oct;
  });
  std::vector<ConnectionObject> objects;
  for (const ConnectionStats* each : connections) objects.push_back({each->id, each->facts});
  return objects;
}

// ---- lines for each object ----

// Which groups of metrics are written, and what their names begin with.
struct Groups {
  std::string_view prefix;
  std::set<std::string_view> names;  // empty: all

  bool has(std::string_view group) const { return names.empty() || names.contains(group); }
  template <typename Object>
  bool any(std::span<const Metric<Object>> metrics) const {
    return std::ranges::any_of(metrics, [this](const auto& each) { return has(each.group); });
  }
};

template <typename Object, typename Visit>
void write_each(Exposition& out, const Groups& groups, std::span<const Metric<Object>> metrics,
                Visit&& visit) {
  for (const Metric<Object>& metric : metrics) {
    if (!groups.has(metric.group)) continue;
    out.family(std::string(groups.prefix).append(metric.name), metric.type, metric.help);
    visit(metric);
  }
}

template <typename Object>
std::vector<Metric<Object>> wanted(const Groups& groups, std::span<const Metric<Object>> metrics) {
  std::vector<Metric<Object>> found;
  std::ranges::copy_if(metrics, std::back_inserter(found),
                       [&groups](const auto& metric) { return groups.has(metric.group); });
  return found;
}

// Of a kind of queue that has it.
bool applies(const Metric<QueueStats>& metric, const QueueObject& queue, const QueueStats& stats) {
  if (metric.name == "stream_segments") return queue.type == QueueType::kStream;
  const bool head = metric.name == "queue_head_message_timestamp";
  return !head || stats.gauges.head_message_timestamp != 0;
}

constexpr Metric<QueueStats> kQueueInfo{
    "", "queue_info", Exposition::Type::kGauge,
    "A metric with a constant '1' value and labels that provide some queue details",
    [](const QueueStats&) { return 1.0; }};

void write_queue_info(Exposition& out, const QueueObject& queue) {
  out.sample({{"vhost", queue.record->vhost},
              {"queue", queue.record->name},
              {"queue_type",
               is_mqtt_qos0_queue(*queue.record) ? kMqttQos0Type : queue_type_label(queue.type)},
              {"membership", "leader"}},
             1);
}

void add_queues(MetricsBody& body, const Groups& groups, const Call& call,
                const Selection& selection) {
  const bool count = groups.names.contains("queue_consumer_count");
  if (!groups.any(queue_metrics()) && !count) return;
  auto metrics = wanted(groups, queue_metrics());
  if (count && !groups.has("queue_metrics")) metrics.push_back(queue_metrics()[4]);
  metrics.push_back(kQueueInfo);
  const auto line = [&all = scraped(call)](Exposition& out, const Metric<QueueStats>& metric,
                                           const QueueObject& queue) {
    if (metric.name == kQueueInfo.name) return write_queue_info(out, queue);
    const QueueStats& stats = stats_of(all, queue.id);
    if (!applies(metric, queue, stats)) return;
    out.sample({{"vhost", queue.record->vhost}, {"queue", queue.record->name}},
               metric.value(stats));
  };
  body.add(series(groups.prefix, std::move(metrics), queues_of(call, selection), line));
}

void add_channels(MetricsBody& body, const Groups& groups, const Call& call,
                  const Selection& selection) {
  if (!groups.any(channel_metrics())) return;
  const auto line = [&all = scraped(call)](Exposition& out, const Metric<ChannelStats>& metric,
                                           const ChannelObject& channel) {
    const ChannelStats* stats = all.find(channel.id);
    if (stats) out.sample({{"channel", channel.name}}, metric.value(*stats));
  };
  body.add(
      series(groups.prefix, wanted(groups, channel_metrics()), channels_of(call, selection), line));
}

// The label is "channel" there, too.
void add_connections(MetricsBody& body, const Groups& groups, const Call& call,
                     const Selection& selection) {
  if (!groups.any(connection_metrics())) return;
  const auto line = [&all = scraped(call)](Exposition& out, const Metric<ConnectionStats>& metric,
                                           const ConnectionObject& connection) {
    const ConnectionStats* stats = all.find(connection.id);
    if (stats) out.sample({{"channel", connection.facts->name}}, metric.value(*stats));
  };
  body.add(series(groups.prefix, wanted(groups, connection_metrics()),
                  connections_of(call, selection), line));
}

void add_exchanges(MetricsBody& body, const Groups& groups, const Call& call,
                   const Selection& selection) {
  if (!groups.any(exchange_metrics())) return;
  std::vector<std::shared_ptr<const ExchangeRecord>> exchanges;
  for (const ExchangeEntry& entry : call.directory.exchanges()) {
    if (selection.has(entry.vhost->record->name)) exchanges.push_back(entry.exchange->record);
  }
  const auto line = [&all = scraped(call)](Exposition& out, const Metric<ExchangeStats>& metric,
                                           const std::shared_ptr<const ExchangeRecord>& record) {
    const ExchangeStats* stats = all.find_exchange(record->vhost, record->name);
    if (!stats) return;
    out.sample({{"vhost", record->vhost}, {"exchange", record->name}}, metric.value(*stats));
  };
  body.add(series(groups.prefix, wanted(groups, exchange_metrics()), std::move(exchanges), line));
}

void add_stream_lags(MetricsBody& body, const Groups& groups, const Call& call,
                     const Selection& selection) {
  if (!groups.has(kStreamConsumerFamily)) return;
  body.add_short([prefix = groups.prefix, &call, selection](Exposition& out) {
    write_stream_lags(out, call, prefix, [&](std::string_view vhost, std::string_view name) {
      return selection.has(vhost) && (!selection.queues || selection.queues->matches(name));
    });
  });
}

void add_objects(MetricsBody& body, const Groups& groups, const Call& call,
                 const Selection& selection) {
  add_queues(body, groups, call, selection);
  add_channels(body, groups, call, selection);
  add_connections(body, groups, call, selection);
  add_exchanges(body, groups, call, selection);
  add_stream_lags(body, groups, call, selection);
}

void write_node(Exposition& out, const Groups& groups, const Call& call) {
  write_each(out, groups, node_metrics(), [&](const Metric<Statistics>& metric) {
    out.sample(metric.value(call.services.statistics()));
  });
}

// ---- of the whole cluster ----

void write_vhosts(Exposition& out, const Call& call) {
  out.family(std::string(kClusterPrefix).append("vhost_status"), Exposition::Type::kGauge,
             "1 while the virtual host can be used");
  for (const Vhost* vhost : call.directory.vhosts()) {
    out.sample({{"vhost", vhost->record->name}}, 1);
  }
}

template <typename Value>
void write_exchange_family(Exposition& out, const Call& call, std::string_view name,
                           std::string_view help, Value value) {
  const Selection selection = selection_of(call);
  out.family(std::string(kClusterPrefix).append(name), Exposition::Type::kGauge, help);
  for (const ExchangeEntry& entry : call.directory.exchanges()) {
    const ExchangeRecord& record = *entry.exchange->record;
    if (!selection.has(record.vhost)) continue;
    out.sample({{"vhost", record.vhost}, {"exchange", record.name}, {"type", record.type}},
               value(*entry.exchange));
  }
}

void write_cluster(Exposition& out, const Groups& groups, const Call& call) {
  if (groups.names.contains("vhost_status")) write_vhosts(out, call);
  if (groups.names.contains("exchange_names")) {
    write_exchange_family(out, call, "exchange_name",
                          "Enumerates exchanges without any additional info. This value is "
                          "cluster-wide. A cheaper alternative to `exchange_bindings`",
                          [](const Exchange&) { return 1.0; });
  }
  if (groups.names.contains("exchange_bindings")) {
    write_exchange_family(
        out, call, "exchange_bindings",
        "Number of bindings for an exchange. This value is cluster-wide.",
        [](const Exchange& exchange) { return static_cast<double>(exchange.outgoing.size()); });
  }
}

// ---- sums ----

template <typename Object, typename ForEach>
void write_sums(Exposition& out, const Call& call, std::span<const Metric<Object>> metrics,
                ForEach&& for_each) {
  std::vector<double> sums(metrics.size());
  for_each([&](const Object& object) {
    for (std::size_t n = 0; n != metrics.size(); ++n) sums[n] += metrics[n].value(object);
  });
  const Totals& totals = scraped(call).node().totals;
  for (std::size_t n = 0; n != metrics.size(); ++n) {
    const Metric<Object>& metric = metrics[n];
    if (!metric.summed) continue;
    out.family(std::string(kPrefix).append(metric.name), metric.type, metric.help);
    out.sample(metric.total ? static_cast<double>(totals[*metric.total]) : sums[n]);
  }
}

void write_all_sums(Exposition& out, const Call& call) {
  write_sums(out, call, queue_metrics(),
             [&](auto&& visit) { scraped(call).for_each_queue(visit); });
  write_sums(out, call, channel_metrics(),
             [&](auto&& visit) { scraped(call).for_each_channel(visit); });
  write_sums(out, call, connection_metrics(), [&](auto&& visit) {
    for (const auto& [name, connection] : scraped(call).connections()) visit(*connection);
  });
  write_sums(out, call, exchange_metrics(),
             [&](auto&& visit) { scraped(call).for_each_exchange(visit); });
}

// ---- endpoints ----

void write_end(Exposition& out, const Call& call, std::string_view endpoint) {
  write_object_counts(out, call);
  write_info(out, call, endpoint);
  write_global(out, call);
  write_alarms(out, call);
  write_login_backends(out, call);
}

Reply show_objects(Call& call);

Reply show_sums(Call& call) {
  if (call.config().management.per_object_metrics) return show_objects(call);
  Exposition out;
  write_node(out, {kPrefix, {}}, call);
  write_all_sums(out, call);
  write_largest_stream_lag(out, call);
  write_end(out, call, "aggregated");
  return text_answer(out);
}

Reply show_objects(Call& call) {
  const Groups groups{kPrefix, {}};
  auto body = std::make_shared<MetricsBody>();
  body->add_short([groups, &call](Exposition& out) { write_node(out, groups, call); });
  add_objects(*body, groups, call, selection_of(call));
  body->add_short([&call](Exposition& out) { write_end(out, call, "per-object"); });
  return long_answer(std::string(kText), std::move(body));
}

Answer bad_query(std::string text) {
  Answer answer = empty_answer(400);
  answer.body = std::move(text);
  answer.content_type = "text/plain";
  return answer;
}

// ?queue=REGEX; the answer is why it is none, in RabbitMQ's words.
std::optional<Answer> read_queues(const Request& request, Selection& selection) {
  const auto is_it = [](const auto& each) { return each.first == "queue"; };
  if (std::ranges::count_if(request.query, is_it) > 1) {
    return bad_query("Only one 'queue' query parameter is allowed");
  }
  const std::string_view expression = request.parameter("queue").value_or("");
  if (expression.empty()) return std::nullopt;
  auto pattern = PermissionPattern::compile(expression);
  if (!pattern) return bad_query("Invalid 'queue' regex: " + pattern.error().message);
  selection.queues = std::move(*pattern);
  return std::nullopt;
}

Reply show_detailed(Call& call) {
  Selection selection = selection_of(call);
  if (auto refusal = read_queues(call.request, selection)) return std::move(*refusal);
  Groups groups{kDetailedPrefix, {}};
  for (const auto& [name, value] : call.request.query) {
    if (name == "family") groups.names.insert(value);
  }
  auto body = std::make_shared<MetricsBody>();
  if (!groups.names.empty()) {
    body->add_short([groups, &call](Exposition& out) { write_node(out, groups, call); });
    add_objects(*body, groups, call, selection);
    body->add_short([groups, &call](Exposition& out) { write_cluster(out, groups, call); });
  }
  body->add_short([&call](Exposition& out) { write_info(out, call, "detailed"); });
  return long_answer(std::string(kText), std::move(body));
}

Reply show_memory(Call& call) {
  Exposition out;
  write_memory(out, call);
  write_info(out, call, "memory-breakdown");
  return text_answer(out);
}

Answer findings_text(const Answer& found) {
  Exposition out;
  out.family("coney_finding", Exposition::Type::kGauge,
             "1 for each finding of the page Now that is not muted");
  const boost::json::value body = boost::json::parse(found.body);
  for (const findings::Row& row : findings::Row(body)["findings"].items()) {
    if (row["muted"].exists()) continue;
    out.sample({{"kind", row["kind"].text()},
                {"severity", row["severity"].text()},
                {"vhost", row["vhost"].text()},
                {"name", row["name"].text()}},
               1);
  }
  return text_answer(out);
}

// Like the other metrics, these cover all vhosts.
Reply show_findings(Call& call) {
  const NodeRequest request{{.path = {"api", "coney", "findings"},
                             .headers = {{std::string(kNodeHeader), call.config().node_name}},
                             .peer = {.local_user = "metrics"}},
                            "metrics",
                            {}};
  return Later([&call, request](const Respond& respond) {
    call.services.answer_here(request, [respond](const Answer& found) {
      respond(found.status == 200 ? findings_text(found) : empty_answer(503));
    });
  });
}

// Patterns are for ever.
std::string_view kept(std::string path) {
  static std::set<std::string> paths;
  return *paths.insert(std::move(path)).first;
}

}  // namespace

RouteTable metrics_routes(const ManagementConfig& config) {
  const Need need = config.metrics_need_login ? Need::kMonitoring : Need::kNothing;
  RouteTable table;
  const auto add = [&](std::string_view path, Handler handler) {
    Operation operation = get(need, handler);
    operation.any_type = true;
    table.add(kept(config.metrics_path + std::string(path)), {operation});
  };
  add("", show_sums);
  add("/default", show_sums);
  add("/per-object", show_objects);
  add("/detailed", show_detailed);
  add("/memory-breakdown", show_memory);
  add("/findings", show_findings);
  return table;
}

}  // namespace coney::management
