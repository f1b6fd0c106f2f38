#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "broker/model/message/message_draft.h"
#include "broker/model/message/mqtt_trailer.h"
#include "mgmt-ui/features/messages/inbox/failure.h"
#include "protocols/mqtt/properties.h"
#include "tests/fuzz/inbox_entry.h"
#include "tests/support/source_path.h"

namespace coney::management::inbox {
namespace {

using amqp::Value;
using namespace std::string_literals;

MessageRef message_of(const amqp::Table& headers, std::string_view body = "") {
  std::string table, header;
  amqp::encode_table(table, headers);
  amqp::PropertyList list;
  list.headers = std::string_view(table).substr(4);
  list.message_id = "id";
  amqp::encode_content_header(header, body.size(), list);
  MessageBuilder builder("shop", "pay", header, body.size(), false);
  builder.append(body);
  return builder.finish();
}

MessageRef reported(const std::map<std::string, std::string>& texts) {
  amqp::Table headers;
  for (const auto& [name, text] : texts) headers.append(name, Value::text(text));
  return message_of(headers);
}

MessageRef rejected(const MessageRef& message, std::string_view queue) {
  return after_death(*message, {queue, DeathReason::kRejected, 1, "dlx", "key"});
}

MessageRef expired(const MessageRef& message, std::string_view queue) {
  return after_death(*message, {queue, DeathReason::kExpired, 1, "dlx", "key"});
}

class FailureTest : public testing::Test, public Surroundings {
 protected:
  const QueueSettings* settings_of(std::string_view queue) const override {
    return queues_.contains(queue) ? &queues_.find(queue)->second : nullptr;
  }
  bool has_consumers(std::string_view queue) const override { return queue == "work"; }
  std::vector<std::string> route(std::string_view exchange, std::string_view,
                                 const Message&) override {
    if (exchange == "both") return {"work", "other"};
    return {std::string(exchange)};
  }
  void let_expire(const std::string& queue, const std::string& into) {
    queues_[queue].message_ttl = 1000;
    queues_[queue].dead_letter_exchange = into;
  }
  std::string verdict(const MessageRef& message, std::string_view holder) {
    const auto found = failure_of(*message, holder, *this);
    return found ? found->way.death.queue + "|" + found->way.death.reason + "|" + found->cause : "";
  }

  std::map<std::string, QueueSettings, std::less<>> queues_{{"work", {}}};
  const MessageRef plain_ = message_of({});
};

TEST_F(FailureTest, OriginIsTheFirstRejectionAndNoDelayQueue) {
  const MessageRef retried = expired(rejected(expired(plain_, "later"), "work"), "again");
  EXPECT_EQ(verdict(retried, "rest"), "work|rejected|");
  EXPECT_EQ(
      failure_of(*expired(rejected(plain_, "work"), "again"), "rest", *this)->way.death.exchange,
      "shop");
  EXPECT_EQ(verdict(rejected(rejected(rejected(plain_, "work"), "slow"), "work"), "rest"),
            "work|rejected|");
  EXPECT_EQ(verdict(expired(expired(plain_, "delay"), "work"), "rest"), "work|expired|");
  let_expire("retry", "work");
  EXPECT_EQ(verdict(expired(plain_, "retry"), "parking"), "work|retried|");
}

TEST_F(FailureTest, MessagesOnTheirWayToAConsumerHaveNotFailed) {
  let_expire("again", "work");
  let_expire("dead", "archive");
  EXPECT_EQ(verdict(plain_, "dead"), "");
  EXPECT_EQ(verdict(rejected(plain_, "work"), "again"), "");
  EXPECT_EQ(verdict(rejected(plain_, "work"), "dead"), "work|rejected|");
  EXPECT_EQ(verdict(expired(rejected(plain_, "work"), "again"), "work"), "");
  EXPECT_EQ(verdict(expired(plain_, "again"), "work"), "");
  EXPECT_EQ(verdict(expired(plain_, "celery_delayed_3"), "idle"), "");
}

TEST_F(FailureTest, SpringIsGroupedByRootCauseAndItsOriginIsNeverGuessed) {
  const auto spring = [](const std::string& exchange, const std::string& cause) {
    return reported(
        {{"x-original-exchange", exchange},
         {"x-exception-message", "No order 17"},
         {"x-exception-stacktrace", "a.ListenerExecutionFailedException: threw\n\tat b" + cause}});
  };
  EXPECT_EQ(verdict(spring("work", "\nCaused by: a.Outer: 1\nCaused by: a.Root\r\n"), "errors"),
            "work|exception|a.Root");
  EXPECT_EQ(verdict(spring("both", ""), "errors"), "|exception|No order *");
  EXPECT_EQ(verdict(spring("both", ""), "other.dlq"), "other|exception|No order *");
  EXPECT_EQ(verdict(spring("both", ""), "work"), "");
}

TEST_F(FailureTest, MassTransitAndNServiceBusNameTheirQueueButProveNothing) {
  const MessageRef skipped = reported({{"MT-Reason", "dead-letter"}});
  EXPECT_EQ(verdict(skipped, "work_skipped"), "work|skipped|");
  EXPECT_EQ(verdict(skipped, "work"), "");
  EXPECT_EQ(verdict(reported({{"MT-Fault-ExceptionType", "E"},
                              {"MT-Fault-InputAddress", "rabbitmq://h/v/a%20b?c=/d"}}),
                    "rest"),
            "a b|exception|E");
  const MessageRef failed =
      reported({{"NServiceBus.FailedQ", "work@host"},
                {"NServiceBus.ExceptionInfo.ExceptionType", "E"},
                {"NServiceBus.TimeOfFailure", "1970-01-02 00:01:01:000462 Z"}});
  EXPECT_EQ(verdict(failed, "error"), "work|exception|E");
  const WayBack way = failure_of(*rejected(failed, "own"), "error", *this)->way;
  EXPECT_EQ(way.death.time, 86'461U);
  EXPECT_FALSE(way.is_proven);
}

TEST(FailureCause, LeavesOutIds) {
  EXPECT_EQ(without_ids("Can't bill 'Ann Lee' for 3f2a-77 at a@b.c\nmore"),
            "Can't bill * for * at *");
  EXPECT_EQ(without_ids("No rows 1, 2, 3"), without_ids("No rows deadbeef"));
}

TEST(FailureSelection, CoversOnlySeenPlacesAndNoticesOtherMessages) {
  SeenMessages seen(7), rest(7), other(7);
  seen.add({0, 9}, 1);
  seen.add({4, 3}, 2);
  const SeenMessages read = SeenMessages::parse(seen.text()).value();
  EXPECT_TRUE(read.covers({0, 2}) && read.covers({4, 3}));
  EXPECT_FALSE(read.covers({0, 10}) || read.covers({4, 4}) || read.covers({4, 2}) ||
               read.covers({2, 0}));
  rest.add({0, 9}, 1);
  other.add({0, 9}, 5);
  EXPECT_TRUE(read.includes(rest));
  EXPECT_FALSE(read.includes(other));
  seen.add({4, 3}, 2);
  EXPECT_FALSE(read.includes(seen));
  EXPECT_FALSE(SeenMessages::parse("") || SeenMessages::parse(seen.text() + "x"));
}

MessageRef edited(const MessageRef& message, std::string_view edit) {
  Faults faults;
  const MessageEdit read = MessageEdit::read(boost::json::parse(edit), faults);
  EXPECT_FALSE(faults.any());
  return read.apply(*message, is_error_header, 100);
}

constexpr std::string_view kEdit =
    R"({"set_headers": {"a": "new"}, "remove_headers": ["b"], "replace": {"text": "o", "with": "oo"}})";

TEST(FailureEdit, KeepsAllOtherBytes) {
  const Value bytes{'x', "\xff"s}, id = Value::int64(1541815603606036481);
  EXPECT_EQ(edited(message_of({{"MT-Reason", bytes}, {"b", id}, {"z", bytes}, {"c", id}}, "o\r\no"),
                   kEdit)
                ->bytes(),
            message_of({{"a", Value::text("new")}, {"z", bytes}, {"c", id}}, "oo\r\noo")->bytes());
  EXPECT_EQ(edited(message_of({{"a", Value::int32(5)}, {"b", Value::int32(5)}}),
                   R"({"set_headers": {"a": 0, "b": 1541815603606036481}})")
                ->bytes(),
            message_of({{"a", Value::int32(0)}, {"b", id}})->bytes());
}

TEST(FailureEdit, RefusesWhatDoesNotFit) {
  for (const std::string& body : {"absent"s, "o\xff"s, std::string(60, 'o')})
    EXPECT_FALSE(edited(message_of({}, body), kEdit));
  for (const char* wrong :
       {"[]", R"({"bdy": ""})", R"({"set_headers": {"x-death": []}})", R"({"body_base64": "?"})",
        R"({"replace": {"text": "", "with": "a"}})", R"({"body": "", "body_base64": ""})"}) {
    Faults faults;
    MessageEdit::read(boost::json::parse(wrong), faults);
    EXPECT_TRUE(faults.any()) << wrong;
  }
}

TEST(FailureEdit, ReachesTheSectionsOfAmqp10) {
  const std::string id = "\0Ss\xc0\3\1\x53\7"s, kept = "\xa1\1k\x60\0\1"s, footer = "\0Sx\xc1\1\0"s;
  const std::string before = id + "\0St\xc1\13\4\xa1\1b\x41"s + kept,
                    after = id + "\0St\xc1\17\4"s + kept + "\xa1\1a\xa1\3new";
  const auto bare_after_edit = [&](const std::string& body) {
    const Amqp10Config config;
    PublishedSections published(config);
    const std::string payload = before + body + footer;
    EXPECT_EQ(published.take(payload), std::nullopt);
    const MessageRef message = edited(published.make("", "work"), kEdit);
    if (!message) return ""s;
    DeliveredSections delivered(config);
    delivered.take(*message, {});
    return std::string(delivered.front().substr(delivered.front().find(id)))
        .append(delivered.body())
        .append(delivered.back());
  };
  EXPECT_EQ(bare_after_edit("\0Su\xa0\1n\0Su\xa0\1o"s), after + "\0Su\xb0\0\0\0\3noo"s + footer);
  EXPECT_EQ(bare_after_edit("\0Sw\xa1\2no"s), after + "\0Sw\xb1\0\0\0\3noo"s + footer);
  EXPECT_EQ(bare_after_edit("\0Sw\x50o"s), "");
}

TEST(FailureEdit, ReachesTheUserPropertiesOfMqtt) {
  const auto with_property = [](std::string_view name, std::string_view value) {
    std::string properties;
    mqtt::PropertyWriter to(properties);
    to.binary(mqtt::Property::kCorrelationData, "b");
    to.user("k", "1");
    to.user("k", "2");
    to.user(name, value);
    return with_trailer(
        *message_of({}, "o"),
        {.is_from_mqtt = true, .qos = 1, .topic = "a.b/c", .properties = properties});
  };
  EXPECT_EQ(edited(with_property("b", "old"), kEdit)->trailer(),
            with_property("a", "new")->trailer());
}

TEST(FailureFuzzSeeds, SurviveCutsAndChangedBytes) {
  std::size_t seeds = 0;
  for (const auto& file :
       std::filesystem::directory_iterator(test::source_path("tests/fuzz/seeds/inbox"))) {
    std::ifstream stream(file.path(), std::ios::binary);
    const std::string input{std::istreambuf_iterator<char>(stream), {}};
    for (std::size_t at = 0; at != input.size(); ++at) {
      fuzz::failed_message(input.substr(0, at + 1));
      for (const char byte : "\0\x40\xa1\xff"s)
        fuzz::failed_message(std::string(input).replace(at, 1, 1, byte));
    }
    ++seeds;
  }
  EXPECT_GE(seeds, 6U);
}

}  // namespace
}  // namespace coney::management::inbox
