// A leader removes messages at once, and is replaced before its group has committed that.

#include <gtest/gtest.h>

#include <cstddef>
#include <string>
#include <vector>

#include "tests/unit/broker/queue/queue_nodes.h"

namespace coney::test {
namespace {

// The parameter says whether the queue has groups, and therefore parks its messages.
class UncommittedRemovals : public QueueNodes, public testing::WithParamInterface<bool> {
 protected:
  static constexpr std::size_t kMessages = 120, kBodyBytes = 20'000;

  // Most of the backlog is paged out, in about ten chunks.
  UncommittedRemovals() {
    configure([](QueueSettings& settings) {
      settings.dead_letter_exchange.reset();
      if (GetParam()) settings.order.group_by = GroupBy{};
    });
    for (std::size_t n = 1; n <= kNodes; ++n) node(n).journal.set_window(kBodyBytes / 2);
    for (std::size_t n = 0; n != kMessages; ++n) {
      publish(2, std::string(kBodyBytes, 'x') + std::to_string(n));
      run();
    }
  }

  // Only node 1 hears of the limit, which is lifted again.
  void drop_all_but(std::int64_t count) {
    auto limited = std::make_shared<QueueSettings>(*node(1).settings);
    limited->max_length = count;
    node(1).queue->change_settings(limited);
    run();
    node(1).queue->change_settings(node(1).settings);
  }

  // Node 1 is cut off until its calls have timed out, and then follows the new leader.
  template <typename Remove>
  void remove_while_cut_off(Remove remove) {
    held_raft_.emplace();
    remove();
    run();
    set_reachable(1, false);
    held_raft_.reset();
    wait(60'000);
    set_reachable(1, true);
    wait(5000);
  }

  std::vector<std::size_t> take(std::size_t most = kMessages) {
    std::vector<std::size_t> numbers;
    while (numbers.size() != most) {
      const auto got = ask(2, GetCall{.no_ack = true}).delivery;
      if (!got) break;
      numbers.push_back(std::stoul(std::string(got->message->body().substr(kBodyBytes))));
    }
    return numbers;
  }

  static std::vector<std::size_t> numbers_from(std::size_t first, std::size_t end = kMessages) {
    std::vector<std::size_t> numbers;
    for (std::size_t n = first; n != end; ++n) numbers.push_back(n);
    return numbers;
  }
};

TEST_P(UncommittedRemovals, MessagesThatALengthLimitHasDroppedAreBack) {
  remove_while_cut_off([this] { drop_all_but(5); });
  transfer_to(1);
  EXPECT_EQ(take(), numbers_from(0));
}

TEST_P(UncommittedRemovals, PurgedMessagesAreBack) {
  remove_while_cut_off([this] { node(1).queue->call(PurgeCall{}, {.then = [](const auto&) {}}); });
  transfer_to(1);
  EXPECT_EQ(take(), numbers_from(0));
}

TEST_P(UncommittedRemovals, DroppedMessagesAreBackInFrontOfThoseThatWereParkedSince) {
  remove_while_cut_off([this] {
    drop_all_but(60);
    configure([](QueueSettings& settings) { settings.order.group_by = GroupBy{}; });
  });
  transfer_to(1);
  EXPECT_EQ(take(), numbers_from(0));
}

TEST_P(UncommittedRemovals, TheNextLeaderRemovesOnlyWhatItHasDelivered) {
  remove_while_cut_off([this] { drop_all_but(5); });
  EXPECT_EQ(take(50), numbers_from(0, 50));
  transfer_to(1);
  EXPECT_EQ(take(), numbers_from(50));
}

TEST_P(UncommittedRemovals, ADeletionOfSingleMessagesIsCompletedWhenItsReplicaLeadsAgain) {
  const QueuePosition first = ask(2, GetCall{}).delivery.value().position;
  node(2).queue->settle(first, 1, Settlement::kGiveBack, false);
  run();
  RemoveCall call{level_of(first), {}};
  for (std::size_t n = 0; n != 50; ++n) call.messages.push_back({place_of(first) + n, 0, true});
  remove_while_cut_off([&] { node(1).queue->call(call, {.then = [](const auto&) {}}); });
  EXPECT_EQ(ask(2, CountCall{}).messages, kMessages);
  transfer_to(1);
  transfer_to(3);
  EXPECT_EQ(take(), numbers_from(50));
}

INSTANTIATE_TEST_SUITE_P(WithAndWithoutGroups, UncommittedRemovals, testing::Bool());

}  // namespace
}  // namespace coney::test
