#include "broker/topology/vhost_defaults.h"

#include <gtest/gtest.h>

#include "broker/model/auth/password_hash.h"
#include "tests/unit/broker/topology/running_topology.h"

namespace coney {
namespace {

VhostDefaults for_qa() {
  VhostDefaults defaults;
  defaults.users["eve"] = {
      .vhost_pattern = "^qa", .password = "secret", .read = "^r", .tags = {"qa"}};
  defaults.limits["1"] = {.vhost_pattern = "^qa", .max_connections = 5, .max_queues = {}};
  defaults.limits["2"] = {.vhost_pattern = ".*", .max_connections = 9, .max_queues = 9};
  defaults.policies["short"] = {.vhost_pattern = "^qa",
                                .queue_pattern = "^tmp",
                                .apply_to = "queues",
                                .definition = {{"expires", 1'000}}};
  return defaults;
}

TEST(NewVhostRules, VhostThatMatchesGetsUsersLimitsAndPolicies) {
  Running broker;
  broker.topology.set_vhost_defaults(for_qa());
  broker.succeed(PutVhost{.name = "qa.1"});
  const Catalog& catalog = broker.sink.shard();
  EXPECT_EQ(catalog.find_vhost("qa.1")->record->max_connections, 5);
  EXPECT_EQ(catalog.find_vhost("qa.1")->record->max_queues, std::nullopt);
  const User* eve = catalog.find_user("eve");
  ASSERT_TRUE(eve);
  EXPECT_TRUE(verify_password("secret", eve->record->password_hash, eve->record->hashing));
  EXPECT_EQ(eve->record->tags, std::vector<std::string>{"qa"});
  EXPECT_EQ(catalog.find_permission("eve", "qa.1")->read, "^r");
  const auto policy = catalog.find_vhost("qa.1")->policies->list(true).find("short");
  ASSERT_TRUE(policy);
}

TEST(NewVhostRules, OthersGetTheirOwn) {
  Running broker;
  broker.topology.set_vhost_defaults(for_qa());
  broker.succeed(PutVhost{.name = "production"});
  const Catalog& catalog = broker.sink.shard();
  EXPECT_EQ(catalog.find_vhost("production")->record->max_queues, 9);
  EXPECT_FALSE(catalog.find_user("eve"));
  EXPECT_FALSE(catalog.find_vhost("production")->policies->list(true).find("short"));
}

TEST(NewVhostRules, UserAndVhostThatExistKeepWhatTheyHave) {
  Running broker;
  broker.topology.set_vhost_defaults(for_qa());
  broker.succeed(PutUser{.name = "eve", .password_hash = "", .tags = {"own"}});
  broker.succeed(PutVhost{.name = "qa"});
  broker.succeed(SetVhostLimits{.vhost = "qa", .limits = {{"max-connections", 7}}});
  broker.succeed(PutVhost{.name = "qa", .description = "again"});
  const Catalog& catalog = broker.sink.shard();
  EXPECT_EQ(catalog.find_user("eve")->record->tags, std::vector<std::string>{"own"});
  EXPECT_EQ(catalog.find_vhost("qa")->record->max_connections, 7);
}

}  // namespace
}  // namespace coney
