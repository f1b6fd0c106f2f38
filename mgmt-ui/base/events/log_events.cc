#include "mgmt-ui/base/events/log_events.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "broker/topology/definitions/argument_json.h"

namespace coney::management {
namespace {

std::string time_text(std::chrono::system_clock::time_point time) {
  using std::chrono::milliseconds;
  const auto since = std::chrono::duration_cast<milliseconds>(time.time_since_epoch()).count();
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z",
                     fmt::gmtime(static_cast<std::time_t>(since / 1000)), since % 1000);
}

LogCursor cursor_at(const log::TailLine& line) {
  const auto time = line.time.time_since_epoch() / std::chrono::microseconds(1);
  return {line.number, static_cast<std::uint64_t>(time)};
}

// Returns the number of the last line that the reader does not want.
std::uint64_t last_unwanted_line(const log::LogTail& tail, std::uint64_t backlog,
                                 LogCursor cursor) {
  const std::uint64_t last = tail.last();
  if (cursor.number == 0) return last - std::min(last, backlog);
  if (cursor.number > last) return 0;
  const LogCursor found = cursor_at(tail.behind(cursor.number - 1).front());
  return found.number == cursor.number && found.time != cursor.time ? 0 : cursor.number;
}

}  // namespace

std::string log_event(const log::TailLine& line) {
  return event("log", {{"number", line.number},
                       {"time", time_text(line.time)},
                       {"level", log::name(line.level)},
                       {"category", log::name(line.category)},
                       {"message", json_text(line.text)}});
}

void add_newest_lines(const std::vector<log::TailLine>& lines, const LogFilter& filter,
                      EventSubscription& subscription) {
  std::vector<std::string> events;
  std::size_t bytes = 0;
  for (auto line = lines.rbegin(); line != lines.rend(); ++line) {
    if (!filter.matches(*line)) continue;
    std::string text = log_event(*line);
    if (!subscription.has_room(bytes += text.size())) {
      subscription.leave_out(1);
    } else {
      events.push_back(std::move(text));
    }
  }
  std::ranges::reverse(events);
  for (const std::string& text : events) subscription.add(text);
}

std::string read_log_after(const log::LogTail& tail, const LogFilter& filter, std::uint64_t backlog,
                           LogCursor& cursor) {
  const std::uint64_t unwanted = last_unwanted_line(tail, backlog, cursor);
  // One more line is read, so that the cursor has a line to point to.
  std::vector<log::TailLine> lines = tail.behind(unwanted == 0 ? 0 : unwanted - 1);
  cursor = lines.empty() ? LogCursor{} : cursor_at(lines.back());
  std::erase_if(lines, [unwanted](const log::TailLine& line) { return line.number <= unwanted; });
  EventSubscription events("dropped");
  if (!lines.empty()) events.leave_out(lines.front().number - unwanted - 1);
  add_newest_lines(lines, filter, events);
  return events.take();
}

}  // namespace coney::management
