#include "mgmt-ui/features/alerts/incident.h"

#include <algorithm>
#include <cassert>

#include "mgmt-ui/base/http/request.h"

namespace coney::management::alerts {

namespace json = boost::json;

namespace {

std::string shortened(std::string text) {
  constexpr std::size_t kLongest = 1024;
  if (text.size() <= kLongest) return text;
  std::size_t end = kLongest - 3;
  while (end != 0 && (static_cast<unsigned char>(text[end]) & 0xC0U) == 0x80U) --end;
  return text.substr(0, end) + "...";
}

Stage severity_of(Row row) {
  return row["severity"].text() == "critical" ? Stage::kCritical : Stage::kWarning;
}

void take_texts(Row row, Incident& incident) {
  incident.severity = severity_of(row);
  incident.title = shortened(row["title"].text());
  std::string reason = row["reason"].text();
  for (const Row& detail : row["details"].items()) {
    reason += " " + detail.text();
    if (!reason.ends_with('.')) reason += '.';
  }
  incident.reason = shortened(std::move(reason));
  incident.fix = shortened(row["fix"].text());
}

std::int64_t time_in(Row field) {
  constexpr double kYear9999 = 253'402'300'799'000;
  return static_cast<std::int64_t>(std::clamp(field.number(), 0.0, kYear9999));
}

Stage stage_in(Row field, Stage last) {
  return static_cast<Stage>(
      static_cast<int>(std::clamp<double>(field.number(), 0, static_cast<int>(last))));
}

}  // namespace

std::string_view severity_name(Stage severity) {
  assert(severity == Stage::kWarning || severity == Stage::kCritical);
  return severity == Stage::kCritical ? "critical" : "warning";
}

FindingKey key_of(Row finding) {
  return {finding["kind"].text(), finding["vhost"].text(), finding["name"].text()};
}

bool Incident::escalate(Row finding) {
  if (severity_of(finding) <= severity) return false;
  take_texts(finding, *this);
  link = "#";
  for (const Row& segment : finding["page"].items()) link += "/" + percent_encode(segment.text());
  if (const std::string tab = finding["tab"].text(); !tab.empty())
    link += "?tab=" + percent_encode(tab);
  return true;
}

void Incident::merge(const Incident& other) {
  assert(id == other.id);
  if (other.severity > severity) {
    std::tie(severity, title, reason, fix, link) =
        std::tie(other.severity, other.title, other.reason, other.fix, other.link);
  }
  ended_at = std::max(ended_at, other.ended_at);
  for (const auto& [target, theirs] : other.notices) {
    Notice& ours = notices[target];
    ours = {std::max(ours.due, theirs.due), std::max(ours.sent, theirs.sent)};
  }
}

Stage Incident::news_for(const std::string& target) const {
  const auto found = notices.find(target);
  if (found == notices.end()) return Stage::kNone;
  const Notice& notice = found->second;
  if (notice.sent < notice.due) return notice.due;
  return ended_at && notice.sent != Stage::kEnded ? Stage::kEnded : Stage::kNone;
}

json::object incident_row(const Incident& incident) {
  json::object row{{"id", incident.id},
                   {"kind", incident.kind},
                   {"vhost", incident.vhost},
                   {"name", incident.name},
                   {"severity", severity_name(incident.severity)},
                   {"began_at", incident.began_at},
                   {"ended_at", nullptr},
                   {"title", incident.title},
                   {"reason", incident.reason},
                   {"fix", incident.fix},
                   {"link", incident.link}};
  if (incident.ended_at) row["ended_at"] = *incident.ended_at;
  return row;
}

json::object stored_incident(const Incident& incident) {
  json::object row = incident_row(incident);
  json::array& notices = row["notices"].emplace_array();
  for (const auto& [target, notice] : incident.notices) {
    notices.push_back(json::object{{"target", target},
                                   {"due", static_cast<int>(notice.due)},
                                   {"sent", static_cast<int>(notice.sent)}});
  }
  return row;
}

std::optional<Incident> read_incident(Row row) {
  Incident incident{.id = row["id"].text(),
                    .kind = row["kind"].text(),
                    .vhost = row["vhost"].text(),
                    .name = row["name"].text(),
                    .began_at = time_in(row["began_at"]),
                    .link = row["link"].text()};
  if (incident.id.empty() || !incident.link.starts_with('#')) return std::nullopt;
  if (row["ended_at"].exists()) incident.ended_at = time_in(row["ended_at"]);
  take_texts(row, incident);
  for (const Row& notice : row["notices"].items()) {
    incident.notices[notice["target"].text()] = {stage_in(notice["due"], Stage::kCritical),
                                                 stage_in(notice["sent"], Stage::kEnded)};
  }
  return incident;
}

}  // namespace coney::management::alerts
