#include "broker/access/login/workers.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>

#include "broker/access/login/backend/expiring_map.h"
#include "tests/fuzz/login_entry.h"
#include "tests/unit/persistence/fuzz_seeds.h"

namespace coney {
namespace {

using std::chrono::seconds;

// A job that runs until it is released.
struct HeldJob {
  std::promise<void> started, released, ended;
  std::atomic<bool> has_reported = false;

  static std::shared_ptr<HeldJob> start(Workers& workers) {
    auto held = std::make_shared<HeldJob>();
    // The job's functions are destroyed after the report, and the last copy says so.
    const std::shared_ptr<void> end(nullptr, [held](void*) { held->ended.set_value(); });
    EXPECT_TRUE(workers.submit([held, end](bool) {
      held->started.set_value();
      held->released.get_future().wait();
      return [held] { held->has_reported = true; };
    }));
    held->started.get_future().wait();
    return held;
  }
};

TEST(Workers, RefuseAJobWhenTheQueueIsFull) {
  Workers workers("test", {.threads = 1, .waiting = 1});
  const auto held = HeldJob::start(workers);
  const auto nothing = [](bool) { return [] {}; };
  EXPECT_TRUE(workers.submit(nothing));
  EXPECT_FALSE(workers.submit(nothing));
  held->released.set_value();
  held->ended.get_future().wait();
}

TEST(Workers, TellAJobThatItHasWaitedTooLong) {
  Workers workers("test", {.threads = 1, .longest_wait = std::chrono::milliseconds(-1)});
  std::promise<bool> was_late;
  workers.submit(
      [&was_late](bool is_late) { return [&was_late, is_late] { was_late.set_value(is_late); }; });
  EXPECT_TRUE(was_late.get_future().get());
}

TEST(Workers, StopWithoutWaitingForAJobAndDropItsReport) {
  Workers workers("test", {});
  const auto held = HeldJob::start(workers);
  workers.stop();
  held->released.set_value();
  held->ended.get_future().wait();
  EXPECT_FALSE(held->has_reported);
}

TEST(ExpiringMap, ForgetsByAgeAndDropsTheOldestWhenFull) {
  const ExpiringMap<int>::Clock::time_point start;
  ExpiringMap<int> map(seconds(10), 2);
  for (int n = 0; n != 3; ++n) map.add(std::to_string(n), n, start + seconds(n));
  map.add("1", 7, start + seconds(5));
  EXPECT_EQ(map.find("0", start + seconds(5)), nullptr);
  EXPECT_EQ(*map.find("1", start + seconds(10)), 1);
  EXPECT_EQ(map.find("1", start + seconds(11)), nullptr);
  EXPECT_NE(map.find("2", start + seconds(11)), nullptr);
}

TEST(LoginSeeds, AreReadAtEveryLength) {
  run_seeds("login", fuzz::login);
}

}  // namespace
}  // namespace coney
