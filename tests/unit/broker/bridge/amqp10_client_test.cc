#include "broker/bridge/amqp10_client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>

#include "protocols/amqp10/outcome.h"
#include "protocols/amqp10/terminus.h"
#include "tests/fuzz/bridge_client_entry.h"
#include "tests/unit/persistence/fuzz_seeds.h"

namespace coney {
namespace {

namespace a10 = ::amqp10;
using testing::ElementsAre;
using testing::HasSubstr;

// The test is the server, and its handle for the link is kHandle.
class Amqp10ClientTest : public testing::Test, protected SessionListener {
 protected:
  static constexpr std::uint32_t kHandle = 7;
  using Confirm = std::pair<PublishSequence, bool>;
  using Delivery = std::pair<DeliveryTag, std::string>;

  void connect(std::string_view uri, bool role = a10::kSender, bool is_settled = false) {
    client_ = std::make_unique<Amqp10Client>(
        parse_amqp_uri(uri, "").value_or(AmqpUri{}), "name",
        Amqp10Terminus{role, "/queues/q", "container", "link", is_settled, true},
        static_cast<SessionListener&>(*this));
  }
  void log_in() {
    client_->receive(a10::kSaslHeader);
    say(a10::SaslMechanisms{{"PLAIN", "ANONYMOUS", "EXTERNAL"}});
    say(a10::SaslOutcome{});
    client_->receive(a10::kProtocolHeader);
  }
  void begin(bool role, bool is_settled = false) {
    connect("amqp://user:secret@host", role, is_settled);
    log_in();
    say(open_);
    say(begin_);
  }
  void link(bool role, bool is_settled = false) {
    begin(role, is_settled);
    say_attach(!role);
    ASSERT_TRUE(client_->is_idle()) << client_->error();
    client_->output().clear();
  }

  template <typename Performative>
  void say(const Performative& performative, std::string_view payload = {}) {
    std::string frame;
    a10::append_frame(frame, 0, performative, payload);
    client_->receive(frame);
  }
  void say_attach(bool role, std::uint32_t handle = kHandle) {
    const std::string source = a10::encoded(a10::Source{}), target = a10::encoded(a10::Target{});
    say(a10::Attach{.handle = handle,
                    .role = role,
                    .source = a10::Value::of(source),
                    .target = a10::Value::of(target),
                    .initial_delivery_count = UINT32_MAX,
                    .max_message_size = 5000});
  }
  void refuse_link() {
    say(a10::Attach{.handle = kHandle, .role = a10::kReceiver});
    say(a10::Detach{kHandle, true, a10::Error{a10::condition::kNotFound, "no\nqueue \xff"}});
  }
  void say_credit(std::uint32_t count, std::uint32_t credit, bool drain = false) {
    say(a10::Flow{.incoming_window = 1000,
                  .handle = kHandle,
                  .delivery_count = count,
                  .link_credit = credit,
                  .drain = drain});
  }
  template <typename Outcome>
  void settle(std::uint32_t first, std::uint32_t last, const Outcome& outcome,
              bool settled = true) {
    const std::string state = a10::encoded(outcome);
    say(a10::Disposition{a10::kReceiver, first, last, settled, a10::Value::of(state)});
  }
  void deliver(std::uint32_t id, std::string_view payload = "m") {
    say(a10::Transfer{.handle = kHandle, .delivery_id = id}, payload);
  }
  int publish_all(int most, std::size_t size = 1) {
    int count = 0;
    for (; count < most && client_->may_publish(); ++count)
      client_->publish({}, *carry_payload(std::string(size, 'm')));
    return count;
  }

  // Takes the client's output, and returns its frames of this kind.
  template <typename Performative>
  std::vector<Performative> sent() {
    std::vector<Performative> all;
    std::string_view rest = outputs_.emplace_back(std::exchange(client_->output(), {}));
    while (!rest.empty()) {
      if (rest.starts_with("AMQP")) rest.remove_prefix(a10::kSaslHeader.size());
      const a10::FrameRead read = a10::read_frame(rest, open_.max_frame_size);
      const std::optional<a10::FrameBody> body = a10::split_body(read.frame.body);
      if (!body) break;
      if (body->performative == Performative::kDescriptor.number) {
        EXPECT_TRUE(a10::decode_fields(body->fields, all.emplace_back()));
        payloads_ += body->payload;
      }
      rest.remove_prefix(read.size);
    }
    EXPECT_EQ(rest, "");
    return all;
  }

  void on_delivery(DeliveryTag tag, bool, MessageRef message) override {
    deliveries_.emplace_back(tag, message->body());
  }
  void on_confirm(PublishSequence sequence, bool, bool accepted) override {
    confirms_.emplace_back(sequence, accepted);
  }

  a10::Open open_{.max_frame_size = 512, .idle_time_out = 3000};
  a10::Begin begin_{.incoming_window = 1000};
  std::unique_ptr<Amqp10Client> client_;
  std::deque<std::string> outputs_;
  std::string payloads_;
  std::vector<Delivery> deliveries_;
  std::vector<Confirm> confirms_;
};

// ---- the connection ----

TEST_F(Amqp10ClientTest, TheUriChoosesTheMechanism) {
  using Case = std::tuple<const char*, const char*, std::string>;
  for (const auto& [uri, mechanism, response] :
       {Case{"amqp://u:p@h", "PLAIN", {"\0u\0p", 4}}, Case{"amqp://h", "ANONYMOUS", ""},
        Case{"amqp://u:p@h?sasl=anon", "ANONYMOUS", ""},
        Case{"amqps://h?sasl=external", "EXTERNAL", ""},
        Case{"amqp://", "PLAIN", {"\0rmq-internal\0", 14}}}) {
    connect(uri);
    log_in();
    const a10::SaslInit init = sent<a10::SaslInit>().at(0);
    EXPECT_EQ(init.mechanism, mechanism) << uri;
    EXPECT_EQ(init.initial_response, response) << uri;
  }
  connect("amqp://h?sasl=none");
  EXPECT_TRUE(client_->output().starts_with(a10::kProtocolHeader));
}

TEST_F(Amqp10ClientTest, TheUriChoosesHostnameAndLimits) {
  const auto open_of = [this](std::string_view uri) {
    connect(uri);
    log_in();
    return sent<a10::Open>().at(0);
  };
  EXPECT_EQ(open_of("amqp://h").hostname, "h");
  EXPECT_EQ(open_of("amqp://h/%2F").hostname, "vhost:/");
  EXPECT_EQ(open_of("amqp://").hostname, "vhost:/");
  const a10::Open open =
      open_of("amqp://h?hostname=other&container_id=c&idle_time_out=700&max_frame_size=600");
  EXPECT_EQ(open.hostname, "other");
  EXPECT_EQ(open.container_id, "c");
  EXPECT_EQ(open.idle_time_out, 700U);
  EXPECT_EQ(open.max_frame_size, 600U);
  say(open_);
  EXPECT_EQ(client_->heartbeats().send_after.count(), 1500);
  EXPECT_EQ(client_->heartbeats().lost_after.count(), 1400);
}

TEST_F(Amqp10ClientTest, AUriThatCannotBeUsedSendsNothing) {
  for (const char* uri : {"amqp://h?sasl=plain", "amqp://u:p@h?sasl=scram",
                          "amqp://?hostname=vhost:v", "amqp://h?idle_time_out=long"}) {
    connect(uri);
    EXPECT_THAT(client_->error(), HasSubstr("URI")) << uri;
    EXPECT_EQ(client_->output(), "");
  }
}

TEST_F(Amqp10ClientTest, SaysWhyItCannotLogIn) {
  using Case = std::pair<std::string_view, const char*>;
  for (const auto& [header, words] : {Case{"HTTP/1.1", "does not speak AMQP 1.0"},
                                      Case{a10::kProtocolHeader, "needs sasl=none"}}) {
    connect("amqp://user:secret@host");
    client_->receive(header);
    EXPECT_THAT(client_->error(), HasSubstr(words));
  }
  connect("amqp://user:secret@host");
  client_->receive(a10::kSaslHeader);
  say(a10::SaslMechanisms{{"GSSAPI"}});
  EXPECT_EQ(client_->error(), "the server does not offer the SASL mechanism PLAIN, only: GSSAPI");
  EXPECT_THAT(client_->output(), testing::Not(HasSubstr("secret")));
}

TEST_F(Amqp10ClientTest, ASocketThatEndsInsteadOfAnOpenPointsToTheVhost) {
  connect("amqp://host/missing");
  log_in();
  client_->lose("reset");
  EXPECT_THAT(client_->error(), HasSubstr("reset (open got no answer: check the vhost"));
}

TEST_F(Amqp10ClientTest, AServersReasonBecomesOneLineOfText) {
  begin(a10::kSender);
  refuse_link();
  EXPECT_EQ(client_->error(), "the server has refused the link: amqp:not-found: no queue ?");
  link(a10::kSender);
  say(a10::Detach{kHandle});
  EXPECT_EQ(client_->error(), "the server has detached the link");
  link(a10::kSender);
  say(a10::End{a10::Error{"a:b"}});
  EXPECT_EQ(client_->error(), "the server has ended the session: a:b");
}

TEST_F(Amqp10ClientTest, AServerThatBreaksTheProtocolIsToldHow) {
  const auto condition_after = [this](const std::function<void()>& deed) {
    link(a10::kReceiver);
    deed();
    EXPECT_THAT(client_->error(), HasSubstr("broken the protocol"));
    return sent<a10::Close>().at(0).error.value_or(a10::Error{}).condition;
  };
  using namespace a10::condition;
  EXPECT_EQ(condition_after([this] { client_->receive("no frame at all"); }), kFramingError);
  EXPECT_EQ(condition_after([this] { say(open_); }), kIllegalState);
  EXPECT_EQ(condition_after([this] { say(a10::Detach{3}); }), kUnattachedHandle);
  EXPECT_EQ(condition_after([this] { deliver(0); }), kTransferLimitExceeded);
  EXPECT_TRUE(deliveries_.empty());
}

TEST_F(Amqp10ClientTest, DeclaresAMissingQueueOnceAndAttachesAgain) {
  open_.offered_capabilities = {"LINK_PAIR_V1_0"};
  begin(a10::kSender);
  refuse_link();
  say_attach(a10::kReceiver);
  say_attach(a10::kSender, 8);
  say_credit(0, 1);
  ASSERT_EQ(sent<a10::Transfer>().size(), 1U);
  EXPECT_EQ(payloads_, queue_declaration("/queues/q"));
  say(a10::Transfer{.handle = 8, .delivery_id = 0, .settled = true},
      a10::encoded(a10::Properties{.subject = "201"}) + std::string("\0\x53\x77\x40", 4));
  say(a10::Detach{kHandle, true});
  say(a10::Detach{8, true});
  EXPECT_EQ(sent<a10::Attach>().at(0).name, "link");
  refuse_link();
  EXPECT_THAT(client_->error(), HasSubstr("refused the link"));
  EXPECT_TRUE(deliveries_.empty());
}

// ---- a destination ----

TEST_F(Amqp10ClientTest, SendsNoMoreThanItsCredit) {
  link(a10::kSender);
  EXPECT_EQ(publish_all(10), 0);
  say_credit(0, 3);
  EXPECT_EQ(publish_all(10), 3);
  say_credit(1, 3);  // Two deliveries were still on their way.
  EXPECT_EQ(publish_all(10), 1);
  say_credit(1, 0);
  EXPECT_EQ(publish_all(10), 0);
}

TEST_F(Amqp10ClientTest, SplitsAMessageAndWaitsForTheWindow) {
  link(a10::kSender);
  say(a10::Flow{.incoming_window = 2, .handle = kHandle, .link_credit = 5});
  EXPECT_EQ(publish_all(5, 2000), 1);
  EXPECT_EQ(sent<a10::Transfer>().size(), 2U);
  EXPECT_FALSE(client_->is_idle());
  say(a10::Flow{.next_incoming_id = 2, .incoming_window = 100});
  EXPECT_EQ(sent<a10::Transfer>().back().more, false);
  EXPECT_EQ(payloads_, std::string(2000, 'm'));
  EXPECT_TRUE(client_->is_idle());
}

TEST_F(Amqp10ClientTest, ADrainUsesUpTheCreditThatIsLeft) {
  link(a10::kSender);
  say_credit(0, 5, true);
  publish_all(2);
  client_->end_turn();
  const a10::Flow flow = sent<a10::Flow>().at(0);
  EXPECT_EQ(flow.delivery_count, 5U);
  EXPECT_EQ(flow.link_credit, 0U);
  EXPECT_FALSE(client_->may_publish());
}

TEST_F(Amqp10ClientTest, OnlyTheOutcomeAcceptedConfirms) {
  link(a10::kSender);
  say_credit(0, 10);
  publish_all(7);
  say(a10::Disposition{a10::kReceiver, 0, 6, false});
  settle(1, 1, a10::Released{});
  settle(2, 2, a10::Modified{});
  say(a10::Disposition{a10::kReceiver, 3, 3, true});
  settle(4, 4, a10::Rejected{a10::Error{"full"}});
  EXPECT_EQ(client_->refusal(), "the server has rejected a message: full");
  settle(UINT32_MAX, 1 << 30, a10::Accepted{}, false);
  EXPECT_THAT(confirms_,
              ElementsAre(Confirm{2, false}, Confirm{3, false}, Confirm{4, false},
                          Confirm{5, false}, Confirm{1, true}, Confirm{6, true}, Confirm{7, true}));
  EXPECT_TRUE(sent<a10::Disposition>().at(0).settled);
}

TEST_F(Amqp10ClientTest, AMessageAboveTheServersLimitIsRefusedUnsent) {
  link(a10::kSender);
  say_credit(0, 1);
  publish_all(1, 5001);
  EXPECT_EQ(client_->output(), "");
  EXPECT_EQ(client_->refusal(), "a message of 5001 bytes exceeds the server's limit of 5000");
  publish_all(1, 5000);
  settle(0, 0, a10::Accepted{});
  EXPECT_THAT(confirms_, ElementsAre(Confirm{1, false}, Confirm{2, true}));
}

TEST_F(Amqp10ClientTest, AServerThatAsksForEchoesAndReadsNothingFillsNoMemory) {
  link(a10::kSender);
  const auto ask = [this] {
    say(a10::Flow{.handle = kHandle, .echo = true});
    client_->end_turn();
  };
  ask();
  EXPECT_EQ(sent<a10::Flow>().size(), 1U);
  client_->output().assign(1 << 20, '\0');
  ask();
  EXPECT_EQ(client_->output().size(), 1U << 20);
}

// ---- a source ----

TEST_F(Amqp10ClientTest, CreditFollowsThePrefetchAndTheRoomOfTheBridge) {
  link(a10::kReceiver);
  const BridgeRoute route{.prefetch = 4};
  client_->consume(route, 100);
  EXPECT_EQ(sent<a10::Flow>().at(0).link_credit, 4U);
  for (std::uint32_t id = 0; id != 4; ++id) deliver(id);
  client_->consume(route, 100);
  EXPECT_EQ(client_->output(), "");
  client_->acknowledge(3, true);
  client_->consume(route, 2);
  const a10::Flow flow = sent<a10::Flow>().at(0);
  EXPECT_EQ(flow.link_credit, 2U);
  EXPECT_EQ(flow.delivery_count, 3U);
  client_->consume(route, 0);
  deliver(4);  // The server has not heard of that yet.
  EXPECT_EQ(deliveries_.size(), 5U);
}

TEST_F(Amqp10ClientTest, JoinsTransfersAndSkipsAbortedDeliveries) {
  link(a10::kReceiver);
  client_->consume({}, 10);
  say(a10::Transfer{.handle = kHandle, .delivery_id = 0, .more = true}, "lost");
  say(a10::Transfer{.handle = kHandle, .more = true, .aborted = true});
  say(a10::Transfer{.handle = kHandle, .delivery_id = 1, .more = true}, "a");
  say(a10::Transfer{.handle = kHandle, .settled = true}, "b");
  deliver(2, "c");
  say(a10::Transfer{.handle = kHandle, .delivery_id = 3, .message_format = 5}, "d");
  EXPECT_THAT(deliveries_,
              ElementsAre(Delivery{0, "ab"}, Delivery{1, "c"},
                          Delivery{2, carry_opaque("d", "the message format is 5")->body()}));
}

TEST_F(Amqp10ClientTest, KeepsItsWindowOpenDuringALongMessage) {
  link(a10::kReceiver);
  client_->consume({}, 1);
  client_->output().clear();
  std::string frame;
  a10::append_frame(frame, 0, a10::Transfer{.handle = kHandle, .delivery_id = 0, .more = true});
  for (std::uint32_t n = 0; n != Amqp10Framer::kIncomingWindow / 2; ++n) client_->receive(frame);
  client_->end_turn();
  EXPECT_EQ(sent<a10::Flow>().at(0).next_incoming_id, Amqp10Framer::kIncomingWindow / 2);
}

TEST_F(Amqp10ClientTest, AcceptsWhatIsAcknowledgedAndReleasesTheRestWhenItCloses) {
  link(a10::kReceiver);
  client_->consume({}, 10);
  for (const std::uint32_t id : {UINT32_MAX, 0U, 5U, 6U}) deliver(id);
  client_->acknowledge(3, true);
  client_->close();
  std::vector<std::tuple<std::uint32_t, std::uint32_t, bool>> ranges;
  for (const a10::Disposition& each : sent<a10::Disposition>())
    ranges.emplace_back(each.first, each.last.value_or(each.first),
                        each.state.is_described_as(a10::Accepted::kDescriptor));
  EXPECT_EQ(ranges, (decltype(ranges){{UINT32_MAX, 0, true}, {5, 5, true}, {6, 6, false}}));
  say(a10::Detach{kHandle});
  say(a10::End{});
  EXPECT_EQ(client_->error(), "");
  say(a10::Close{});
  EXPECT_EQ(client_->error(), "closed");
}

TEST_F(Amqp10ClientTest, ASettledSourceIsIdleOnlyAfterItsLastMessage) {
  link(a10::kReceiver, true);
  client_->consume({}, 10);
  client_->stop_consuming({}, true);
  EXPECT_TRUE(sent<a10::Detach>().at(0).closed);
  say(a10::Transfer{.handle = kHandle, .delivery_id = 0, .settled = true}, "last");
  EXPECT_FALSE(client_->is_idle());
  say(a10::Detach{kHandle, true});
  EXPECT_TRUE(client_->is_idle());
  EXPECT_THAT(deliveries_, ElementsAre(Delivery{0, "last"}));
}

TEST(FuzzSeeds, OfTheClientOfABridge) {
  run_seeds("bridge_client", fuzz::bridge_client);
}

}  // namespace
}  // namespace coney
