#include "broker/model/stats/channel_traffic.h"

#include <gtest/gtest.h>

#include <map>

namespace coney {
namespace {

constexpr ChannelId kChannel{{ShardId{0}, 1, 1}, 1};

QueueId queue(std::uint32_t slot) {
  return {ShardId{0}, slot, 1};
}

std::shared_ptr<const ExchangeRecord> exchange(std::string name) {
  auto record = std::make_shared<ExchangeRecord>();
  record->name = std::move(name);
  return record;
}

std::map<std::pair<std::string, std::uint32_t>, std::uint64_t> publishes(
    const TrafficUpdate& update) {
  std::map<std::pair<std::string, std::uint32_t>, std::uint64_t> found;
  for (const PublishTraffic& each : update.publishes) {
    found[{each.exchange->name, each.queue.slot}] += each.messages;
  }
  return found;
}

TEST(ChannelTraffic, MessagesCountForTheExchangeAndForEachQueueThatTheyCameTo) {
  const auto logs = exchange("logs"), other = exchange("other");
  ChannelTraffic traffic;
  traffic.published(logs, std::vector{queue(1), queue(2)}, 5);
  traffic.published(logs, std::vector{queue(2)}, 3);
  traffic.published(other, {}, 1);
  const auto found = publishes(traffic.take(kChannel));
  EXPECT_EQ(found.at({"logs", 0}), 8u);
  EXPECT_EQ(found.at({"logs", 1}), 5u);
  EXPECT_EQ(found.at({"logs", 2}), 8u);
  EXPECT_EQ(found.at({"other", 0}), 1u);
  EXPECT_TRUE(traffic.take(kChannel).publishes.empty()) << "it has been told";
}

TEST(ChannelTraffic, DeliveriesCountForTheirQueue) {
  ChannelTraffic traffic;
  traffic.of(queue(1)).delivered(false, false);
  traffic.of(queue(2)).delivered(true, true);
  traffic.of(queue(1)).delivered(false, false);
  ++traffic.of(queue(1)).ack;
  std::map<std::uint32_t, DeliveryCounters> found;
  for (const DeliveryTraffic& each : traffic.take(kChannel).deliveries) {
    found[each.queue.slot] = each.counters;
  }
  ASSERT_EQ(found.size(), 2u);
  EXPECT_EQ(found[1], (DeliveryCounters{.deliver = 2, .ack = 1}));
  EXPECT_EQ(found[2], (DeliveryCounters{.deliver_no_ack = 1, .redeliver = 1}));
  traffic.of(queue(1)).ack += 4;
  EXPECT_EQ(traffic.take(kChannel).deliveries.at(0).counters.ack, 4u);
}

TEST(ChannelTraffic, OneWhoUsesVeryManyQueuesTakesNoMoreRoom) {
  const auto logs = exchange("logs");
  ChannelTraffic traffic;
  for (std::uint32_t slot = 1; slot != 2 * ChannelTraffic::kMost; ++slot) {
    traffic.published(logs, std::vector{queue(slot)}, 1);
    ++traffic.of(queue(slot)).ack;
  }
  ++traffic.of(queue(1)).ack;
  const TrafficUpdate update = traffic.take(kChannel);
  EXPECT_EQ(update.publishes.size(), ChannelTraffic::kMost);
  EXPECT_EQ(update.deliveries.size(), ChannelTraffic::kMost);
  EXPECT_EQ(publishes(update).at({"logs", 0}), 2 * ChannelTraffic::kMost - 1);
}

}  // namespace
}  // namespace coney
