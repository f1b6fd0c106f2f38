// The links of AMQP 1.0: their addresses, their credit, and the outcomes of their deliveries.

#include <gmock/gmock.h>

#include "tests/integration/amqp10_fixture.h"

namespace coney::test {
namespace {

using Amqp10Publisher = Amqp10Test;
using Amqp10Consumer = Amqp10Test;
using Amqp10Address = Amqp10Test;

std::vector<std::string> bodies_that_came(Amqp10Client& client, v10::Link& link) {
  std::vector<std::string> bodies;
  while (!link.deliveries.empty()) bodies.emplace_back(client.take(link).body());
  return bodies;
}

v10::Message addressed_to(std::string_view address, const std::string& body = "") {
  return {.body = body, .properties = amqp10::Properties{.to = address}};
}

std::string brokers_source_address(const v10::Link& link) {
  const amqp10::Value source = link.attached.value_or(v10::Frame{}).as<amqp10::Attach>().source;
  return std::string(
      amqp10::decode<amqp10::Source>(source).value_or(amqp10::Source{}).address.value_or(""));
}

// ---- publishers ----

TEST_F(Amqp10Publisher, LearnsWhatBecameOfEachMessage) {
  old().declare("full", kDurable,
                {{"x-max-length", amqp::Value::int64(0)},
                 {"x-overflow", amqp::Value::text("reject-publish")}});
  Amqp10Client client(port());
  v10::Link& link = client.sender(std::nullopt);
  const std::pair<std::string_view, std::string_view> cases[] = {
      {kQueue, "accepted"},
      {"/queues/full", "rejected amqp:resource-limit-exceeded"},
      {"/exchanges/amq.direct/nobody", "released"},
      {"/exchanges/absent", "rejected amqp:not-found"},
      {kQueue, "accepted"}};
  std::vector<std::uint32_t> ids;
  for (const auto& each : cases)
    ids.push_back(client->send(link, addressed_to(each.first).encoded()));
  for (std::size_t n = 0; n != ids.size(); ++n)
    EXPECT_EQ(client.await_outcome(ids[n]), cases[n].second);
  EXPECT_EQ(old().counts("q").messages, 2U);
}

TEST_F(Amqp10Publisher, AnAbortedMessageIsDroppedAndUsesItsCredit) {
  config_.amqp10.max_link_credit = 4;
  Amqp10Client client(port());
  v10::Link& link = client.sender(kQueue);
  for (int n = 0; n != 10; ++n)
    client->send(link, v10::Message{"aborted"}.encoded(), {.piece = 9, .is_aborted = true});
  EXPECT_EQ(client.publish(link, {"whole"}, {.piece = 1}), "accepted");
  EXPECT_EQ(old().get("q", true).value_or(Delivery{}).body, "whole");
  EXPECT_FALSE(old().get("q"));
}

TEST_F(Amqp10Publisher, MayInterleaveTheTransfersOfTwoLinks) {
  Amqp10Client client(port());
  const std::uint32_t handles[] = {client.sender(kQueue).handle, client.sender(kQueue).handle};
  const std::string messages[] = {v10::Message{"one"}.encoded(), v10::Message{"two"}.encoded()};
  for (const std::uint32_t n : {0U, 1U})
    client->send_frame(amqp10::Transfer{handles[n], n, "t", 0, false, true},
                       messages[n].substr(0, 9));
  for (const std::uint32_t n : {1U, 0U})
    client->send_frame(amqp10::Transfer{handles[n]}, messages[n].substr(9));
  EXPECT_EQ(client.await_outcome(0), "accepted");
  EXPECT_EQ(client.await_outcome(1), "accepted");
  EXPECT_EQ(old().get("q", true).value_or(Delivery{}).body, "two");
  EXPECT_EQ(old().get("q", true).value_or(Delivery{}).body, "one");
}

TEST_F(Amqp10Publisher, LosesItsSessionForAMessageThatIsTooLarge) {
  config_.amqp10.max_message_size = 1000;
  for (const std::size_t piece : {300U, 5000U}) {
    Amqp10Client client(port());
    v10::Link& link = client.sender(kQueue);
    EXPECT_EQ(client.await<amqp10::Attach>(&link).max_message_size, 1000U);
    EXPECT_EQ(client.publish(link, {std::string(900, 'x')}, {.piece = piece}), "accepted");
    EXPECT_EQ(ending_of([&] { client.publish(link, {std::string(2000, 'x')}, {.piece = piece}); }),
              "end amqp:link:message-size-exceeded");
  }
  EXPECT_EQ(old().counts("q").messages, 2U);
}

TEST_F(Amqp10Publisher, IsDetachedWithItsQueue) {
  Amqp10Client client(port());
  client.publish(client.sender(kQueue), {});
  old().delete_queue("q");
  EXPECT_EQ(client.await_ending(), "detach amqp:resource-deleted");
}

// ---- consumers ----

TEST_F(Amqp10Consumer, GetsExactlyItsCreditFromEveryKindOfQueue) {
  const v10::Encoded from_first = v10::symbol_map(
      {{"start", v10::described("rabbitmq:stream-offset-spec", std::string("first"))}});
  for (const std::string type : {"classic", "quorum", "stream"}) {
    old().declare(type, kDurable, {{"x-queue-type", amqp::Value::text(type)}});
    fill(600, type);
    Amqp10Client client(port());
    const std::string address = "/queues/" + type;
    amqp10::Source source{address};
    if (type == "stream") source.filter = amqp10::Value::of(from_first.bytes);
    v10::Link& link = client.receiver(source, 2);
    client.await_condition([&] { return link.count == 2; });
    EXPECT_EQ(client.echo(link, 0).available, 598U) << type;
    client.drain(link, 500);
    EXPECT_EQ(link.deliveries.size(), 502U) << type;
    client.drain(link, 500);
    EXPECT_EQ(link.deliveries.size(), 600U) << type;
    EXPECT_EQ(link.drained, 402) << type;
    EXPECT_EQ(link.deliveries.back().body(), "599") << type;
  }
}

TEST_F(Amqp10Consumer, GetsNothingAfterItHasTakenItsCreditBack) {
  Amqp10Client client(port());
  v10::Link& link = client.receiver({kQueue}, 100);
  client.echo(link, 0);
  fill(3);
  client.flush();
  EXPECT_EQ(link.count, 0);
  client.drain(link, 2);
  EXPECT_THAT(bodies_that_came(client, link), testing::ElementsAre("0", "1"));
  client.drain(link, 2);
  EXPECT_THAT(bodies_that_came(client, link), testing::ElementsAre("2"));
}

TEST_F(Amqp10Consumer, HasItsDrainAnsweredBehindTransfersThatWaitForTheWindow) {
  fill(3);
  Amqp10Client client(port(), {.window = 1});
  v10::Link& link = client.receiver({kQueue});
  client.drain(link, 5);
  EXPECT_THAT(bodies_that_came(client, link), testing::ElementsAre("0", "1", "2"));
  client.drain(link, 0);
  EXPECT_EQ(link.drained, 2);
}

TEST_F(Amqp10Consumer, MayDrainTheLargestCreditUntilItsCountWrapsAround) {
  Amqp10Client client(port());
  v10::Link& link = client.receiver({kQueue});
  for (const std::uint32_t credit : {0x7fffffffU, 0x7fffffffU, 0xffffffffU}) {
    fill(1);
    client.drain(link, credit);
    EXPECT_THAT(bodies_that_came(client, link), testing::ElementsAre("0"));
  }
  fill(300);
  client->grant(link, UINT32_MAX);
  client.await_condition([&] { return link.deliveries.size() == 300; });
}

TEST_F(Amqp10Consumer, MayAddLargeAnnotationsOnlyToAShortRange) {
  std::string map;
  amqp10::Writer to(map);
  const amqp10::Writer::Mark mark = to.begin();
  to.symbol("x-opt-trace");
  to.string(std::string(60'000, 'x'));
  to.end_map(mark);
  const amqp10::Modified outcome{.undeliverable_here = true,
                                 .message_annotations = amqp10::Value::of(map)};
  fill(35);
  Amqp10Client client(port());
  v10::Link& link = client.receiver({kQueue}, 35);
  client.await_condition([&] { return link.count == 35; });
  const std::uint32_t first = client.take(link).id;
  client->settle(first, outcome, first + 16);
  client->settle(first + 17, outcome, first + 34);
  EXPECT_EQ(client.await_ending(), "end amqp:resource-limit-exceeded");
  EXPECT_TRUE(comes_to_hold(18));
}

TEST_F(Amqp10Consumer, DecidesByItsOutcomeWhereAMessageGoes) {
  old().declare("work", kDurable,
                {{"x-dead-letter-exchange", amqp::Value::text("")},
                 {"x-dead-letter-routing-key", amqp::Value::text("q")}});
  fill(5, "work");
  Amqp10Client client(port());
  v10::Link& link = client.receiver({"/queues/work"}, 5);
  client.await_condition([&] { return link.count == 5; });
  client->settle(client.take(link).id, amqp10::Accepted{});
  client->settle(client.take(link).id, amqp10::Rejected{});
  client->settle(client.take(link).id, amqp10::Modified{.undeliverable_here = true});
  client->settle(client.take(link).id, amqp10::Released{});
  client->settle(client.take(link).id, amqp10::Modified{.delivery_failed = true});
  client.drain(link, 5);
  ASSERT_EQ(link.deliveries.size(), 2U);
  for (const std::uint32_t failures : {0U, 1U}) {
    const v10::Delivery again = client.take(link);
    EXPECT_EQ(again.body(), std::to_string(3 + failures));
    EXPECT_FALSE(again.header().first_acquirer.value_or(false));
    EXPECT_EQ(again.header().delivery_count.value_or(0), failures);
  }
  EXPECT_TRUE(comes_to_hold(2));
}

TEST_F(Amqp10Consumer, ThatTakesSettledMessagesLosesNoneThatItHasNotGot) {
  fill(5);
  Amqp10Client client(port(), {.window = 2, .reopens_window = false});
  v10::Link& link = client.receiver({kQueue}, 5, {amqp10::kSendsSettled});
  EXPECT_TRUE(client.take(link).is_settled);
  client.take(link);
  client.detach(link);
  EXPECT_TRUE(comes_to_hold(3));
  EXPECT_EQ(old().get("q").value_or(Delivery{}).body, "2");
}

TEST_F(Amqp10Consumer, ThatTakesSettledMessagesLosesNoneThatItHasGotInPart) {
  Amqp10Client client(port(), {.max_frame_size = 512, .window = 2, .reopens_window = false});
  const v10::Message large{std::string(5000, 'x')};
  EXPECT_EQ(client.publish(client.sender(kQueue), large), "accepted");
  v10::Link& link = client.receiver({kQueue}, 1, {amqp10::kSendsSettled});
  client.flush();
  EXPECT_TRUE(comes_to_hold(0));
  client.detach(link);
  EXPECT_TRUE(comes_to_hold(1));
}

TEST_F(Amqp10Consumer, HasItsDrainOfAnEmptyQueueAnsweredWithoutAWindow) {
  Amqp10Client client(port(), {.window = 0, .reopens_window = false});
  v10::Link& link = client.receiver({kQueue});
  client.drain(link, 5);
  EXPECT_EQ(link.drained, 5);
}

TEST_F(Amqp10Consumer, LosesItsSessionRatherThanAMessageThatIsTooLarge) {
  Amqp10Client client(port());
  client.publish(client.sender(kQueue), {std::string(2000, 'x')});
  client.receiver({kQueue}, 1, {.max_message_size = 1000});
  EXPECT_EQ(client.await_ending(), "end amqp:link:message-size-exceeded");
  EXPECT_TRUE(comes_to_hold(1));
}

TEST_F(Amqp10Consumer, IsDetachedWithItsQueue) {
  Amqp10Client client(port());
  client.receiver({kQueue}, 1);
  old().delete_queue("q");
  EXPECT_EQ(client.await_ending(), "detach amqp:resource-deleted");
}

TEST_F(Amqp10Consumer, ThatBrowsesRemovesNothing) {
  fill(300);
  Amqp10Client client(port());
  v10::Link& link =
      client.receiver({.address = kQueue, .distribution_mode = "copy"}, 0, {amqp10::kSendsSettled});
  client.drain(link, 2);
  EXPECT_THAT(bodies_that_came(client, link), testing::ElementsAre("0", "1"));
  client.drain(link, 1000);
  ASSERT_EQ(link.deliveries.size(), 298U);
  EXPECT_EQ(link.deliveries.back().body(), "299");
  EXPECT_EQ(old().counts("q").messages, 300U);
  client.detach(link);
  EXPECT_FALSE(old().get("q").value_or(Delivery{.redelivered = true}).redelivered);
}

TEST_F(Amqp10Consumer, IsRefusedASelectorThatAQueueCannotApply) {
  const v10::Encoded selector =
      v10::symbol_map({{"jms-selector", v10::described("apache.org:selector-filter:string",
                                                       std::string("a = 1"))}});
  Amqp10Client client(port());
  const amqp10::Source source{.address = kQueue, .filter = amqp10::Value::of(selector.bytes)};
  EXPECT_THAT(ending_of([&] { client.receiver(source); }), testing::StartsWith("detach amqp:"));
  EXPECT_EQ(old().counts("q").consumers, 0U);
}

// ---- addresses ----

TEST_F(Amqp10Address, ThatIsRefusedCostsOnlyItsLink) {
  Amqp10Client client(port());
  EXPECT_EQ(ending_of([&] { client.sender("/queues/absent"); }), "detach amqp:not-found");
  EXPECT_EQ(ending_of([&] { client.sender("/exchanges/absent"); }), "detach amqp:not-found");
  EXPECT_EQ(ending_of([&] { client.sender("/queues/%zz"); }), "detach amqp:invalid-field");
  EXPECT_EQ(ending_of([&] { client.receiver({"/queues/absent"}); }), "detach amqp:not-found");
  EXPECT_EQ(client.publish(client.sender(kQueue), {}), "accepted");
}

TEST_F(Amqp10Address, OfVersion3DeclaresWhatItNeeds) {
  Amqp10Client client(port());
  EXPECT_EQ(client.publish(client.sender("/queue/made"), {"to a new queue"}), "accepted");
  EXPECT_EQ(client.take(client.receiver({"made"}, 1)).body(), "to a new queue");

  v10::Link& subscriber = client.receiver({"/topic/a.*"}, 5);
  client.publish(client.sender("/topic/a.b"), {"by address"});
  const v10::Message message{.body = "by subject",
                             .properties = amqp10::Properties{.subject = "a.c"}};
  client.publish(client.sender("/exchange/amq.topic"), message);
  client.drain(subscriber, 5);
  EXPECT_THAT(bodies_that_came(client, subscriber),
              testing::ElementsAre("by address", "by subject"));
}

TEST_F(Amqp10Address, ThatIsABareNameDeclaresADurableQueue) {
  Amqp10Client client(port());
  client.sender("by-target");
  client.receiver({"by-source"});
  for (const std::string name : {"by-target", "by-source"}) {
    ASSERT_TRUE(old().queue_exists(name));
    EXPECT_NO_THROW(old().declare(name, kDurable)) << name;  // Other flags would be inequivalent.
  }
}

TEST_F(Amqp10Address, ThatIsReservedCostsOnlyItsLinkWhateverItsNameSays) {
  Amqp10Client client(port());
  EXPECT_EQ(ending_of([&] { client.sender("amq.x refused for user 'x'"); }),
            "detach amqp:unauthorized-access");
}

TEST_F(Amqp10Address, OfAJmsTopicReachesEverySubscriber) {
  Amqp10Client client(port());
  const amqp10::Source topic{.address = "news", .capabilities = {"topic"}};
  v10::Link& first = client.receiver(topic, 1);
  v10::Link& second = client.receiver(topic, 1);
  EXPECT_EQ(client.publish(client.sender("/topic/news"), {"for all"}), "accepted");
  EXPECT_EQ(client.take(first).body(), "for all");
  EXPECT_EQ(client.take(second).body(), "for all");
}

TEST_F(Amqp10Address, IsRefusedWhereMessagesWouldGoAstray) {
  Amqp10Client client(port());
  const amqp10::Source durable{.address = "/topic/news", .durable = 2, .expiry_policy = "never"};
  EXPECT_THAT(ending_of([&] { client.receiver(durable); }),
              testing::StartsWith("detach amqp:not-implemented"));
  EXPECT_THAT(ending_of([&] { client.sender("queues/q"); }),
              testing::StartsWith("detach amqp:invalid-field"));
}

TEST_F(Amqp10Address, OfVersion3CanBeForbidden) {
  config_.amqp10.permits_old_addresses = false;
  Amqp10Client client(port());
  EXPECT_EQ(ending_of([&] { client.sender("/queue/made"); }), "detach amqp:invalid-field");
  EXPECT_FALSE(old().queue_exists("made"));
}

TEST_F(Amqp10Address, ThatIsDynamicLivesAsLongAsItsLink) {
  Amqp10Client owner(port()), other(port());
  v10::Link& link = owner.receiver({.dynamic = true, .capabilities = {"temporary-queue"}}, 1);
  const std::string address = brokers_source_address(link);
  v10::Link& anonymous = other.sender(std::nullopt);
  EXPECT_EQ(other.publish(anonymous, addressed_to(address, "private")), "accepted");
  EXPECT_EQ(owner.take(link).body(), "private");
  EXPECT_EQ(ending_of([&] { other.receiver({address}); }), "detach amqp:resource-locked");
  owner.detach(link);
  EXPECT_EQ(other.publish(anonymous, addressed_to(address)), "released");
}

TEST_F(Amqp10Address, ForDirectRepliesReachesOnlyALinkWithCredit) {
  Amqp10Client asker(port()), server(port());
  v10::Link& replies = asker.receiver({.expiry_policy = "link-detach",
                                       .dynamic = true,
                                       .capabilities = {"rabbitmq:volatile-queue"}},
                                      0, {amqp10::kSendsSettled});
  const std::string address = brokers_source_address(replies);
  v10::Link& back = server.sender(address);
  asker.echo(replies, 1);
  for (const char* body : {"wanted", "one too many"}) server.publish(back, {body});
  EXPECT_EQ(asker.take(replies).body(), "wanted");
  asker.flush();
  EXPECT_EQ(replies.count, 1);
  asker.detach(replies);
  EXPECT_EQ(ending_of([&] { server.sender(address); }), "detach amqp:not-found");
}

}  // namespace
}  // namespace coney::test
