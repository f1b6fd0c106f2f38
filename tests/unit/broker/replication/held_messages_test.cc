#include "broker/replication/held_messages.h"

#include <gtest/gtest.h>

#include <map>
#include <random>

namespace coney {
namespace {

TEST(HeldMessages, AreWhatOneEntryForEachWouldSay) {
  std::mt19937 chance(1);
  HeldMessages held;
  std::map<QueuePosition, ProxyConsumer> model;
  for (int round = 0; round != 3000; ++round) {
    const QueuePosition first = chance() % 50, end = first + chance() % 9;
    if (const auto consumer = static_cast<ProxyConsumer>(chance() % 4); consumer < 2) {
      for (QueuePosition at = first; at != end; ++at) {
        held.add(at, consumer);
        model.emplace(at, consumer);
      }
    } else {
      std::vector<PositionRange> removed;
      for (QueuePosition at = first; at != end; ++at) {
        if (model.erase(at) == 0) continue;
        if (removed.empty() || removed.back().last + 1 != at) removed.push_back({at, at});
        removed.back().last = at;
      }
      ASSERT_EQ(held.remove(first, end - first), removed) << round;
    }
    std::vector<HeldMessage> all;
    all.reserve(model.size());
    for (const auto& [position, consumer] : model) all.push_back({position, consumer});
    ASSERT_EQ(held.all(), all) << round;
  }
}

}  // namespace
}  // namespace coney
