#include "tests/fuzz/harness/depth_meter.h"

#include <utility>

namespace coney::fuzz {

void DepthMeter::add_client(ConnectionId id) {
  const std::lock_guard lock(mutex_);
  clients_.insert(id);
}

void DepthMeter::note_declaration() {
  const std::lock_guard lock(mutex_);
  run_.feats[static_cast<std::size_t>(Feat::kDeclared)] = 1;
}

Depth DepthMeter::take_run() {
  const std::lock_guard lock(mutex_);
  clients_.clear();
  run_.runs = 1;
  return std::exchange(run_, {});
}

void DepthMeter::take(std::vector<StatsEvent> events) {
  const std::lock_guard lock(mutex_);
  for (const StatsEvent& event : events) note(event);
}

void DepthMeter::note(const StatsEvent& event) {
  if (const auto* opened = std::get_if<ConnectionOpened>(&event)) {
    note(opened->id, Feat::kLoggedIn);
  } else if (const auto* consumer = std::get_if<ConsumerOpened>(&event)) {
    note(consumer->key.connection, Feat::kSubscribed);
  } else if (const auto* channel = std::get_if<ChannelClosed>(&event)) {
    const ChannelCounters& counters = channel->counters;
    note(channel->id.connection, Feat::kPublished, counters.publish != 0);
    note(channel->id.connection, Feat::kReceived, counters.deliveries.deliver_get() != 0);
    note(channel->id.connection, Feat::kAcknowledged, counters.deliveries.ack != 0);
  }
}

void DepthMeter::note(ConnectionId connection, Feat feat, bool is_achieved) {
  if (is_achieved && clients_.contains(connection)) run_.feats[static_cast<std::size_t>(feat)] = 1;
}

}  // namespace coney::fuzz
