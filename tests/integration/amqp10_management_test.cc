// The requests that RabbitMQ's clients send to /management. Statuses and texts are RabbitMQ's.

#include <gmock/gmock.h>

#include <fstream>

#include "tests/integration/amqp10_fixture.h"

namespace coney::test {
namespace {

class Amqp10Management : public Amqp10Test {
 protected:
  Amqp10Management() {
    const auto path = directory_ / "definitions.json";
    std::ofstream(path) << R"({
      "vhosts": [{"name": "/"},
                 {"name": "small", "default_queue_type": "quorum",
                  "metadata": {"default_queue_type": "quorum"}}],
      "parameters": [{"component": "vhost-limits", "vhost": "small", "name": "limits",
                      "value": {"max-queues": 1}}],
      "users": [{"name": "guest", "password": "guest", "tags": ""},
                {"name": "eve", "password": "eve", "tags": ""}],
      "permissions": [
        {"user": "guest", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"},
        {"user": "guest", "vhost": "small", "configure": ".*", "write": ".*", "read": ".*"},
        {"user": "eve", "vhost": "/", "configure": "^eve", "write": "^eve", "read": "^eve|topic"}],
      "topic_permissions": [
        {"user": "eve", "vhost": "/", "exchange": "amq.topic", "write": "", "read": "^eve"}]})";
    config_.load_definitions = path.string();
  }

  // Returns the status, and the text of a refusal behind it.
  static std::string ask(Amqp10Client& client, std::string_view method, std::string_view path,
                         const v10::Entries& fields = {}) {
    const v10::Delivery answer = client.manage(method, path, fields);
    std::string result(answer.properties().subject.value_or(""));
    if (const auto text = answer.sections().first_body.as_text()) result.append(" ").append(*text);
    return result;
  }
  static amqp10::Value entry(const v10::Delivery& answer, std::string_view key) {
    return answer.sections().first_body.find(key).value_or(amqp10::Value());
  }
  static v10::Entries with_argument(const std::string& key, const v10::Item& value) {
    return {{"arguments", v10::string_map({{key, value}})}};
  }
  static v10::Entries binding(const std::string& source, const std::string& queue,
                              const std::string& key, const v10::Entries& arguments = {}) {
    return {{"source", source},
            {"destination_queue", queue},
            {"binding_key", key},
            {"arguments", v10::string_map(arguments)}};
  }
  static std::vector<std::string> locations(Amqp10Client& client, const std::string& query) {
    const v10::Delivery answer = client.manage("GET", "/bindings?" + query);
    std::vector<std::string> found;
    for (amqp10::Items all = answer.sections().first_body.items(); all.left() != 0;)
      found.emplace_back(all.next().find("location").value_or(amqp10::Value()).data());
    return found;
  }
};

TEST_F(Amqp10Management, AQueueIsDeclaredCountedPurgedAndDeleted) {
  Amqp10Client client(port());
  const v10::Delivery created = client.manage("PUT", "/queues/a%2Fb");
  EXPECT_EQ(created.properties().subject, "201");
  EXPECT_EQ(entry(created, "name").data(), "a/b");
  EXPECT_EQ(entry(created, "type").data(), "classic");
  EXPECT_EQ(entry(created, "durable").as_bool(), true);
  EXPECT_THAT(std::string(entry(created, "leader").data()), testing::HasSubstr("@"));
  EXPECT_EQ(entry(created, "replicas").items().next().data(), entry(created, "leader").data());

  fill(3, "a/b");
  EXPECT_EQ(ask(client, "PUT", "/queues/a%2Fb"), "200");
  EXPECT_EQ(entry(client.manage("GET", "/queues/a%2Fb"), "message_count").as_unsigned(), 3U);
  EXPECT_EQ(entry(client.manage("DELETE", "/queues/a%2Fb/messages"), "message_count").as_unsigned(),
            3U);
  fill(2, "a/b");
  EXPECT_EQ(entry(client.manage("DELETE", "/queues/a%2Fb"), "message_count").as_unsigned(), 2U);
  EXPECT_EQ(ask(client, "GET", "/queues/a%2Fb"), "404 queue 'a/b' in vhost '/' not found");
  EXPECT_EQ(ask(client, "DELETE", "/queues/a%2Fb"), "200");
}

TEST_F(Amqp10Management, TheVhostGivesTheTypeAndTheLimit) {
  Amqp10Client client(port(), {.hostname = "vhost:small"});
  EXPECT_EQ(entry(client.manage("PUT", "/queues/one"), "type").data(), "quorum");
  EXPECT_EQ(ask(client, "PUT", "/queues/two"),
            "403 cannot declare queue 'two': queue limit in vhost 'small' (1) is reached");
}

TEST_F(Amqp10Management, AnExclusiveQueueIsSeenButNotChangedByOthers) {
  Amqp10Client owner(port()), other(port());
  const v10::Delivery created = owner.manage("POST", "/queues", {{"exclusive", true}});
  const std::string name(entry(created, "name").data()), path = "/queues/" + name;
  EXPECT_THAT(name, testing::StartsWith("amq.gen-"));
  EXPECT_EQ(entry(other.manage("GET", path), "exclusive").as_bool(), true);
  const auto is_locked = testing::StartsWith("400 cannot obtain exclusive access");
  EXPECT_THAT(ask(other, "DELETE", path), is_locked);
  EXPECT_THAT(ask(other, "DELETE", path + "/messages"), is_locked);
  EXPECT_THAT(ask(other, "POST", "/bindings", binding("amq.direct", name, "")), is_locked);
  owner.close();
  EXPECT_TRUE(becomes_true([&] { return ask(other, "GET", path).starts_with("404"); }));
}

TEST_F(Amqp10Management, AQueueThatIsReportedMissingCanBeDeclaredWithOtherFlags) {
  Amqp10Client client(port());
  for (int n = 0; n != 10; ++n) {
    const std::string name = "going" + std::to_string(n), path = "/queues/" + name;
    ASSERT_EQ(ask(client, "PUT", path, {{"auto_delete", true}}), "201");
    Client(port()).consume(name, "c");
    ASSERT_TRUE(becomes_true([&] { return ask(client, "GET", path).starts_with("404"); }));
    ASSERT_EQ(ask(client, "PUT", path), "201");
  }
}

TEST_F(Amqp10Management, RefusalsLeaveTheSessionOpen) {
  Amqp10Client client(port());
  const auto expect = [&client](const std::string& beginning, std::string_view method,
                                std::string_view path, const v10::Entries& fields = {}) {
    EXPECT_THAT(ask(client, method, path, fields), testing::StartsWith(beginning)) << path;
  };
  v10::Entries stream = with_argument("x-queue-type", std::string("stream"));
  expect("201", "PUT", "/queues/s", stream);
  expect("400 purge not supported by queue 's' in vhost '/'", "DELETE", "/queues/s/messages");
  expect("404 no queue 'none' in vhost '/'", "DELETE", "/queues/none/messages");
  expect("409 inequivalent arg 'x-queue-type'", "PUT", "/queues/q", stream);
  expect("409 invalid arg 'x-max-length'", "PUT", "/queues/n", with_argument("x-max-length", -1));
  stream.emplace_back("exclusive", true);
  expect("400 invalid property 'exclusive-owner'", "PUT", "/queues/n", stream);
  expect("400 bad queue property {{utf8,<<\"a\">>},true}", "PUT", "/queues/n", {{"a", true}});
  expect("400 declare queue with empty name not allowed", "PUT", "/queues/");
  expect("400 Bad name", "PUT", "/queues/a%0A");
  expect("400 a name or key has more", "PUT", "/queues/" + std::string(256, 'n'));
  expect("403 queue 'amq.n' in vhost '/' starts with reserved prefix", "PUT", "/queues/amq.n");
  expect("204", "PUT", "/exchanges/amq.direct");
  expect("409 inequivalent arg 'type'", "PUT", "/exchanges/amq.topic");
  expect("400 unknown exchange type 'odd'", "PUT", "/exchanges/x", {{"type", std::string("odd")}});
  expect("403 exchange 'amq.x'", "PUT", "/exchanges/amq.x");
  expect("403 exchange 'amq.direct'", "DELETE", "/exchanges/amq.direct");
  expect("403 operation not permitted on the default exchange", "DELETE", "/exchanges/");
  expect("403 operation not permitted", "POST", "/bindings", binding("", "q", ""));
  expect("400 no exchange 'none'", "POST", "/bindings", binding("none", "q", ""));
  expect("400 bad binding path segment 'odd'", "DELETE", "/bindings/odd");
  expect("400 missing 'dste' or 'dstq'", "GET", "/bindings?src=x&key=");
  expect("400 failed to normalize URI", "GET", "/queues/a b");
  expect("400 a token has to be a binary", "PUT", "/auth/tokens");
  expect("405", "GET", "/exchanges/amq.direct");
  expect("404", "GET", "/odd");
  expect("200", "GET", "/queues/q");
}

TEST_F(Amqp10Management, ABindingIsRemovedAtItsLocation) {
  Amqp10Client client(port());
  ASSERT_EQ(ask(client, "PUT", "/exchanges/x", {{"type", std::string("topic")}}), "204");
  ASSERT_EQ(ask(client, "POST", "/bindings", binding("x", "q", "a *")), "204");
  ASSERT_EQ(ask(client, "POST", "/bindings", binding("x", "q", "a *", {{"z", 1}, {"a", true}})),
            "204");
  ASSERT_EQ(ask(client, "POST", "/bindings", binding("x", "q", "other")), "204");
  old().publish("x", "a *", "routed");
  EXPECT_TRUE(comes_to_hold(1));

  const std::string query = "src=x&dstq=q&key=a+%2A";
  const std::vector<std::string> found = locations(client, query);
  ASSERT_EQ(found.size(), 2U);
  EXPECT_EQ(found[0], "/bindings/src=x;dstq=q;key=a%20%2A;args=");
  for (int times = 0; times != 2; ++times) EXPECT_EQ(ask(client, "DELETE", found[1]), "204");
  EXPECT_THAT(locations(client, query), testing::ElementsAre(found[0]));
  EXPECT_EQ(ask(client, "DELETE", found[0]), "204");
  EXPECT_THAT(locations(client, query), testing::IsEmpty());
  EXPECT_EQ(ask(client, "DELETE", "/exchanges/x"), "204");
  EXPECT_FALSE(old().exchange_exists("x"));
}

TEST_F(Amqp10Management, AMissingPermissionEndsTheSession) {
  const auto ending = [this](std::string_view method, std::string_view path,
                             const v10::Entries& fields = {}) {
    Amqp10Client eve(port(), {.user = "eve", .password = "eve"});
    return ending_of([&] { eve.manage(method, path, fields); });
  };
  const std::string refused = "end amqp:unauthorized-access";
  const v10::Entries dead_letters = with_argument("x-dead-letter-exchange", std::string("x"));
  EXPECT_EQ(ending("PUT", "/queues/eve", dead_letters), refused);
  EXPECT_EQ(ending("PUT", "/queues/eve"), "nothing");
  for (const char* method : {"GET", "PUT", "DELETE"})
    EXPECT_EQ(ending(method, "/queues/q"), refused);
  EXPECT_EQ(ending("DELETE", "/queues/q/messages"), refused);
  for (const char* method : {"PUT", "DELETE"}) EXPECT_EQ(ending(method, "/exchanges/x"), refused);
  EXPECT_EQ(ending("POST", "/bindings", binding("amq.topic", "eve", "eve")), "nothing");
  EXPECT_EQ(ending("POST", "/bindings", binding("amq.topic", "eve", "adam")), refused);
  EXPECT_EQ(ending("GET", "/bindings?src=amq.direct&dstq=eve&key="), refused);
  EXPECT_EQ(ending("GET", "/bindings?src=amq.topic&dstq=eve&key=adam"), refused);
  EXPECT_EQ(ending("DELETE", "/bindings/src=amq.topic;dstq=q;key=eve;args=AAAAAA"), refused);
}

TEST_F(Amqp10Management, PipelinedRequestsAreAnsweredInOrder) {
  Amqp10Client client(port());
  const auto [requests, answers] = client->attach_management();
  const auto methods = {"GET", "PUT", "PUT", "DELETE", "GET"};
  for (const char* method : methods)
    client->send(*requests, v10::management_request(method, "/queues/p").encoded(),
                 {.is_settled = true});
  for (const char* status : {"404", "201", "200", "200", "404"})
    EXPECT_EQ(client.take(*answers).properties().subject, status);
}

TEST_F(Amqp10Management, ADirectReplyQueueExistsWhileItsLinkDoes) {
  Amqp10Client requester(port()), responder(port());
  amqp10::Source source;
  source.dynamic = true;
  source.expiry_policy = "link-detach";
  source.capabilities = {"rabbitmq:volatile-queue"};
  v10::Link& link = requester.receiver(source, 1, {.settle_mode = amqp10::kSendsSettled});
  const auto attach = link.attached.value_or(v10::Frame{}).as<amqp10::Attach>();
  const std::string address(
      amqp10::decode<amqp10::Source>(attach.source).value_or(source).address.value_or(""));
  EXPECT_EQ(entry(responder.manage("GET", address), "consumer_count").as_unsigned(), 1U);
  requester.detach(link);
  EXPECT_THAT(ask(responder, "GET", address), testing::StartsWith("404"));
}

}  // namespace
}  // namespace coney::test
