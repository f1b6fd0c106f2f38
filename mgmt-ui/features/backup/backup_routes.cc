// The state and the schedule of backups, and the steps by which a backup of the cluster is
// collected.
#include "broker/topology/definitions/secret_parameters.h"
#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/features/audit/shared_records.h"
#include "mgmt-ui/features/audit/stored_answers.h"
#include "mgmt-ui/features/backup/exports.h"
#include "mgmt-ui/features/backup/route_list.h"
#include "mgmt-ui/features/backup/scheduler.h"
#include "mgmt-ui/features/backup/sources.h"
#include "mgmt-ui/http/routing/forwarding.h"

namespace coney::management {
namespace backup {
namespace {

namespace json = boost::json;

// ---- the schedule and the runs ----

NodeRequest status_request(const Call& call) {
  return get_request(call, {"api", "coney", "backups"});
}

json::value running_elsewhere(const Call& call) {
  for (const auto& [node, status] : call.others) {
    if (findings::Row(status)["running"].exists()) return status.at("running");
  }
  return nullptr;
}

Reply show_status(Call& call) {
  auto* scheduler = call.services.component<Scheduler>();
  if (!scheduler) return no_such_object();
  return Later([scheduler, elsewhere = running_elsewhere(call)](const Respond& respond) {
    scheduler->report([elsewhere, respond](json::object status) {
      if (!elsewhere.is_null()) status["running"] = elsewhere;
      respond(json_answer(status));
    });
  });
}

Reply start_backup(Call& call) {
  auto* scheduler = call.services.component<Scheduler>();
  if (!scheduler) return no_such_object();
  return running_elsewhere(call).is_null() ? scheduler->start_now(call.actor())
                                           : backup_is_running();
}

Reply put_schedule(Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  Schedule schedule = read_schedule(body->object(), body->faults());
  if (body->faults().any()) return bad_request(body->faults());
  schedule.since = call.services.wall_milliseconds();
  return carry_out(call, PutGlobalParameter{{std::string(kBackupScheduleParameter),
                                             json::serialize(schedule_row(schedule))}});
}

Reply delete_schedule(Call& call) {
  if (!call.catalog().global_parameters().contains(kBackupScheduleParameter))
    return no_such_object();
  return carry_out(call, DeleteGlobalParameter{std::string(kBackupScheduleParameter)},
                   without_content);
}

// coneyctl may run on a machine with another clock, so only the duration is taken from its times.
Reply record_run(Call& call) {
  const auto body = parse_json(call.request.body);
  if (!body) return body.error();
  Run run = run_of(findings::Row(*body));
  if (run.directory.empty() || run.finished < run.started)
    return bad_request("a run needs a directory, and cannot finish before its start");
  const std::int64_t now = call.services.wall_milliseconds();
  run.started += now - std::exchange(run.finished, now);
  run.is_scheduled = false;
  if (!call.services.shared_records()) return no_content();
  return Later([&call, run](const Respond& respond) {
    call.services.shared_records()->add(
        {run_event(run, call.actor())},
        [respond](const auto& written) { respond(written ? no_content() : store_unavailable()); });
  });
}

// ---- collecting ----

Reply list_sources(Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  const bool wants_all = body->flag("all", false);
  if (body->faults().any()) return bad_request(body->faults());
  return Later([&call, wants_all](const Respond& respond) {
    find_sources(call.services, call.catalog(), wants_all, respond);
  });
}

Reply export_definitions(Call& call, Exports& exports) {
  return Later([&call, &exports](const Respond& respond) {
    call.services.submit(CatchUp{}, [&call, &exports, respond](const TopologyAnswer& caught_up) {
      exports.begin_definitions(call.name("id"), [respond, is_current = !caught_up.error](
                                                     const Answer& begun) {
        respond(begun.status == 204 ? json_answer(json::object{{"current", is_current}}) : begun);
      });
    });
  });
}

// Whether this node has a replica shows on its disk.
std::vector<WantedQueue> queues_here(const Call& call, const std::set<std::uint64_t>& ids) {
  std::vector<WantedQueue> queues;
  for (const auto& [vhost_name, vhost] : call.catalog().vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      const bool is_replicated = !queue->members.empty();
      const bool is_home = queue->home == NodeNumber{} ||
                           call.catalog().node_name(queue->home) == call.config().node_name;
      if (ids.contains(static_cast<std::uint64_t>(queue->stored_id)) && (is_replicated || is_home))
        queues.push_back(
            {queue->stored_id, is_replicated, queue->settings->type == QueueType::kStream});
    }
  }
  return queues;
}

Reply select_queues(Call& call, Exports& exports, JsonBody& body) {
  const auto ids = json::try_value_to<std::vector<std::uint64_t>>(body.any("queues"));
  const auto from =
      json::try_value_to<std::vector<std::pair<std::uint64_t, std::uint64_t>>>(body.any("from"));
  const bool passes_gaps = body.flag("pass_gaps", false);
  if (body.faults().any()) return bad_request(body.faults());
  if (!ids || !from)
    return bad_request("queues must list numbers, and from must list pairs of numbers");
  ExportOrder order{queues_here(call, {ids->begin(), ids->end()}), {}, passes_gaps};
  for (const auto& [lane, position] : *from) order.from[StoredQueueId{lane}] = position;
  Answer answer = exports.select(call.name("id"), std::move(order));
  // The user gets these messages, whether or not a backup is reported later.
  if (answer.status == 204 && !call.caller.name.empty())
    call.services.audit({.actor = call.actor(),
                         .kind = "node",
                         .action = "queues_exported",
                         .name = call.config().node_name});
  return answer;
}

Reply read_export(Call& call, Exports& exports, JsonBody& body) {
  const auto offset = static_cast<std::uint64_t>(body.integer("offset"));
  const auto bytes = static_cast<std::size_t>(body.integer("bytes"));
  if (bytes == 0 || bytes > kLargestPiece)
    body.faults().report("/bytes", "bytes must be from 1 to 1048576");
  if (body.faults().any()) return bad_request(body.faults());
  return Later(std::bind_front(&Exports::read, &exports, call.name("id"), offset, bytes));
}

Reply take_step(Call& call) {
  auto* exports = call.services.component<Exports>();
  if (!exports) return no_such_object();
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  const std::string &id = call.name("id"), &step = call.name("step");
  if (step == "definitions") return export_definitions(call, *exports);
  if (step == "begin") return Later(std::bind_front(&Exports::begin_queues, exports, id));
  if (step == "cut") return Later(std::bind_front(&Exports::cut, exports, id));
  if (step == "select") return select_queues(call, *exports, *body);
  if (step == "read") return read_export(call, *exports, *body);
  if (step != "end") return no_such_object();
  exports->drop(id);
  return no_content();
}

}  // namespace
}  // namespace backup

void add_backups(RouteTable& table) {
  constexpr Need kAdmin = Need::kAdministrator;
  table.add("/api/coney/backups",
            {at_all_nodes(get(Need::kMonitoring, backup::show_status)),
             at_all_nodes(post(kAdmin, backup::start_backup), backup::status_request)});
  table.add("/api/coney/backups/schedule",
            {put(kAdmin, backup::put_schedule), del(kAdmin, backup::delete_schedule)});
  table.add("/api/coney/backups/runs", {post(kAdmin, backup::record_run)});
  table.add("/api/coney/backups/sources", {post(kAdmin, backup::list_sources)});
  table.add("/api/coney/backups/exports/{id}/{step}",
            {post(kAdmin, backup::take_step, 32 * kSmallBody)});
}

}  // namespace coney::management
