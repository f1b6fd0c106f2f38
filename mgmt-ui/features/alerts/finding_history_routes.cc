// The findings of a period with their starts and ends, and the node that records them.
#include "mgmt-ui/features/alerts/journal.h"
#include "mgmt-ui/features/alerts/reporter.h"
#include "mgmt-ui/features/alerts/route_list.h"
#include "mgmt-ui/features/audit/stored_answers.h"

namespace coney::management {

namespace json = boost::json;

namespace {

struct PastFindings {
  std::int64_t from = 0, to = 0;
  std::size_t limit = 0;
  std::map<std::pair<std::int64_t, std::string>, alerts::Incident, std::greater<>> found{};
  bool is_complete = true;

  void add(const alerts::Incident& record) {
    found.try_emplace({record.began_at, record.id}, record).first->second.merge(record);
  }
};

bool is_wanted_incident(const Call& call, const PastFindings& past, const alerts::Incident& one) {
  const Request& request = call.request;
  return one.began_at <= past.to && one.ended_at.value_or(INT64_MAX) >= past.from &&
         request.parameter("vhost").value_or(one.vhost) == one.vhost &&
         request.parameter("name").value_or(one.name) == one.name &&
         (one.vhost.empty() ? call.caller.is_monitoring() : call.sees(one.vhost));
}

// The texts were written for an administrator, and may name other users' clients.
alerts::Incident as_caller_sees(const Call& call, alerts::Incident incident) {
  if (call.caller.is_monitoring()) return incident;
  incident.title = incident.kind;
  std::ranges::replace(incident.title, '_', ' ');
  incident.title = incident.name + ": " + incident.title;
  incident.reason = incident.fix = "";
  return incident;
}

Answer past_findings_answer(const Call& call, const PastFindings& past) {
  json::array rows;
  std::size_t wanted = 0;
  for (const auto& [position, incident] : past.found) {
    if (is_wanted_incident(call, past, incident) && ++wanted <= past.limit)
      rows.push_back(alerts::incident_row(as_caller_sees(call, incident)));
  }
  return json_answer(json::object{{"findings", std::move(rows)},
                                  {"complete", past.is_complete && wanted <= past.limit}});
}

// While the reporter changes, the open incidents come from this node's copy of the journal.
void add_open_incidents(Services& services, const std::shared_ptr<PastFindings>& past,
                        const std::function<void()>& then) {
  const auto take_records = [past, then](const std::optional<alerts::Records>& records) {
    past->is_complete &= records.has_value();
    if (records)
      std::ranges::for_each(records->incidents, std::bind_front(&PastFindings::add, past));
    then();
  };
  alerts::ask_reporter(services, true, [&services, past, then, take_records](findings::Row state) {
    if (!state["open"].exists())
      return alerts::load_newest_records(services, alerts::IncidentsCore::kRecordsToLoad,
                                         take_records);
    for (const findings::Row& row : state["open"].items()) {
      if (const auto incident = alerts::read_incident(row)) past->add(*incident);
    }
    then();
  });
}

PastFindings read_past_period(const Call& call, Faults& faults) {
  constexpr std::uint64_t kDay = 86'400;
  const Request& request = call.request;
  const auto age =
      static_cast<std::int64_t>(read_number(request, "age", kDay, 1, 3650 * kDay, faults));
  const std::int64_t to = read_time(request, "to", INT64_MAX, faults);
  const std::int64_t end = std::min(to, call.services.wall_milliseconds());
  const std::int64_t from = read_time(request, "from", end - std::min(end, 1000 * age), faults);
  if (from > to) faults.report("/from", "the period must begin before it ends");
  return {from, to, read_number(request, "limit", 500, 1, 5000, faults)};
}

Reply list_past_findings(Call& call) {
  Faults faults;
  const auto past = std::make_shared<PastFindings>(read_past_period(call, faults));
  if (faults.any()) return bad_request(faults);
  if (!call.services.shared_records()) return store_unavailable();
  return Later([&call, past, vhosts = visible_vhosts(call)](const Respond& respond) {
    const auto finish = [&call, past, respond](const std::optional<alerts::Records>& ended) {
      if (!ended) return respond(store_unavailable());
      for (const alerts::Incident& record : ended->incidents) past->add(record);
      past->is_complete &= ended->is_complete;
      respond(past_findings_answer(call, *past));
    };
    add_open_incidents(call.services, past, [&call, past, vhosts, finish] {
      alerts::load_ended(call.services, past->from, past->to, vhosts, finish);
    });
  });
}

Reply show_reporter(Call& call) {
  const auto* reporter = call.services.component<alerts::Reporter>();
  return reporter ? json_answer(reporter->state(call.request.flag("open"))) : no_such_object();
}

}  // namespace

void add_finding_history(RouteTable& table) {
  table.add("/api/coney/findings/history", {get(Need::kManagement, list_past_findings)});
  table.add("/api/coney/findings/reporter", {get(Need::kAdministrator, show_reporter)});
}

}  // namespace coney::management
