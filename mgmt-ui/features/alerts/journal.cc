#include "mgmt-ui/features/alerts/journal.h"

#include "mgmt-ui/features/audit/shared_records.h"

namespace coney::management::alerts {

namespace json = boost::json;

namespace {

constexpr const char* kOnlyIncidents = R"(["incident"])";

std::vector<Incident> incidents_in(const AuditEntries& entries) {
  std::vector<Incident> incidents;
  for (const AuditEntry& entry : entries) {
    boost::system::error_code ignored;
    const json::value details = json::parse(entry.details, ignored);
    std::optional<Incident> incident = read_incident(Row(details));
    if (!incident) continue;
    // The audit log shortens details that look like a URI.
    incident->vhost = entry.vhost;
    incident->name = entry.name;
    incidents.push_back(std::move(*incident));
  }
  return incidents;
}

void load(Services& services, const std::vector<AuditQuery>& queries, const ThenRecords& then) {
  SharedRecords* const log = services.shared_records();
  if (!log) return then(std::nullopt);
  log->find(queries, [&services, then, limit = queries.front().limit](const auto& found) {
    if (!found) return then(std::nullopt);
    const auto records = std::make_shared<Records>(Records{{}, std::ssize(*found) < limit});
    services.calculate([records, entries = *found] { records->incidents = incidents_in(entries); },
                       [records, then](bool is_done) {
                         then(is_done ? std::optional(std::move(*records)) : std::nullopt);
                       });
  });
}

}  // namespace

void store_records(Services& services, const std::vector<Incident>& incidents) {
  // The journal has its own share of the file.
  static const ActorPtr kActor = std::make_shared<Actor>(Actor{"(findings)", "", "", "broker"});
  if (incidents.empty() || !services.shared_records()) return;
  std::vector<AuditEvent> events;
  events.reserve(incidents.size());
  for (const Incident& incident : incidents) {
    events.push_back({.actor = kActor,
                      .category = AuditCategory::kApplications,
                      .kind = "incident",
                      .action = incident.ended_at ? "ended" : "open",
                      .vhost = incident.vhost,
                      .name = incident.name,
                      .add_details = [incident](json::object& details) {
                        details = stored_incident(incident);
                      }});
  }
  services.shared_records()->add(std::move(events));
}

void load_newest_records(Services& services, std::uint64_t most, const ThenRecords& then) {
  load(services, {{.limit = static_cast<std::int64_t>(most), .kinds = kOnlyIncidents}}, then);
}

void load_ended(Services& services, std::int64_t from, std::int64_t to, const std::string& vhosts,
                const ThenRecords& then) {
  constexpr std::int64_t kMostEntries = 5000;
  AuditQuery later{.from = to,
                   .limit = kMostEntries,
                   .kinds = kOnlyIncidents,
                   .vhosts = vhosts,
                   .action = "ended"};
  AuditQuery within = later;
  within.from = from;
  within.before = {to};
  load(services, {within, later}, then);
}

}  // namespace coney::management::alerts
