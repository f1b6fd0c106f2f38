#include "mgmt-ui/features/alerts/incidents_core.h"

#include <algorithm>

namespace coney::management::alerts {

void IncidentsCore::load(const std::vector<Incident>& records, std::int64_t wall_time) {
  for (const Incident& record : records) {
    const auto [at, is_new] = entries_.try_emplace({record.began_at, record.id}, Entry{record});
    if (!is_new) at->second.incident.merge(record);
  }
  forget_the_past(wall_time);
}

void IncidentsCore::observe(const Observation& seen, const std::vector<Target>& targets) {
  now_ = seen.steady_time;
  const std::vector<Row> findings = seen.answer["findings"].items();
  std::map<FindingKey, Row> found;
  for (const Row& finding : findings) found.emplace(key_of(finding), finding);
  std::set<FindingKey> known;
  for (auto& [position, entry] : entries_) {
    if (entry.incident.ended_at) continue;
    const auto finding = found.find(*known.insert(entry.incident.key()).first);
    finding == found.end() ? miss(entry, seen) : confirm(entry, finding->second, targets);
  }
  left_out_ = 0;
  for (const Row& finding : findings) {
    const bool is_in_vhost = !finding["vhost"].text().empty();
    if ((is_in_vhost && !seen.has_majority) || !known.insert(key_of(finding)).second) continue;
    is_in_vhost&& known.size() > kMostOpen ? void(++left_out_) : begin(finding, seen, targets);
  }
  forget_the_past(seen.wall_time);
  forget_deleted_targets(targets);
}

void IncidentsCore::begin(Row finding, const Observation& seen,
                          const std::vector<Target>& targets) {
  const std::string id = id_prefix_ + std::to_string(++last_id_);
  const auto [kind, vhost, name] = key_of(finding);
  Entry& entry = entries_[{seen.wall_time, id}];
  entry.incident = {id, kind, vhost, name, seen.wall_time};
  confirm(entry, finding, targets);
}

void IncidentsCore::confirm(Entry& entry, Row finding, const std::vector<Target>& targets) {
  Incident& incident = entry.incident;
  entry.absence.reset();
  entry.was_seen = true;
  entry.is_muted = finding["muted"].exists();
  entry.is_changed |= incident.escalate(finding);
  for (const Target& target : targets) {
    if (entry.is_muted || !target.fault.empty() || !target.wants(incident)) continue;
    Stage& due = incident.notices[target.name].due;
    entry.is_changed |= std::exchange(due, incident.severity) != incident.severity;
  }
}

void IncidentsCore::miss(Entry& entry, const Observation& seen) {
  Incident& incident = entry.incident;
  if (!seen.has_majority || seen.is_hidden(incident)) return entry.absence.reset();
  if (!entry.absence) entry.absence = {seen.wall_time, seen.steady_time};
  const std::uint64_t wait = seen.answer["complete"].is(true) ? kQuietTime : kBlindTime;
  if (seen.steady_time - entry.absence->steady_time < wait || (seen.is_fresh && !entry.was_seen))
    return;
  incident.ended_at = std::max(incident.began_at, entry.absence->wall_time);
  entry.is_changed = true;
}

// An incident stays after its last alert, so that an outdated record cannot open it again.
void IncidentsCore::forget_the_past(std::int64_t wall_time) {
  std::vector<decltype(entries_)::iterator> ended;
  for (auto at = entries_.begin(); at != entries_.end(); ++at) {
    if (at->second.incident.ended_at && !at->second.is_changed) ended.push_back(at);
  }
  const auto age = [wall_time](auto at) { return wall_time - *at->second.incident.ended_at; };
  std::ranges::stable_sort(ended, {}, age);
  for (std::size_t n = 0; n != ended.size(); ++n) {
    if (n >= kMostEnded || std::cmp_greater(age(ended[n]), kRetryTime)) entries_.erase(ended[n]);
  }
}

void IncidentsCore::forget_deleted_targets(const std::vector<Target>& targets) {
  for (auto& [position, entry] : entries_) {
    std::erase_if(entry.incident.notices, [&targets](const auto& notice) {
      return std::ranges::count(targets, notice.first, &Target::name) == 0;
    });
  }
}

std::vector<Incident> IncidentsCore::take_records() {
  constexpr std::uint64_t kRenewalTime = 43'200'000;  // Half of the audit log's shortest retention.
  std::vector<Incident> records;
  for (auto& [position, entry] : entries_) {
    const bool is_old = entry.record_number == 0 || now_ - entry.recorded_at > kRenewalTime ||
                        records_ - entry.record_number > kRecordsToLoad / 2;
    if (!entry.is_changed && (entry.incident.ended_at || !is_old)) continue;
    entry.is_changed = false;
    entry.recorded_at = now_;
    entry.record_number = ++records_;
    records.push_back(entry.incident);
  }
  return records;
}

// A finding that has come back is announced only after the end of its previous incident.
Alerts IncidentsCore::due_for(const std::string& target, std::size_t most) const {
  Alerts alerts;
  std::set<FindingKey> keys;
  for (auto at = entries_.begin(); at != entries_.end() && alerts.size() != most; ++at) {
    const Incident& incident = at->second.incident;
    const Stage stage = incident.news_for(target);
    if (stage != Stage::kNone && keys.insert(incident.key()).second)
      alerts.push_back({incident, stage});
  }
  return alerts;
}

std::size_t IncidentsCore::count_due(const std::string& target) const {
  return static_cast<std::size_t>(std::ranges::count_if(entries_, [&target](const auto& each) {
    return each.second.incident.news_for(target) != Stage::kNone;
  }));
}

Alerts IncidentsCore::firing_at(const std::string& target) const {
  Alerts alerts;
  for (const auto& [position, entry] : entries_) {
    const auto notice = entry.incident.notices.find(target);
    if (entry.incident.ended_at || entry.is_muted || notice == entry.incident.notices.end())
      continue;
    if (notice->second.sent != Stage::kNone)
      alerts.push_back({entry.incident, notice->second.sent});
  }
  return alerts;
}

void IncidentsCore::mark_sent(const std::string& target, const Alerts& alerts) {
  for (const auto& [incident, stage] : alerts) {
    const auto found = entries_.find({incident.began_at, incident.id});
    if (found == entries_.end()) continue;
    Stage& sent = found->second.incident.notices[target].sent;
    found->second.is_changed |= sent < stage;
    sent = std::max(sent, stage);
  }
}

std::vector<const Incident*> IncidentsCore::open() const {
  std::vector<const Incident*> incidents;
  for (const auto& [position, entry] : entries_) {
    if (!entry.incident.ended_at) incidents.push_back(&entry.incident);
  }
  return incidents;
}

}  // namespace coney::management::alerts
