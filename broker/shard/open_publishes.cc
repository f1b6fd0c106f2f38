#include "broker/shard/open_publishes.h"

#include <algorithm>
#include <cassert>
#include <utility>

namespace coney {

void OpenPublishes::add(const PublishId& first, std::uint32_t count) {
  std::deque<Publish>& publishes = channels_[{first.connection, first.channel}];
  if (publishes.empty() || publishes.back().sequence < first.sequence) {
    for (std::uint32_t n = 0; n != count; ++n) publishes.push_back({first.sequence + n, 1});
    return;
  }
  assert(publishes.size() >= count && (publishes.end() - count)->sequence == first.sequence);
  std::for_each(publishes.end() - count, publishes.end(), [](Publish& each) { ++each.answers; });
}

void OpenPublishes::answered(const PublishId& first, std::uint32_t count) {
  const auto channel = channels_.find({first.connection, first.channel});
  if (channel == channels_.end()) return;
  std::deque<Publish>& publishes = channel->second;
  auto publish = publishes.begin();
  if (publish->sequence < first.sequence) {
    publish = std::ranges::lower_bound(publishes, first.sequence, {}, &Publish::sequence);
  }
  for (; publish != publishes.end() && publish->sequence - first.sequence < count; ++publish) {
    if (publish->answers != 0) --publish->answers;
  }
  while (!publishes.empty() && publishes.front().answers == 0) publishes.pop_front();
  if (publishes.empty()) channels_.erase(channel);
}

std::vector<PublishId> OpenPublishes::take() {
  std::vector<PublishId> open;
  for (const auto& [place, publishes] : std::exchange(channels_, {})) {
    for (const Publish& publish : publishes) {
      open.insert(open.end(), publish.answers, {place.connection, place.channel, publish.sequence});
    }
  }
  return open;
}

}  // namespace coney
