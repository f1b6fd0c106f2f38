#include "broker/client/awaited_answers.h"

#include <algorithm>
#include <cassert>
#include <utility>

namespace coney {

// Many channels may ask the same slow queue. Only the first one holds up the connection.
void AwaitedAnswers::add(Request request, bool is_slow) {
  const ChannelNumber channel = request.channel;
  assert(channel != 0 || !request.may_suspend);
  if (may_suspend_ && request.may_suspend && (is_slow || has_suspended())) {
    request.has_seen_tick = true;
    suspended_.emplace(channel, std::move(request));
  } else {
    blocking_.push_back(std::move(request));
  }
}

AwaitedAnswers::Then AwaitedAnswers::take(ChannelNumber channel, QueueId queue) {
  for (auto [at, end] = suspended_.equal_range(channel); at != end; ++at) {
    if (at->second.queue != queue) continue;
    released_.insert(channel);
    return std::move(suspended_.extract(at).mapped().then);
  }
  const auto found = std::ranges::find_if(blocking_, [&](const Request& request) {
    return request.channel == channel && request.queue == queue;
  });
  if (found == blocking_.end()) return nullptr;
  Then then = std::move(found->then);
  blocking_.erase(found);
  return then;
}

std::optional<ChannelNumber> AwaitedAnswers::first_released() const {
  if (released_.empty()) return std::nullopt;
  return *released_.begin();
}

bool AwaitedAnswers::tick() {
  const std::size_t before = suspended_.size();
  for (Request& request : std::exchange(blocking_, {})) {
    const ChannelNumber channel = request.channel;
    if (may_suspend_ && request.may_suspend && std::exchange(request.has_seen_tick, true)) {
      suspended_.emplace(channel, std::move(request));
    } else {
      blocking_.push_back(std::move(request));
    }
  }
  return suspended_.size() != before;
}

void AwaitedAnswers::block_until_tick() {
  for (auto& [channel, request] : suspended_) {
    released_.insert(channel);
    blocking_.push_back(std::move(request));
  }
  suspended_.clear();
}

void AwaitedAnswers::block_until_answered() {
  block_until_tick();
  may_suspend_ = false;
}

}  // namespace coney
