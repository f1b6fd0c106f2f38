#include "mgmt-ui/features/messages/watch/recording.h"

#include <boost/json.hpp>
#include <cassert>

namespace coney::management::watch {

Recording::State Recording::state(Clock::time_point now) const {
  const State state = state_;
  return state == State::kRunning && now >= ends_at_ ? State::kFinished : state;
}

void Recording::end(State how, Clock::time_point now) {
  assert(how != State::kRunning);
  State running = State::kRunning;
  if (now < ends_at_) state_.compare_exchange_strong(running, how);
}

void Recording::add(const boost::json::object& event, Clock::time_point now) {
  std::string text = boost::json::serialize(event);
  text.shrink_to_fit();
  const std::lock_guard lock(mutex_);
  if (bytes_ + text.size() > kMostBytes) end(State::kFull, now);
  if (!runs(now)) return;
  bytes_ += text.size();
  events_.push_back(std::move(text));
}

std::size_t Recording::size() const {
  const std::lock_guard lock(mutex_);
  return events_.size();
}

// The text is parsed without the mutex, for which shards may wait.
boost::json::array Recording::read(std::size_t from) const {
  std::string page = "[";
  std::unique_lock lock(mutex_);
  for (std::size_t at = from; at < events_.size() && page.size() < kPageBytes; ++at)
    page.append(at == from ? "" : ",").append(events_[at]);
  lock.unlock();
  return std::move(boost::json::parse(page + "]").as_array());
}

}  // namespace coney::management::watch
