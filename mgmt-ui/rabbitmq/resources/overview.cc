#include <boost/json.hpp>

#include "broker/topology/cluster_name.h"
#include "broker/topology/definitions/argument_json.h"
#include "broker/topology/own_parameters.h"
#include "mgmt-ui/http/listing/listing.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/http/routing/tables_of.h"
#include "mgmt-ui/rabbitmq/resources/client_rows.h"
#include "mgmt-ui/rabbitmq/resources/json_parts.h"
#include "mgmt-ui/rabbitmq/resources/node_facts.h"
#include "mgmt-ui/rabbitmq/resources/object_statistics.h"
#include "mgmt-ui/rabbitmq/resources/resources.h"
#include "mgmt-ui/views/health/node_views.h"
#include "mgmt-ui/views/stats/message_stats.h"
#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management {

namespace json = boost::json;

namespace {

json::object cluster_tags(const Catalog& catalog) {
  const auto found = catalog.global_parameters().find(kClusterTagsParameter);
  if (found == catalog.global_parameters().end()) return {};
  boost::system::error_code ignored;
  const json::value tags = json::parse(found->second->value, ignored);
  return tags.is_object() ? tags.get_object() : json::object();
}

json::object basics(const Call& call) {
  const Config& config = call.config();
  json::object row{
      {"management_version", config.server_version},
      {"rates_mode", "basic"},
      {"sample_retention_policies", json::object{{"global", json::array{600, 3600, 28800, 86400}},
                                                 {"basic", json::array{600, 3600}},
                                                 {"detailed", json::array{600}}}},
      {"exchange_types", exchange_types()},
      {"product_version", config.server_version},
      {"product_name", config.server_product},
      {"cluster_name", cluster_name(call.catalog(), call.config())},
      {"cluster_tags", cluster_tags(call.catalog())},
      {"node_tags", json_texts(config.placement.node_tags)},
      {"disable_stats", without_statistics(call)},
      {"default_queue_type", config.default_queue_type},
      {"is_op_policy_updating_enabled", true},
      {"enable_queue_totals", call.request.flag("enable_queue_totals")},
      {"require_definition_json_extension", false}};
  put_versions(config, row);
  return row;
}

// Monitoring users see all sums, others those of the vhosts that they may use.
struct Sums {
  Totals totals{};
  std::vector<const History*> histories;
  CountSource source() const { return {totals, histories}; }
};

Sums sums_of(const Call& call) {
  if (call.caller.is_monitoring()) {
    return {tables(call).node().totals, {&tables(call).node().history}};
  }
  Sums sums;
  for (const Vhost* vhost : call.directory.vhosts()) {
    const TotalStats* stats = tables(call).find_vhost(vhost->record->name);
    if (!stats || !call.sees(vhost->record->name)) continue;
    for (std::size_t n = 0; n != kVhostColumns; ++n) sums.totals[n] += stats->totals[n];
    sums.histories.push_back(&stats->history);
  }
  return sums;
}

constexpr std::pair<std::string_view, Column> kChurn[] = {
    {"connection_created", kConnectionCreated},
    {"connection_closed", kConnectionClosed},
    {"channel_created", kChannelCreated},
    {"channel_closed", kChannelClosed},
    {"queue_declared", kQueueDeclared},
    {"queue_created", kQueueCreated},
    {"queue_deleted", kQueueDeleted}};
constexpr std::pair<std::string_view, Column> kDisk[] = {{"disk_reads", kDiskReads},
                                                         {"disk_writes", kDiskWrites}};

// Of all vhosts, whoever asks.
void put_node_counts(const Call& call, std::span<const std::pair<std::string_view, Column>> counts,
                     json::object& to) {
  const TotalStats& node = tables(call).node();
  const History* const history = &node.history;
  for (const auto& [name, column] : counts) {
    const std::size_t at = column;
    put_count(to, name, node.totals, std::span(&at, 1), std::span(&history, 1),
              message_details(call));
  }
}

void put_statistics(const Call& call, json::object& to) {
  const Sums sums = sums_of(call);
  json::object messages;
  put_publishes(messages, sums.source(), message_details(call));
  put_deliveries(messages, sums.source(), message_details(call));
  put_node_counts(call, kDisk, messages);
  to["message_stats"] = std::move(messages);
  json::object churn;
  put_node_counts(call, kChurn, churn);
  to["churn_rates"] = std::move(churn);
  json::object lengths;
  put_lengths(lengths, sums.source(), length_details(call));
  to["queue_totals"] = std::move(lengths);
  to["statistics_db_event_queue"] = 0;
}

std::size_t shown_queue_count(const Vhost& vhost) {
  return vhost.queues.size() - vhost.hidden_queues;
}

json::object object_totals(const Call& call) {
  std::size_t queues = 0, exchanges = 0, connections = 0, channels = 0;
  for (const Vhost* vhost : call.directory.vhosts()) {
    if (!call.monitors(vhost->record->name)) continue;
    queues += shown_queue_count(*vhost);
    exchanges += vhost->exchanges.size();
  }
  if (call.caller.is_monitoring()) {
    connections = tables(call).connections().size();
    channels = tables(call).channel_count();
  } else {
    for (const auto& [name, connection] : tables(call).connections()) {
      if (!sees(call, *connection)) continue;
      ++connections;
      channels += tables(call).channels_of(connection->id).size();
    }
  }
  json::object totals{{"queues", queues}, {"exchanges", exchanges}, {"connections", connections}};
  if (without_statistics(call)) return totals;
  totals["channels"] = channels;
  if (call.caller.is_monitoring()) totals["consumers"] = tables(call).consumer_count();
  return totals;
}

json::array joined(json::array own, const std::vector<json::object>& others) {
  own.insert(own.end(), others.begin(), others.end());
  return own;
}

Reply show_overview(Call& call) {
  json::object row = basics(call);
  if (!without_statistics(call)) put_statistics(call, row);
  row["object_totals"] = object_totals(call);
  if (call.caller.is_monitoring()) {
    row["node"] = call.config().node_name;
    if (!without_statistics(call)) {
      row[ListenerView::kList] = joined(listeners(call), rows_in(call.others, ListenerView::kList));
      row["contexts"] = joined(contexts(call, true), rows_in(call.others, "contexts"));
    }
  }
  return show(call.request, std::move(row));
}

NodeRequest listeners_request(const Call& call) {
  return get_request(call, call.request.path,
                     {{"columns", std::string(ListenerView::kList) + ",contexts"}});
}

}  // namespace

void add_overview(RouteTable& table) {
  table.add("/api/overview",
            {at_all_nodes(current(get(Need::kManagement, show_overview)), listeners_request)});
}

}  // namespace coney::management
