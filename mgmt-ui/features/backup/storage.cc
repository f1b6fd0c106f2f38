#include <boost/json.hpp>
#include <map>

#include "broker/queue/storage/storage_space.h"
#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/features/backup/exports.h"
#include "mgmt-ui/features/backup/route_list.h"
#include "mgmt-ui/http/listing/listing.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/views/cluster/cluster_copies.h"
#include "mgmt-ui/views/health/node_views.h"

// GET /api/coney/storage: what the disk is used for, what keeps it from being given back, and what
// was found damaged since the start.

namespace coney::management {

namespace json = boost::json;

namespace {

json::object stream(const SpaceView::Stream& of) {
  return {{"live_bytes", of.live}, {"dead_bytes", of.dead}, {"files", of.files}};
}

json::object segments(const SpaceView& of) {
  return {{"durable", stream(of.durable)},
          {"spill", stream(of.spill)},
          {"files_not_synced", of.given_up}};
}

// Those that have most, with their names; what was deleted meanwhile is left out.
json::array queues(const Catalog& catalog, const std::vector<QueueSpace>& spaces) {
  std::map<QueueId, json::object> named;
  for (const QueueSpace& space : spaces) named[space.queue];
  for (const auto& [vhost_name, vhost] : catalog.vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      const auto found = named.find(queue->id);
      if (found != named.end()) found->second = {{"vhost", vhost_name}, {"name", name}};
    }
  }
  json::array all;
  for (const QueueSpace& space : spaces) {
    json::object row = named.at(space.queue);
    if (row.empty()) continue;
    row["live_bytes"] = space.live_bytes;
    row["chunks"] = space.chunks;
    row["files"] = space.files;
    row["file_bytes"] = space.file_bytes;
    all.push_back(std::move(row));
  }
  return all;
}

Reply show_storage(Call& call) {
  const StorageSpace space = call.services.storage_space();
  return json_answer(json::object{{"log", view_row(LogStatusView{space.log})},
                                  {"segments", segments(space.segments)},
                                  {"damage", view_row(DamageView{space.damage})},
                                  {"queues", queues(call.directory.catalog(), space.queues)}});
}

// A node that is down, or that runs 0.2.0, has no row.
Reply list_health(Call& call) {
  const StorageSpace space = call.services.storage_space();
  std::vector<json::object> rows = rows_in(call.others);
  rows.push_back(view_row(StorageHealthView{
      call.config().node_name, {space.log}, {space.damage}, call.config().rabbitmq_data}));
  if (call.request.parameter("replicas") == "true") {
    const json::object report = ClusterCopies(call.services, call.catalog()).own_report();
    rows.back().insert(report.begin(), report.end());
  }
  return list(call.request, std::move(rows));
}

NodeRequest whole_row(const Call& call) {
  return get_request(
      call, call.request.path,
      {{"replicas", std::string(call.request.parameter("replicas").value_or("false"))}});
}

// Answers when this node's disk has the definitions that were committed before the request.
Reply catch_up(Call& call) {
  return Later([&call](const Respond& respond) {
    call.services.submit(CatchUp{}, [respond](const TopologyAnswer& caught_up) {
      respond(json_answer(json::object{{"current", !caught_up.error}}));
    });
  });
}

// For `coneyctl backup`, which reads the files itself; see persistence/backup/backup.h.
Reply keep_log_files(Call& call) {
  constexpr std::int64_t kLongest = 600;
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  const std::int64_t seconds = body->integer("seconds");
  if (body->faults().any()) return bad_request(body->faults());
  if (seconds < 0 || seconds > kLongest) return bad_request("seconds must be from 0 to 600");
  auto* exports = call.services.component<backup::Exports>();
  if (!exports) return no_such_object();
  const LogPosition synced = exports->keep_log_for_command(std::chrono::seconds(seconds));
  return json_answer(
      json::object{{"file", static_cast<std::uint64_t>(synced.file)}, {"offset", synced.offset}});
}

}  // namespace

void add_storage(RouteTable& table) {
  table.add("/api/coney/storage/catch-up", {get(Need::kAdministrator, catch_up)});
  table.add("/api/coney/storage/keep-log", {post(Need::kAdministrator, keep_log_files)});
  table.add("/api/coney/storage/health",
            {at_all_nodes(get(Need::kMonitoring, list_health), whole_row)});
  table.add("/api/coney/storage", {get(Need::kMonitoring, show_storage)});
}

}  // namespace coney::management
