#include "broker/queue/stream/consumer_groups.h"

#include <gtest/gtest.h>

#include <deque>
#include <random>

#include "tests/support/seed.h"

namespace coney::test {
namespace {

// One group, with notices and reports that are on their way in both directions.
class GroupWorld {
 public:
  explicit GroupWorld(std::optional<std::uint32_t> partition, std::uint64_t seed = 0)
      : partition_(partition), random_(seed) {}

  ConsumerNumber join() {
    members_[++last_];
    subscribe(last_);
    return last_;
  }
  void leave(ConsumerNumber number) {
    members_.erase(number);
    leader_.leave(key_of(number));
  }
  // The members subscribe with what their proxies know, and some notices are lost.
  void change_leader() {
    leader_ = ConsumerGroups(tracking_);
    for (auto& [number, member] : members_) {
      member.notices.resize(random_() % (member.notices.size() + 1));
      subscribe(number);
    }
  }
  void set_answers(ConsumerNumber number, bool answers) { members_.at(number).answers = answers; }
  void time_out(ConsumerNumber number) { stop(members_.at(number), true); }
  ConsumerGroups& leader() { return leader_; }

  void step() {
    const std::uint64_t choice = random_() % 20;
    if (members_.empty() || (choice == 0 && members_.size() < 5)) return void(join());
    auto& [number, member] =
        *std::next(members_.begin(), static_cast<long>(random_() % members_.size()));
    if (choice == 1) return leave(number);
    if (choice < 7) return decide();
    if (choice < 12) return hear(member);
    if (choice < 17) return report(number, member);
    if (member.is_stopping) stop(member, false);
  }

  // Returns false if the group never comes to rest.
  bool settle() {
    for (int round = 0; round != 100; ++round) {
      decide();
      bool is_quiet = true;
      for (auto& [number, member] : members_) {
        if (member.is_stopping && member.answers) stop(member, false);
        is_quiet = is_quiet && member.notices.empty() && member.reports.empty();
        hear(member);
        report(number, member);
      }
      if (is_quiet) return true;
    }
    return false;
  }

  // The members that may be reading.
  std::vector<ConsumerNumber> holders() const {
    std::vector<ConsumerNumber> numbers;
    for (const auto& [number, member] : members_) {
      if (member.state.holds_turn) numbers.push_back(number);
    }
    return numbers;
  }
  ConsumerNumber member_for(std::uint32_t partition) const {
    return std::next(members_.begin(), static_cast<long>(partition % members_.size()))->first;
  }

 private:
  struct Member {
    LinkGrant state{}, known_to_proxy{};
    bool is_stopping = false, answers = true;
    std::deque<LinkNotice> notices{};
    std::deque<LinkGrant> reports{};
  };

  static ConsumerKey key_of(ConsumerNumber number) { return {ConnectionId{}, 1, number}; }
  void subscribe(ConsumerNumber number) {
    leader_.join(key_of(number), {"g", partition_, number}, members_.at(number).known_to_proxy);
  }
  void decide() {
    for (const LinkNoticeMail& each : leader_.decide())
      members_.at(each.consumer.number).notices.push_back(each.notice);
  }
  static void hear(Member& member) {
    if (member.notices.empty()) return;
    const bool begins = member.notices.front().kind == LinkNotice::Kind::kActive;
    member.state.turn = static_cast<std::uint32_t>(member.notices.front().question);
    member.notices.pop_front();
    member.is_stopping = !begins && member.state.holds_turn;
    member.state.holds_turn = begins || member.is_stopping;
    member.reports.push_back(member.state);
  }
  static void stop(Member& member, bool is_silent) {
    member.is_stopping = member.state.holds_turn = false;
    member.state.is_suspended = is_silent;
    member.reports.push_back(member.state);
  }
  void report(ConsumerNumber number, Member& member) {
    if (member.reports.empty()) return;
    member.known_to_proxy = member.reports.front();
    member.reports.pop_front();
    leader_.report(key_of(number), member.known_to_proxy);
  }

  const std::optional<std::uint32_t> partition_;
  std::mt19937_64 random_;
  StreamTracking tracking_;
  ConsumerGroups leader_{tracking_};
  std::map<ConsumerNumber, Member> members_;
  ConsumerNumber last_ = 0;
};

using Holders = std::vector<ConsumerNumber>;

Holders holders_at_rest(GroupWorld& world) {
  EXPECT_TRUE(world.settle());
  return world.holders();
}

TEST(ConsumerGroups, TheFirstMemberStaysActiveUntilItLeaves) {
  GroupWorld world(std::nullopt);
  for (int n = 0; n != 3; ++n) world.join();
  EXPECT_EQ(holders_at_rest(world), Holders{1});
  world.leave(1);
  EXPECT_EQ(holders_at_rest(world), Holders{2});
  world.change_leader();
  EXPECT_TRUE(world.leader().decide().empty());
  EXPECT_TRUE(world.leader().members().at(0).is_active);
}

TEST(ConsumerGroups, AHandOverWaitsForTheAnswerOrForSilence) {
  GroupWorld world(1);
  world.set_answers(world.join(), false);
  EXPECT_EQ(holders_at_rest(world), Holders{1});
  world.join();
  EXPECT_EQ(holders_at_rest(world), Holders{1});
  world.time_out(1);
  EXPECT_EQ(holders_at_rest(world), Holders{2});
  world.leave(2);
  EXPECT_EQ(holders_at_rest(world), Holders{1}) << "a silent member is better than none";
}

TEST(ConsumerGroups, AnOperatorEndsTheWaitForAHandOver) {
  GroupWorld world(1);
  world.set_answers(world.join(), false);
  world.settle();
  world.join();
  world.settle();
  EXPECT_EQ(world.leader().activate("unknown"), 0U);
  EXPECT_EQ(world.leader().activate("g"), 2U);
  world.settle();
  EXPECT_FALSE(world.leader().members().at(0).is_active);
  EXPECT_TRUE(world.leader().members().at(1).is_active);
}

// Gives the turn of a group to a new member, which then leaves. Returns the member's last state.
LinkGrant pass_through(StreamTracking& tracking, const std::string& group) {
  const ConsumerKey key{ConnectionId{}, 1, 1};
  ConsumerGroups leader(tracking);
  leader.join(key, {group}, {});
  const LinkNoticeMail mail = leader.decide().at(0);
  tracking.apply(leader.track_of(mail).value());
  return {.holds_turn = true, .turn = mail.notice.question};
}

TEST(ConsumerGroups, ANewLeaderKnowsWhoseTurnHasBeenPassedOn) {
  StreamTracking tracking;
  const LinkGrant first = pass_through(tracking, "g");
  const LinkGrant of_another_group = pass_through(tracking, "other");
  const LinkGrant second = pass_through(tracking, "g");
  const ConsumerGroups leader(tracking);
  EXPECT_TRUE(leader.may_be_replaced({"g"}, first));
  EXPECT_FALSE(leader.may_be_replaced({"g"}, second));
  EXPECT_FALSE(leader.may_be_replaced({"other"}, of_another_group));
  EXPECT_FALSE(leader.may_be_replaced({"g"}, {})) << "a waiting member may always return";
}

TEST(ConsumerGroups, AMemberCountsAsReplacedWhenOtherGroupsHaveDisplacedItsTurn) {
  StreamTracking tracking;
  const LinkGrant state = pass_through(tracking, "g");
  for (std::size_t n = 0; n != StreamTracking::kMostNames; ++n)
    pass_through(tracking, std::to_string(n));
  EXPECT_TRUE(ConsumerGroups(tracking).may_be_replaced({"g"}, state));
}

TEST(ConsumerGroups, AMemberThatHasJoinedAgainAwaitsNoEarlierNotice) {
  const StreamTracking tracking;
  const ConsumerKey key{ConnectionId{}, 1, 1};
  ConsumerGroups leader(tracking);
  leader.join(key, {"g"}, {});
  const LinkNoticeMail earlier = leader.decide().at(0);
  EXPECT_TRUE(leader.awaits(earlier));
  leader.leave(key);
  EXPECT_FALSE(leader.awaits(earlier));
  leader.join(key, {"g"}, {});
  EXPECT_FALSE(leader.awaits(earlier));
  EXPECT_TRUE(leader.awaits(leader.decide().at(0)));
}

// Across a change of leader two members may read for a moment, because a notice can outlive its
// sender.
TEST(ConsumerGroups, NeverHaveTwoReadersUnderOneLeaderAndEndWithExactlyOne) {
  for (std::uint64_t round = 0; round != 600; ++round) {
    std::mt19937_64 random(seed_of_this_run() * 1000 + round);
    const auto partition =
        round % 3 == 0 ? std::nullopt : std::optional<std::uint32_t>(random() % 7);
    const bool changes_leaders = round % 2 == 0;
    GroupWorld world(partition, random());
    for (int step = 0; step != 200; ++step) {
      if (changes_leaders && random() % 10 == 0) world.change_leader();
      world.step();
      ASSERT_TRUE(changes_leaders || world.holders().size() <= 1) << "round " << round;
    }
    world.join();
    const Holders holders = holders_at_rest(world);
    ASSERT_EQ(holders.size(), 1U) << "round " << round;
    ASSERT_TRUE(!partition || holders[0] == world.member_for(*partition)) << "round " << round;
  }
}

}  // namespace
}  // namespace coney::test
