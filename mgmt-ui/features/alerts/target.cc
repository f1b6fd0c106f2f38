#include "mgmt-ui/features/alerts/target.h"

#include <fmt/format.h>

#include "broker/access/login/http/http_client.h"
#include "broker/topology/definitions/secret_parameters.h"

namespace coney::management::alerts {

namespace json = boost::json;

namespace {

// In the order of Format.
constexpr std::array<std::string_view, 3> kFormats{"json", "slack", "alertmanager"};
constexpr std::array<std::string_view, 6> kTargetFields{
    "url", "authorization", "format", "severity", "vhost", "dashboard_url"};
constexpr std::size_t kLongestTargetName = 64, kLongestSetting = 4096;

bool is_one_line(std::string_view text, std::size_t longest) {
  return text.size() <= longest &&
         std::ranges::none_of(text, [](unsigned char each) { return each < ' ' || each == 0x7F; });
}

void refuse(Faults& faults, std::string_view field, std::string_view why) {
  faults.report(json_pointer(field), json::string(fmt::format("{} {}", field, why)));
}

void check_fields(const json::value& settings, Faults& faults) {
  if (!settings.is_object()) return faults.report("", "a target must be a JSON object");
  for (const auto& field : settings.get_object()) {
    const std::string_view key = field.key();
    const json::string* text = field.value().if_string();
    if (std::ranges::count(kTargetFields, key) == 0) {
      refuse(faults, key, "is not a setting of an alert target");
    } else if (!text || !is_one_line(*text, kLongestSetting)) {
      refuse(faults, key, "must be one line of text, of up to 4096 bytes");
    }
  }
}

void read_choices(Row settings, Target& target, Faults& faults) {
  const std::string format = settings["format"].text(), severity = settings["severity"].text();
  if (const auto* found = std::ranges::find(kFormats, format); found != kFormats.end()) {
    target.format = static_cast<Format>(found - kFormats.begin());
  } else if (!format.empty()) {
    refuse(faults, "format", "must be json, slack or alertmanager");
  }
  if (severity == "critical") {
    target.least_severity = Stage::kCritical;
  } else if (!severity.empty() && severity != "warning") {
    refuse(faults, "severity", "must be warning or critical");
  }
}

void check_urls(const Target& target, Faults& faults) {
  const auto url = HttpUrl::parse(target.url);
  if (!url) refuse(faults, "url", "must be an http or https URL");
  if (url && !url->authorization.empty() && !target.authorization.empty())
    refuse(faults, "authorization", "cannot be combined with a user in the URL");
  if (target.dashboard_url.empty()) return;
  const auto dashboard = HttpUrl::parse(target.dashboard_url);
  if (!dashboard || !dashboard->authorization.empty())
    refuse(faults, "dashboard_url", "must be an http or https URL without a user");
}

}  // namespace

std::string parameter_of_target(std::string_view name) {
  return std::string(kAlertTargetPrefix).append(name);
}

Target read_target(const std::string& name, const json::value& settings, Faults& faults) {
  const Row row(settings);
  const std::string dashboard = row["dashboard_url"].text();
  Target target{.name = name,
                .url = row["url"].text(),
                .authorization = row["authorization"].text(),
                .vhost = row["vhost"].text(),
                .dashboard_url = dashboard.substr(0, dashboard.find('#'))};
  // The name is logged, so a URL in its place must be refused.
  if (name.empty() || !is_one_line(name, kLongestTargetName) || name.contains('/'))
    refuse(faults, "name", "must have 1 to 64 bytes, and no slash or control character");
  check_fields(settings, faults);
  read_choices(row, target, faults);
  check_urls(target, faults);
  return target;
}

std::vector<Target> targets_in(const Catalog& catalog) {
  std::vector<Target> targets;
  const Catalog::GlobalParameters& all = catalog.global_parameters();
  for (auto at = all.lower_bound(kAlertTargetPrefix);
       at != all.end() && at->first.starts_with(kAlertTargetPrefix); ++at) {
    boost::system::error_code ignored;
    Faults faults;
    if (targets.size() >= kMostTargets) faults.report("", "there are too many alert targets");
    targets.push_back(read_target(at->first.substr(kAlertTargetPrefix.size()),
                                  json::parse(at->second->value, ignored), faults));
    if (faults.any()) targets.back().fault = Row(faults.all().front().reason).text();
  }
  return targets;
}

json::object settings_of(const Target& target) {
  return {{"url", target.url},
          {"authorization", target.authorization},
          {"format", kFormats.at(static_cast<std::size_t>(target.format))},
          {"severity", severity_name(target.least_severity)},
          {"vhost", target.vhost},
          {"dashboard_url", target.dashboard_url}};
}

json::object target_row(const Target& target) {
  const auto url = HttpUrl::parse(target.url);
  json::object row = settings_of(target);
  row.erase("url");
  row.erase("authorization");
  row["name"] = target.name;
  row["server"] = url ? (url->is_tls ? "https://" : "http://") + url->authority : "";
  return row;
}

}  // namespace coney::management::alerts
