#include "mgmt-ui/http/routing/change_log.h"

#include <gtest/gtest.h>

namespace coney::management {
namespace {

TEST(ChangeLog, SaysWhoItWasAndFromWhere) {
  EXPECT_EQ(who({.name = "guest"}, {"10.0.0.7"}), "user 'guest' from 10.0.0.7");
  EXPECT_EQ(who({.name = "root", .is_local = true}, {"", "root"}),
            "user 'root' from the local socket");
}

TEST(ChangeLog, SaysWhatHasChanged) {
  EXPECT_EQ(change_text(PutUser{.name = "bob", .tags = {"monitoring", "x"}}, false),
            "created user 'bob' with the tags [monitoring, x]");
  EXPECT_EQ(change_text(SetPermissions{{"bob", "/", "^a", ".*", ""}}, false),
            "granted user 'bob' permissions in vhost '/': configure '^a', write '.*', read ''");
  EXPECT_EQ(change_text(SetVhostLimits{"/", {{"max-queues", 7}, {"max-connections", {}}}}, true),
            "set limits of vhost '/': no max-connections, max-queues 7");
  PolicyRecord policy{.vhost = "/", .name = "p", .pattern = "^a"};
  policy.definition.set("max-length", amqp::Value::int64(5));
  const std::string text = change_text(PutPolicy{policy}, true);
  EXPECT_EQ(text.find("changed policy 'p' in vhost '/': {"), 0u);
  EXPECT_NE(text.find("\"max-length\":5"), text.npos);
}

TEST(ChangeLog, KeepsSecrets) {
  EXPECT_EQ(change_text(ChangePassword{"bob", "hash"}, true), "changed the password of user 'bob'");
  ParameterRecord shovel{"/", "shovel", "s", R"({"src-uri":"amqp://u:secret@h"})"};
  EXPECT_EQ(change_text(PutParameter{shovel}, false),
            "created parameter 's' of shovel in vhost '/'");
}

TEST(ChangeLog, ClientsDeclareWithoutALine) {
  EXPECT_EQ(change_text(DeleteExchange{"/", "x"}, false), "");
}

}  // namespace
}  // namespace coney::management
