// The connections and sessions of AMQP 1.0: how they begin, what limits them, and how they end.

#include <gmock/gmock.h>

#include <array>

#include "broker/client/connection_limits.h"
#include "tests/integration/amqp10_fixture.h"
#include "tests/integration/conversation.h"
#include "tests/integration/users.h"

namespace coney::test {
namespace {

using Amqp10Connection = Amqp10Test;
using Amqp10Session = Amqp10Test;

TEST_F(Amqp10Connection, AsksForSaslWhenAClientSkipsIt) {
  EXPECT_EQ(answers(port(), std::string(amqp10::kProtocolHeader)), amqp10::kSaslHeader);
}

TEST_F(Amqp10Connection, LogsInByPlainOrAnonymousAndRefusesTheRest) {
  const auto login = [this](const v10::Options& options) {
    return ending_of([&] { Amqp10Client(port(), options).close(); });
  };
  EXPECT_EQ(login({}), "nothing");
  EXPECT_EQ(login({.mechanism = "ANONYMOUS"}), "nothing");
  EXPECT_EQ(login({.password = "wrong"}), "sasl");
  EXPECT_EQ(login({.password = "wrong", .is_pipelined = true}), "sasl");
  EXPECT_THAT(login({.mechanism = "GSSAPI"}), testing::AnyOf("sasl", "socket"));
}

TEST_F(Amqp10Connection, SaysWhyItRefusesAnOpen) {
  const auto open = [this](const v10::Options& options) {
    return ending_of([&] { Amqp10Client(port(), options).close(); });
  };
  EXPECT_EQ(open({.hostname = "vhost:/"}), "nothing");
  EXPECT_EQ(open({.hostname = "broker.example"}), "nothing");
  EXPECT_EQ(open({.hostname = "vhost:absent"}), "close amqp:unauthorized-access");
  EXPECT_EQ(open({.max_frame_size = 100}), "close amqp:frame-size-too-small");
}

TEST_F(Amqp10Connection, TakesAWholeConversationInOneWrite) {
  v10::Protocol client({.is_pipelined = true});
  const auto [requests, replies] = client.attach_management();
  const std::string request =
      v10::management_request("PUT", "/queues/new", {{"durable", true}}).encoded();
  client.send_frame(amqp10::Transfer{requests->handle, 0, "a", 0, true}, request);
  const v10::Link& sender = client.attach_sender({"/queues/new"}, {amqp10::kSendsSettled});
  client.send_frame(amqp10::Transfer{sender.handle, 1, "b", 0, true}, v10::Message{"m"}.encoded());
  client.close();
  client.receive(answers(port(), client.output()));
  std::optional<v10::Frame> last;
  while (const std::optional<v10::Frame> frame = client.take_frame()) last = frame;
  ASSERT_TRUE(last && last->is<amqp10::Close>() && !last->error());
  ASSERT_EQ(replies->deliveries.size(), 1U);
  EXPECT_EQ(replies->deliveries.front().properties().subject, "201");
  EXPECT_TRUE(becomes_true([&] { return old().counts("new").messages == 1; }));
}

TEST_F(Amqp10Connection, SendsHeartbeatsAndClosesASilentClient) {
  config_.heartbeat = std::chrono::seconds(1);
  Amqp10Client client(port(), {.idle_time_out = 1000});
  client.await_frame([](const v10::Frame& frame) { return frame.bytes->empty(); });
  EXPECT_EQ(client.await_ending(), "close amqp:resource-limit-exceeded");
}

TEST_F(Amqp10Connection, ClosesOnlyTheClientOfABadFrame) {
  using namespace std::string_view_literals;
  Amqp10Client bystander(port());
  const auto ending = [this](std::string_view bytes) {
    Amqp10Client client(port());
    client->output() += bytes;
    return client.await_ending();
  };
  EXPECT_EQ(ending("\x7f\0\0\0\2\0\0\0"sv), "close amqp:connection:framing-error");
  EXPECT_EQ(ending("\0\0\0\x08\1\0\0\0"sv), "close amqp:connection:framing-error");
  EXPECT_EQ(ending("\0\0\0\x0c\2\0\0\0\0\x53\x12\x45"sv), "close amqp:decode-error");
  EXPECT_EQ(ending("\0\0\0\x09\2\0\0\0\x40"sv), "close amqp:decode-error");
  EXPECT_EQ(bystander.publish(bystander.sender(kQueue), {}), "accepted");
}

// The client stops behind every prefix of its frames, and then hangs up.
TEST_F(Amqp10Connection, ReturnsItsMessagesWhereverItEnds) {
  fill(3);
  v10::Protocol script({.max_frame_size = 512, .window = 2, .is_pipelined = true});
  const std::size_t opening = script.output().size();
  v10::Link& link = script.attach_receiver({kQueue});
  script.grant(link, 10);
  script.grant(link, 1, {.drain = true});
  script.settle(0, amqp10::Released{});
  script.detach(link);
  script.end();
  script.close();
  for (std::size_t size = opening; size <= script.output().size(); size += 7) {
    answers(port(), script.output().substr(0, size));
    ASSERT_TRUE(comes_to_hold(3)) << size;
  }
  EXPECT_TRUE(becomes_true([&] { return old().counts("q").consumers == 0; }));
}

TEST_F(Amqp10Connection, ReturnsUnsettledAndHeldMessagesAtEachKindOfEnd) {
  fill(3);
  const std::function<void(Amqp10Client&, v10::Link&)> ends[] = {
      [](Amqp10Client& client, v10::Link& link) { client.detach(link); },
      [](Amqp10Client& client, v10::Link&) { client->end(); },
      [](Amqp10Client& client, v10::Link&) { client.close(); },
      [](Amqp10Client& client, v10::Link&) { client->output() += "no frame"; }};
  for (const auto& end : ends) {
    Amqp10Client client(port(), {.window = 1, .reopens_window = false});
    v10::Link& link = client.receiver({kQueue}, 3);
    EXPECT_EQ(client.take(link).body(), "0");
    end(client, link);
    client.write_out();
    EXPECT_TRUE(comes_to_hold(3));
  }
}

TEST_F(Amqp10Connection, HoldsUpPublishersDuringAnAlarmAndServesConsumers) {
  config_.amqp10.max_incoming_window = 4;
  fill(1);
  Amqp10Client client(port());
  v10::Link& sender = client.sender(kQueue);
  set_memory_alarm(true);
  client.await_frame([](const v10::Frame& frame) {
    return frame.is<amqp10::Flow>() && frame.as<amqp10::Flow>().incoming_window == 0;
  });
  const std::uint32_t id = client->send(sender, v10::Message{"late"}.encoded());
  v10::Link& receiver = client.receiver({kQueue}, 5);
  client->settle(client.take(receiver).id, amqp10::Accepted{});
  client.flush();
  EXPECT_EQ(client->waiting_messages(), 1U);
  set_memory_alarm(false);
  EXPECT_EQ(client.await_outcome(id), "accepted");
  EXPECT_EQ(client.take(receiver).body(), "late");
}

TEST_F(Amqp10Connection, ServesItsConsumerBehindLargeMessagesThatAnAlarmFindsOnTheirWay) {
  fill(1);
  Amqp10Client client(port());
  v10::Link& sender = client.sender(kQueue);
  const v10::Message large{std::string(std::size_t{1} << 20, 'x')};
  Amqp10Client watcher(port());
  set_memory_alarm(true);
  watcher.await_frame([](const v10::Frame& frame) {
    return frame.is<amqp10::Flow>() && frame.as<amqp10::Flow>().incoming_window == 0;
  });
  for (int n = 0; n != 3; ++n) client->send(sender, large.encoded(), {.piece = 100'000});
  EXPECT_LT(client.take(client.receiver({kQueue}, 1)).body().size(), large.body.size());
  set_memory_alarm(false);
}

// A client that has not read since the alarm began sends as if its window were open.
TEST_F(Amqp10Connection, ThatEndsDuringAnAlarmMakesNoRoomForOthersUntilTheAlarmEnds) {
  config_.shards = 1;
  config_.amqp10.max_incoming_window = 1000;
  old().declare("watched", kDurable);
  Amqp10Client second(port());
  v10::Link& late = second.sender(kQueue);
  {
    Amqp10Client first(port());
    first.receiver({"/queues/watched"});
    v10::Link& link = first.sender(kQueue);
    set_memory_alarm(true);
    const std::string large = v10::Message{std::string(std::size_t{1} << 20, 'x')}.encoded();
    for (int n = 0; n != 63; ++n) first->send(link, large);
    const std::size_t rest = ConnectionLimits::kBytesInAlarm - first->output().size() - 1024;
    ASSERT_EQ(first.publish(link, {std::string(rest, 'x')}), "accepted");
  }
  ASSERT_TRUE(becomes_true([this] { return old().counts("watched").consumers == 0; }));

  const v10::Message too_large{std::string(16'000, 'x')};
  const std::uint32_t fits = second->send(late, v10::Message{"small"}.encoded());
  const std::uint32_t waits = second->send(late, too_large.encoded());
  EXPECT_EQ(second.await_outcome(fits), "accepted");
  EXPECT_EQ(old().counts("q").messages, 65U);
  set_memory_alarm(false);
  EXPECT_EQ(second.await_outcome(waits), "accepted");

  set_memory_alarm(true);
  EXPECT_EQ(second.publish(late, too_large), "accepted");
}

TEST_F(Amqp10Connection, ThatOpensDuringAnAlarmCannotPublish) {
  port();
  set_memory_alarm(true);
  Amqp10Client client(port());
  EXPECT_EQ(client.await<amqp10::Begin>().incoming_window, 0U);
  client->send_frame(amqp10::Transfer{client.sender(kQueue).handle, 0, "t"},
                     v10::Message{"early"}.encoded());
  EXPECT_EQ(client.await_ending(), "end amqp:session:window-violation");
  EXPECT_EQ(old().counts("q").messages, 0U);
}

TEST_F(Amqp10Connection, LimitsTheIncompleteMessagesOfAllItsSessionsTogether) {
  Amqp10Client client(port());
  const std::string target = amqp10::encoded(amqp10::Target{kQueue});
  const std::string piece(std::size_t{120} << 10, 'x');
  const auto begin_15_mib = [&](std::uint16_t channel) {
    client->send_frame(amqp10::Begin{{}, 0, 10, 10}, {}, channel);
    client->send_frame(
        amqp10::Attach{
            .name = "link", .role = amqp10::kSender, .target = amqp10::Value::of(target)},
        {}, channel);
    for (int n = 0; n != 128; ++n) {
      client->send_frame(amqp10::Transfer{0, 0, "t", 0, false, true}, piece, channel);
      client.write_out();
    }
  };
  const auto next_end = [&client] {
    const v10::Frame end = client.await_frame(&v10::Frame::is<amqp10::End>);
    return std::to_string(end.channel) + " " +
           std::string(end.error().value_or(amqp10::Error{"ok"}).condition);
  };
  for (std::uint16_t channel = 1; channel <= 9; ++channel) begin_15_mib(channel);
  EXPECT_EQ(next_end(), "9 amqp:resource-limit-exceeded");

  client->send_frame(amqp10::End{}, {}, 1);
  EXPECT_EQ(next_end(), "1 ok");
  begin_15_mib(10);  // It fits because the sessions that have ended count no longer.
  client->send_frame(amqp10::End{}, {}, 10);
  EXPECT_EQ(next_end(), "10 ok");
}

TEST_F(Amqp10Session, RenewsWindowAndCreditWhileIdsWrapAround) {
  config_.amqp10.max_incoming_window = 6;
  config_.amqp10.max_link_credit = 4;
  Amqp10Client client(port(), {.max_frame_size = 512, .window = 3, .first_id = UINT32_MAX - 9});
  v10::Link& sender = client.sender(kQueue);
  std::vector<std::uint32_t> ids;
  for (char letter = 'a'; letter <= 'z'; ++letter) {
    const v10::Message message{std::string(1000, letter)};
    ids.push_back(client->send(sender, message.encoded(), {.piece = 400}));
  }
  for (const std::uint32_t id : ids) EXPECT_EQ(client.await_outcome(id), "accepted");
  v10::Link& receiver = client.receiver({kQueue}, 26);
  std::vector<v10::Delivery> all;
  for (char letter = 'a'; letter <= 'z'; ++letter) {
    all.push_back(client.take(receiver));
    EXPECT_EQ(all.back().body(), std::string(1000, letter));
    EXPECT_GE(all.back().transfers, 3U);
  }
  client->settle(all.front().id, amqp10::Accepted{}, all.back().id);
  client.detach(receiver);
  EXPECT_EQ(old().counts("q").messages, 0U);
}

TEST_F(Amqp10Session, StopsInsideAMessageWhenTheWindowIsFull) {
  Amqp10Client client(port(), {.max_frame_size = 512, .window = 2, .reopens_window = false});
  const std::string body(2000, 'x');
  client.publish(client.sender(kQueue), {body});
  v10::Link& link = client.receiver({kQueue}, 1);
  client.await_condition([&] { return client->window() == 0; });
  client.flush();
  EXPECT_TRUE(link.deliveries.empty());
  client->open_window(100);
  EXPECT_EQ(client.take(link).body(), body);
}

TEST_F(Amqp10Session, SettlesAHugeRangeOfIdsAtOnce) {
  fill(2);
  Amqp10Client client(port());
  v10::Link& link = client.receiver({kQueue}, 2);
  client.take(link);
  const std::uint32_t last = client.take(link).id;
  client->settle(last - INT32_MAX + 1, amqp10::Accepted{}, last);
  client.detach(link);
  EXPECT_EQ(old().counts("q").messages, 0U);
}

TEST_F(Amqp10Session, EndsForAMistakeAndLeavesTheConnectionOpen) {
  config_.amqp10.link_max = 2;
  const auto ending = [this](const std::function<void(Amqp10Client&)>& mistake) {
    Amqp10Client client(port());
    std::string how = ending_of([&] {
      mistake(client);
      client.flush();
    });
    client.close();
    return how;
  };
  EXPECT_EQ(ending([](Amqp10Client& client) { client->send_frame(amqp10::Transfer{1, 0, "t"}); }),
            "end amqp:session:unattached-handle");
  EXPECT_EQ(ending([](Amqp10Client& client) {
              client->send_frame(amqp10::Attach{"again", client.sender(kQueue).handle});
            }),
            "end amqp:session:handle-in-use");
  EXPECT_EQ(ending([](Amqp10Client& client) {
              for (int n = 0; n != 3; ++n) client.sender(kQueue);
            }),
            "end amqp:connection:framing-error");
  EXPECT_EQ(ending([](Amqp10Client& client) {
              amqp10::Flow flow = client->session_flow();
              flow.next_incoming_id = flow.next_incoming_id.value_or(0) + 1;
              client->send_frame(flow);
            }),
            "end amqp:session:window-violation");
}

TEST_F(Amqp10Session, LeavesOtherSessionsAloneAndFreesItsChannel) {
  config_.amqp10.session_max = 2;
  Amqp10Client client(port());
  client.await<amqp10::Begin>();
  v10::Link& sender = client.sender(kQueue);
  for (int round = 0; round != 2; ++round) {
    client->send_frame(amqp10::Begin{{}, 0, 10, 10}, {}, 1);
    EXPECT_EQ(client.await<amqp10::Begin>().remote_channel, 1);
    client->send_frame(amqp10::Transfer{0, 0, "t"}, {}, 1);
    EXPECT_TRUE(client.await<amqp10::End>().error);
    client->send_frame(amqp10::End{}, {}, 1);
    EXPECT_EQ(client.publish(sender, {}), "accepted");
  }
  client->send_frame(amqp10::Begin{{}, 0, 10, 10}, {}, 2);
  EXPECT_EQ(client.await_ending(), "close amqp:connection:framing-error");
}

TEST_F(Amqp10Session, EndsWhenAPermissionIsMissing) {
  config_.load_definitions = users_file(directory_ / "users.json");
  Amqp10Client client(port(), {.user = "alice", .password = "secret"});
  client.sender("/queue/alice.own");
  EXPECT_EQ(ending_of([&] { client.sender("/queue/another"); }), "end amqp:unauthorized-access");
  EXPECT_FALSE(old().queue_exists("another"));
}

}  // namespace
}  // namespace coney::test
