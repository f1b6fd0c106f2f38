#include <gtest/gtest.h>

#include <cstddef>
#include <string>
#include <variant>

#include "tests/unit/broker/queue/queue_nodes.h"

namespace coney::test {
namespace {

using CopyOfAQueue = QueueNodes;

TEST_F(CopyOfAQueue, SmallChunksShareAPart) {
  constexpr std::size_t kMessages = 1000;
  const auto body_of = [](std::size_t n) { return std::string(1000, 'x') + std::to_string(n); };
  node(1).journal.set_window(1);  // Each message gets a chunk of its own.
  lose(3);
  for (std::size_t n = 0; n != kMessages; ++n) {
    publish(1, body_of(n));
    run();
  }
  std::size_t parts = 0;
  change_on_wire_ = [&parts](const OnItsWay& each) {
    parts += std::holds_alternative<CopyPart>(each.message) ? 1 : 0;
  };
  bring_back(3);
  wait(5000);
  EXPECT_GT(parts, 1U);
  EXPECT_LT(parts, kMessages / 20);
  transfer_to(3);
  for (std::size_t n = 0; n != kMessages; ++n) {
    const auto got = ask(3, GetCall{.no_ack = true}).delivery;
    ASSERT_TRUE(got && got->message->body() == body_of(n)) << n;
  }
}

}  // namespace
}  // namespace coney::test
