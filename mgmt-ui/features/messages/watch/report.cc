#include "mgmt-ui/features/messages/watch/report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "mgmt-ui/base/body/query_values.h"
#include "mgmt-ui/features/messages/watch/event.h"
#include "mgmt-ui/features/messages/watch/fields.h"

namespace coney::management::watch {
namespace {

namespace json = boost::json;

constexpr std::string_view kCursorPrefix = "after.";

std::uint64_t read_cursor(const Request& request, std::string_view name, Faults& faults) {
  return read_number(request, name, 0, 0, UINT32_MAX, faults);
}

// A node that does not answer now keeps its place in the cursor.
std::string next_query(const Request& request, const Parts& parts) {
  std::map<std::string, std::string> places(request.query.begin(), request.query.end());
  for (const json::object& part : parts)
    places[std::string(text_at(part, "cursor"))] = json::serialize(part.at("next"));
  std::vector<std::string> pairs;
  for (const auto& [name, count] : places) {
    if (name.starts_with(kCursorPrefix)) pairs.push_back(percent_encode(name) + "=" + count);
  }
  return fmt::format("{}", fmt::join(pairs, "&"));
}

json::array visible_events(const Call& call, const Parts& parts) {
  std::multimap<std::int64_t, const json::object*> by_time;
  for (const json::object& part : parts) {
    for (const json::value& event : part.at("events").as_array())
      by_time.emplace(event.at("time_us").to_number<std::int64_t>(), &event.as_object());
  }
  const Viewer viewer{*call.vhost(), call.caller, std::bind_front(&Call::may, &call)};
  std::set<std::string_view> seen;
  json::array events;
  for (const auto& [time, stored] : by_time) {
    const std::string_view once = text_at(*stored, "once");
    json::object event = *stored;
    if ((!once.empty() && !seen.insert(once).second) || !viewer.admit(event)) continue;
    event.emplace("text", text_of_event(event));
    events.push_back(std::move(event));
  }
  return events;
}

// Sentences that say why events may be missing.
json::array gaps_of(const Call& call, const Parts& parts) {
  json::array gaps;
  std::set<std::string_view> absent;
  for (const auto& each : call.catalog().nodes()) absent.insert(each.second->name);
  for (const json::object& part : parts) {
    const std::string_view node = text_at(part, "node");
    absent.erase(node);
    if (part.at("late").as_bool())
      gaps.emplace_back(
          fmt::format("{} has joined the watch late, so its earlier events are missing.", node));
    if (const auto skipped = part.at("skipped").to_number<std::uint64_t>())
      gaps.emplace_back(
          fmt::format("{} was too busy to compare {} events with the filter.", node, skipped));
    // A node of release 0.4.0 does not count them.
    if (const json::value* missed = part.if_contains("missed"); missed && *missed != 0)
      gaps.emplace_back(fmt::format(
          "{} could not compare some events with the filter, because their messages were on disk.",
          node));
  }
  for (const std::string_view node : absent)
    gaps.emplace_back(fmt::format(
        "{} does not answer or has no part in the watch, so its events are missing.", node));
  if (std::ranges::count(parts, Recording::State::kFull, state_of) != 0)
    gaps.emplace_back(
        "The watch is full, and has dropped all later events. Use a narrower filter.");
  return gaps;
}

}  // namespace

std::int64_t remaining_milliseconds(const Watch& watch) {
  const auto now = Recording::Clock::now();
  if (!watch.recording.runs(now)) return 0;
  return (watch.recording.ends_at() - now) / std::chrono::milliseconds(1);
}

json::object part_of(const Call& call, const Watch& watch) {
  const auto state = static_cast<std::size_t>(watch.recording.state(Recording::Clock::now()));
  return {{"id", watch.id},
          {"vhost", watch.vhost},
          {"user", watch.owner.user()},
          {"filter", watch.order.filter()},
          {"started_at", watch.started_at},
          {"seconds", watch.order.duration().count()},
          {"remaining_ms", remaining_milliseconds(watch)},
          {"state", Recording::kStateNames.at(state)},
          {"node", call.config().node_name},
          {"late", watch.is_late},
          {"skipped", watch.recording.skipped()},
          {"missed", watch.recording.missed()}};
}

Recording::State state_of(const json::object& part) {
  const auto& names = Recording::kStateNames;
  const auto* name = std::find(names.begin(), names.end() - 1, text_at(part, "state"));
  return static_cast<Recording::State>(name - names.begin());
}

void check_cursor(const Request& request, Faults& faults) {
  for (const auto& parameter : request.query) {
    if (parameter.first.starts_with(kCursorPrefix)) read_cursor(request, parameter.first, faults);
  }
}

// The state is read first, so that no event follows a page that says that the watch has ended.
json::object part_with_events(const Call& call, const Watch& watch) {
  json::object part = part_of(call, watch);
  const std::string cursor = std::string(kCursorPrefix) + watch.part;
  Faults checked;
  const std::uint64_t from = read_cursor(call.request, cursor, checked);
  json::array events = watch.recording.read(from);
  part["cursor"] = cursor;
  part["next"] = from + events.size();
  part["more"] = from + events.size() < watch.recording.size();
  part["events"] = std::move(events);
  return part;
}

json::object status_of(const Call& call, const Parts& parts) {
  assert(!parts.empty());
  const json::object& leading = *std::ranges::min_element(parts, {}, state_of);
  json::object status;
  for (const char* key :
       {"id", "vhost", "user", "filter", "started_at", "seconds", "remaining_ms", "state"})
    status[key] = leading.at(key);
  status["gaps"] = gaps_of(call, parts);
  return status;
}

json::object page_of(const Call& call, const Parts& parts) {
  json::object page = status_of(call, parts);
  page["events"] = visible_events(call, parts);
  page["next"] = next_query(call.request, parts);
  page["more"] = std::ranges::any_of(
      parts, [](const json::object& part) { return part.at("more").as_bool(); });
  return page;
}

}  // namespace coney::management::watch
