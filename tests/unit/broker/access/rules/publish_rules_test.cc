#include "broker/access/rules/publish_rules.h"

#include <gmock/gmock.h>

#include <map>

#include "broker/access/login/principal.h"
#include "broker/access/rules/access_rules.h"
#include "broker/access/rules/permitted_command.h"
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

TEST(PermittedCommand, NeedsEachRightOfItsChange) {
  const BindingRecord binding{"/", "topics", DestinationKind::kQueue, "q", "key"};
  const QueueRecord dying{.vhost = "/",
                          .name = "q",
                          .arguments = {{"x-dead-letter-exchange", amqp::Value::text("topics")}}};
  const std::vector<std::pair<TopologyCommand, std::string>> needs{
      {DeclareExchange{kTopics}, "configure"},
      {DeleteExchange{"/", "topics"}, "configure"},
      {DeclareQueue{dying}, "configure write read"},
      {DeleteQueue{"/", "q"}, "configure"},
      {Bind{binding}, "write read"},
      {Unbind{binding}, "write read"}};
  for (const auto& [command, rights] : needs) {
    for (const char* missing : {"configure", "write", "read", "nothing"}) {
      ScriptedRequester requester;
      requester.answers = {{"configure", true}, {"write", true}, {"read", true}};
      requester.answers[missing] = false;
      std::optional<PermittedCommand> permitted;
      const bool is_refused = PermittedCommand::check(requester, command, permitted).has_value();
      EXPECT_EQ(is_refused, rights.find(missing) != std::string::npos)
          << command.index() << missing;
      EXPECT_NE(is_refused, permitted.has_value());
    }
  }
}

TEST(PermittedCommand, GivesNoClientThePowersOfAnother) {
  ScriptedRequester requester;
  requester.answers = {{"configure", true}, {"write", true}, {"read", true}};
  std::optional<PermittedCommand> permitted;
  EXPECT_TRUE(PermittedCommand::check(requester, RemoveNode{"rabbit@b"}, permitted));
  EXPECT_TRUE(PermittedCommand::check(requester, DeleteQueue{"/", "amq.mqtt.sessions"}, permitted));
  const Bind claimed{.record = {"/", "topics"}, .user = "admin", .topic_permit = true};
  ASSERT_FALSE(PermittedCommand::check(requester, claimed, permitted));
  const auto submitted = std::get<Bind>(std::move(*permitted).take());
  EXPECT_EQ(submitted.user, "ann");
  EXPECT_EQ(submitted.topic_permit, std::nullopt);
}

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
