#include "broker/access/rules/publish_rules.h"

#include <gmock/gmock.h>

#include <map>

#include "broker/access/login/principal.h"
#include "broker/access/rules/access_rules.h"
#include "broker/config/config.h"
#include "broker/topology/catalog.h"

namespace coney {
namespace {

// Has the answers of a backend by routing key, or else by kind of access.
struct ScriptedRequester final : Requester {
  const Catalog& catalog() const override { return definitions; }
  const Config& config() const override { return settings; }
  const std::string& user() const override { return who.name; }
  const Principal& principal() const override { return who; }
  bool is_trusted() const override { return false; }
  std::optional<std::string_view> client_id() const override { return std::nullopt; }
  std::string refusal_detail(const Question&) const override { return {}; }
  std::optional<bool> decide(const Question& question) override {
    const bool is_topic = question.kind == Question::Kind::kTopic;
    const std::string key(is_topic ? question.routing_key : to_string(question.access));
    if (answers.contains(key)) return answers[key];
    noted.push_back(key);
    return std::nullopt;
  }

  Catalog definitions;
  Config settings;
  Principal who{.name = "ann"};
  std::map<std::string, bool> answers;
  std::vector<std::string> noted;
};

const ExchangeRecord kTopics{.vhost = "/", .name = "topics", .type = "topic"};

TEST(PublishRules, NoteAllRoutingKeysForABackendInOnePass) {
  ScriptedRequester requester;
  requester.answers["b"] = true;
  const std::vector<std::string_view> keys{"a", "b", "c"};
  EXPECT_TRUE(check_routing_keys(requester, kTopics, keys));
  EXPECT_THAT(requester.noted, testing::ElementsAre("a", "c"));
}

TEST(PublishRules, AskNoBackendAboutKeysBehindARefusedOne) {
  ScriptedRequester requester;
  requester.answers["a"] = false;
  const std::vector<std::string_view> keys{"a", "b"};
  const MaybeError error = check_routing_keys(requester, kTopics, keys);
  ASSERT_TRUE(error);
  EXPECT_THAT(error->text, testing::HasSubstr("topic 'a'"));
  EXPECT_TRUE(requester.noted.empty());
}

TEST(PublishRules, DoNotTellAUserWithoutPermissionWhetherAnExchangeExists) {
  ScriptedRequester requester;
  requester.answers["write"] = false;
  EXPECT_EQ(check_publish_to(requester, "/", "x", nullptr)->code, ReplyCode::kAccessRefused);
  requester.answers["write"] = true;
  EXPECT_EQ(check_publish_to(requester, "/", "x", nullptr)->code, ReplyCode::kNotFound);
}

TEST(AccessRules, AskForOnePermissionAtATimeInAPassiveDeclare) {
  ScriptedRequester requester;
  const Question question = queue_question("/", Access::kRead, "q");
  requester.answers["read"] = false;
  EXPECT_TRUE(check_any_access(requester, question));
  EXPECT_THAT(requester.noted, testing::ElementsAre("write"));
  requester.answers["write"] = true;
  EXPECT_FALSE(check_any_access(requester, question));
}

}  // namespace
}  // namespace coney
