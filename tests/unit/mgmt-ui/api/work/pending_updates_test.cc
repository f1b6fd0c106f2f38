#include "mgmt-ui/base/work/pending_updates.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

namespace coney::management {
namespace {

TEST(PendingUpdates, ARequestWaitsOnlyForTheUpdatesAnnouncedBeforeIt) {
  PendingUpdates pending;
  std::string served;
  pending.await([&] { served += 'a'; });
  pending.announce();
  pending.await([&] { served += 'b'; });
  pending.await([&] { served += 'c'; });
  pending.announce();
  pending.announce();
  pending.await([&] { served += 'd'; });
  EXPECT_EQ(served, "a");
  pending.applied();
  EXPECT_EQ(served, "abc");
  pending.applied();
  EXPECT_EQ(served, "abc");
  pending.applied();
  EXPECT_EQ(served, "abcd");
  pending.await([&] { served += 'e'; });
  EXPECT_EQ(served, "abcde");
}

TEST(PendingUpdates, AStopLetsGoOfTheWaitingRequests) {
  PendingUpdates pending;
  const auto calls = std::make_shared<int>(0);
  pending.announce();
  pending.await([calls] { ++*calls; });
  pending.clear();
  EXPECT_EQ(calls.use_count(), 1);
  EXPECT_EQ(*calls, 0);
}

}  // namespace
}  // namespace coney::management
