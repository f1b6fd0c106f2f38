#include "mgmt-ui/features/alerts/payload.h"

#include <fmt/chrono.h>

#include "mgmt-ui/features/findings/words.h"

namespace coney::management::alerts {

namespace json = boost::json;

namespace {

std::string link_to(const Incident& incident, const Target& target) {
  const std::string& base = target.dashboard_url;
  return base.empty() ? "" : base + (base.ends_with('/') ? "" : "/") + incident.link;
}

json::value plain_payload(const Target& target, const std::string& cluster, const Alerts& alerts,
                          std::int64_t /*now*/) {
  json::array rows;
  for (const auto& [incident, stage] : alerts) {
    json::object row = incident_row(incident);
    row["status"] = stage == Stage::kEnded ? "resolved" : "firing";
    row["link"] = link_to(incident, target);
    rows.push_back(std::move(row));
  }
  return json::object{{"cluster", cluster}, {"alerts", std::move(rows)}};
}

// Slack reads mentions and links between angle brackets, and compatible servers read "@here". A
// line break would let a name pass for another alert.
std::string slack_text(std::string_view text) {
  constexpr std::pair<char, std::string_view> kEscapes[] = {
      {'&', "&amp;"}, {'<', "&lt;"}, {'>', "&gt;"}, {'\n', " "}, {'\r', " "}};
  std::string escaped;
  for (char before = ' '; const char each : text) {
    const auto* escape = std::ranges::find(kEscapes, each, [](auto pair) { return pair.first; });
    escaped += escape == std::end(kEscapes) ? std::string_view(&each, 1) : escape->second;
    const bool begins_word = std::isalnum(static_cast<unsigned char>(before)) == 0;
    if (each == '@' && begins_word) escaped += "\u200B";
    before = each;
  }
  return escaped;
}

std::string slack_paragraph(const Target& target, const std::string& cluster, const Alert& alert) {
  const Incident& incident = alert.incident;
  const std::string subject = fmt::format("{} [cluster {}]", incident.title, cluster);
  if (alert.stage == Stage::kEnded) {
    const auto lasted = static_cast<double>(incident.ended_at.value_or(0) - incident.began_at);
    return slack_text(fmt::format("RESOLVED after {}: {}", findings::duration(lasted), subject));
  }
  std::vector lines{(alert.stage == Stage::kCritical ? "URGENT: " : "WARNING: ") + subject,
                    incident.reason, incident.fix, link_to(incident, target)};
  for (std::string& line : lines) line = slack_text(line);
  return findings::joined(std::move(lines), "\n");
}

json::value slack_payload(const Target& target, const std::string& cluster, const Alerts& alerts,
                          std::int64_t /*now*/) {
  std::vector<std::string> paragraphs;
  for (const Alert& alert : alerts) paragraphs.push_back(slack_paragraph(target, cluster, alert));
  return json::object{{"text", findings::joined(std::move(paragraphs), "\n\n")},
                      {"mrkdwn", false},
                      {"unfurl_links", false},
                      {"unfurl_media", false}};
}

std::string rfc3339(std::int64_t time) {
  return fmt::format("{:%FT%T}.{:03}Z", fmt::gmtime(time / 1000), time % 1000);
}

// "disk_alarm" becomes "ConeyDiskAlarm", as in packaging/alerts.yml.
std::string alert_name(std::string_view kind) {
  std::string name = "Coney";
  for (bool begins_word = true; const unsigned char each : kind) {
    if (each != '_') name += static_cast<char>(begins_word ? std::toupper(each) : each);
    begins_word = each == '_';
  }
  return name;
}

json::object alertmanager_alert(const Target& target, const std::string& cluster,
                                const Incident& incident, Stage severity) {
  json::object labels{{"alertname", alert_name(incident.kind)},
                      {"cluster", cluster},
                      {"kind", incident.kind},
                      {"severity", severity_name(severity)}};
  if (!incident.vhost.empty()) labels["vhost"] = incident.vhost;
  if (!incident.name.empty()) labels["name"] = incident.name;
  json::object alert{{"labels", std::move(labels)}, {"startsAt", rfc3339(incident.began_at)}};
  alert["annotations"] = {
      {"summary", incident.title}, {"description", incident.reason}, {"remedy", incident.fix}};
  if (!target.dashboard_url.empty()) alert["generatorURL"] = link_to(incident, target);
  return alert;
}

// The severity is a label, and so a part of the alert's identity. An end therefore has the severity
// that was sent last. A warning that has become critical is no longer repeated, and times out.
json::value alertmanager_payload(const Target& target, const std::string& cluster,
                                 const Alerts& alerts, std::int64_t now) {
  json::array rows;
  for (const auto& [incident, stage] : alerts) {
    const bool is_end = stage == Stage::kEnded;
    const Stage severity = is_end ? incident.notices.at(target.name).due : stage;
    json::object row =
        alertmanager_alert(target, cluster, incident, std::max(severity, Stage::kWarning));
    // Without an end, Alertmanager applies its resolve_timeout, which may pass before a repeat.
    constexpr std::int64_t kValidTime = 300'000;
    row["endsAt"] =
        rfc3339(is_end ? incident.ended_at.value_or(incident.began_at) : now + kValidTime);
    rows.push_back(std::move(row));
  }
  return rows;
}

struct Encoding {
  json::value (*payload)(const Target&, const std::string&, const Alerts&, std::int64_t);
  std::size_t batch_size;
};
// In the order of Format. Slack cuts a message off after 40,000 characters.
constexpr std::array<Encoding, 3> kEncodings{
    {{plain_payload, 100}, {slack_payload, 10}, {alertmanager_payload, 100}}};

}  // namespace

std::string payload_of(const Target& target, const std::string& cluster, const Alerts& alerts,
                       std::int64_t now) {
  const Encoding& encoding = kEncodings.at(static_cast<std::size_t>(target.format));
  return json::serialize(encoding.payload(target, cluster, alerts, now));
}

std::size_t batch_size(Format format) {
  return kEncodings.at(static_cast<std::size_t>(format)).batch_size;
}

}  // namespace coney::management::alerts
