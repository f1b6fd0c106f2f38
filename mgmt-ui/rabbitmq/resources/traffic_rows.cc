#include "mgmt-ui/rabbitmq/resources/traffic_rows.h"

#include <algorithm>
#include <span>

#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/http/routing/tables_of.h"
#include "mgmt-ui/rabbitmq/resources/client_rows.h"
#include "mgmt-ui/rabbitmq/resources/object_statistics.h"
#include "mgmt-ui/views/stats/message_stats.h"
#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management {

namespace json = boost::json;

namespace {

using Put = void (*)(json::object& to, const CountSource& source, const Details& details);

bool has_published(const MessageCounts& counts) {
  return counts[kPublish] != 0;
}
bool has_got(const MessageCounts& counts) {
  return any(counts, kDeliver, kAck);
}

// {"stats": {"publish": 1, ...}, "exchange": {...}} of each row that `about` has something to say
// about: the name of the other side and what is shown of it.
template <typename Rows, typename About>
json::array traffic(const Call& call, Rows rows, bool (*wanted)(const MessageCounts&), Put put,
                    std::string_view field, About about) {
  std::erase_if(rows, [wanted](const auto* row) { return !wanted(row->counts); });
  const auto busier = [](const auto* a, const auto* b) {
    const auto sum = [](const MessageCounts& counts) {
      return counts[kPublish] + counts[kDeliver] + counts[kDeliverNoAck] + counts[kGet] +
             counts[kGetNoAck];
    };
    return sum(a->counts) > sum(b->counts);
  };
  const std::size_t count = std::min(rows.size(), kMostTrafficRows);
  std::ranges::partial_sort(rows, rows.begin() + static_cast<std::ptrdiff_t>(count), busier);
  json::array shown;
  for (const auto* row : std::span(rows).first(count)) {
    json::object other = about(*row);
    if (other.empty()) continue;  // gone already
    const History* const history = row->history.get();
    json::object stats;
    put(stats, {row->counts, std::span(&history, 1)}, message_details(call));
    shown.push_back({{"stats", std::move(stats)}, {field, std::move(other)}});
  }
  return shown;
}

json::object exchange_place(const Call& call, const ExchangeName& exchange) {
  const Vhost* vhost = call.directory.find_vhost(exchange.vhost);
  if (!vhost || !vhost->find_exchange(exchange.name)) return {};
  return {{"name", json_text(exchange.name)}, {"vhost", json_text(exchange.vhost)}};
}

json::object queue_place(const Call& call, QueueId id) {
  const QueueStats* queue = tables(call).find(id);
  if (!queue) return {};
  return {{"name", json_text(queue->record->name)}, {"vhost", json_text(queue->record->vhost)}};
}

json::object channel_place(const Call& call, ChannelId id) {
  const ChannelStats* channel = tables(call).find(id);
  return channel ? channel_details(call, *channel->connection, id.number) : json::object();
}

}  // namespace

void put_queue_traffic(const Call& call, QueueId queue, json::object& to) {
  const TrafficTables& known = tables(call).traffic();
  const auto by_channel = [&call](const auto& row) { return channel_place(call, row.left); };
  to["incoming"] =
      traffic(call, known.routed().of_right(queue), has_published, put_publish, "exchange",
              [&call](const auto& row) { return exchange_place(call, row.left); });
  to["publisher_details"] = traffic(call, known.used().of_right(queue), has_published, put_publish,
                                    "channel_details", by_channel);
  to["deliveries"] = traffic(call, known.used().of_right(queue), has_got, put_deliveries,
                             "channel_details", by_channel);
}

void put_exchange_traffic(const Call& call, const ExchangeRecord& exchange, json::object& to) {
  const TrafficTables& known = tables(call).traffic();
  const ExchangeName name{exchange.vhost, exchange.name};
  to["incoming"] =
      traffic(call, known.published().of_right(name), has_published, put_publish, "channel_details",
              [&call](const auto& row) { return channel_place(call, row.left); });
  to["outgoing"] = traffic(call, known.routed().of_left(name), has_published, put_publish, "queue",
                           [&call](const auto& row) { return queue_place(call, row.right); });
}

void put_channel_traffic(const Call& call, const ChannelStats& channel, json::object& to) {
  const TrafficTables& known = tables(call).traffic();
  to["publishes"] =
      traffic(call, known.published().of_left(channel.id), has_published, put_publish, "exchange",
              [&call](const auto& row) { return exchange_place(call, row.right); });
  to["deliveries"] =
      traffic(call, known.used().of_left(channel.id), has_got, put_deliveries, "queue",
              [&call](const auto& row) { return queue_place(call, row.right); });
}

}  // namespace coney::management
