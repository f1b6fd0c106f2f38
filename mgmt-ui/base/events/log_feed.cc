#include "mgmt-ui/base/events/log_feed.h"

#include <algorithm>

#include "mgmt-ui/base/events/log_events.h"

namespace coney::management {
namespace {

bool contains(std::string_view text, std::string_view part) {
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c; };
  const auto same = [&](char a, char b) { return lower(a) == lower(b); };
  return std::search(text.begin(), text.end(), part.begin(), part.end(), same) != text.end();
}

}  // namespace

bool LogFilter::matches(const log::TailLine& line) const {
  return line.level >= level &&
         (text.empty() || contains(line.text, text) || contains(log::name(line.category), text));
}

std::shared_ptr<EventSubscription> LogFeed::subscribe(LogFilter filter, std::uint64_t backlog) {
  auto subscription = std::make_shared<EventSubscription>("dropped");
  const std::uint64_t last = tail_.last();
  const auto kept = tail_.behind(last - std::min(last, backlog));
  add_newest_lines(kept, filter, *subscription);
  listeners_.push_back({subscription, std::move(filter), kept.empty() ? last : kept.back().number});
  return subscription;
}

void LogFeed::hand_on(Listener& listener, EventSubscription& to) {
  for (const log::TailLine& line : tail_.behind(listener.seen)) {
    to.leave_out(line.number - listener.seen - 1);
    listener.seen = line.number;
    if (listener.filter.matches(line)) to.add(log_event(line));
  }
  to.wake();
}

bool LogFeed::hand_on() {
  std::erase_if(listeners_, [](const Listener& each) { return each.subscription.expired(); });
  for (Listener& each : listeners_) {
    if (const auto subscription = each.subscription.lock()) hand_on(each, *subscription);
  }
  return !listeners_.empty();
}

}  // namespace coney::management
