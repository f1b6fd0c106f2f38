// The memory alarm of a broker that measures for itself.

#include <gtest/gtest.h>

#include "tests/integration/broker.h"
#include "tests/integration/client.h"
#include "tests/support/sanitized.h"
#include "tests/unit/persistence/temporary_directory.h"

namespace coney::test {
namespace {

constexpr const char* kReason = "low on memory";

class MemoryAlarmTest : public testing::Test {
 protected:
  Config config() const { return broker_config(directory_ / "data"); }

  // Publishes until the broker says that it is blocked; how many messages it took. The last one
  // waits.
  static std::uint32_t publish_until_blocked(Client& publisher, const std::string& body) {
    publisher.confirm_select();
    for (std::uint32_t count = 0; count != 100'000; ++count) {
      publisher.publish("", "q", body);
      if (const auto reason = publisher.wait_for_confirms_or_alarm()) {
        EXPECT_EQ(*reason, kReason);
        return count;
      }
    }
    ADD_FAILURE() << "it is never blocked";
    return 0;
  }
  // Takes what is there; how many messages that is.
  static std::uint32_t take_all(Client& consumer) {
    std::uint32_t count = 0;
    while (consumer.get("q", true)) ++count;
    return count;
  }

  TemporaryDirectory directory_;
};

// A limit of 0 bytes: the alarm goes on soon after the start, for good.
TEST_F(MemoryAlarmTest, BlocksWhoPublishesAndNobodyElse) {
  Config full = config();
  full.memory_high_watermark.absolute = 0;
  BrokerProcess broker(full);
  Client publisher(broker.port()), consumer(broker.port());
  consumer.declare("q");
  const std::uint32_t count = publish_until_blocked(publisher, "x");
  publisher.publish("", "q", "one too many");
  publisher.write_out();
  EXPECT_EQ(take_all(consumer), count);
  for (int n = 0; n != 100; ++n) EXPECT_EQ(consumer.get("q"), std::nullopt);
  consumer.consume("q", "c");
  consumer.cancel("c");
  consumer.declare("other");
  EXPECT_EQ(publish_until_blocked(consumer, "x"), 0u);  // who begins to publish is blocked, too
}

// Of a sanitizer's heap nothing goes back to the system.
#ifndef CONEY_SANITIZED
constexpr std::uint64_t kMiB = 1 << 20;

TEST_F(MemoryAlarmTest, QueuedMessagesDoNotKeepItOn) {
  const StorageOptions without_window{.queue_window = std::uint64_t{1} << 40};
  BrokerProcess broker(config(), 64 * kMiB, without_window);
  Client client(broker.port());
  client.declare("q");
  for (int n = 0; n != 200; ++n) {
    client.publish("", "q", std::string(kMiB, 'x'));
    client.write_out();
  }
  for (int n = 0; n != 200; ++n) {
    const auto got = client.get("q", true);
    ASSERT_TRUE(got);
    ASSERT_EQ(got->body.size(), kMiB);
  }
}
#endif

}  // namespace
}  // namespace coney::test
