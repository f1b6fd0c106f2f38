#include "tests/bench/amqp10_links.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "protocols/amqp10/outcome.h"
#include "protocols/amqp10/performatives.h"
#include "protocols/amqp10/sections.h"
#include "protocols/amqp10/terminus.h"
#include "tests/bench/amqp10_transfer.h"
#include "tests/bench/failure.h"

namespace bench {
namespace {

template <typename... Performatives>
std::string frames_of_amqp10(const Performatives&... performatives) {
  std::string bytes;
  (amqp10::append_frame(bytes, 0, performatives), ...);
  return bytes;
}

template <typename Performative>
Performative take_performative(std::string_view& bytes, std::string_view* payload = nullptr) {
  const amqp10::FrameRead read = amqp10::read_frame(bytes, UINT32_MAX);
  bytes.remove_prefix(read.size);
  const amqp10::FrameBody body = amqp10::split_body(read.frame.body).value_or(amqp10::FrameBody{});
  Performative performative;
  EXPECT_EQ(body.performative, Performative::kDescriptor.number);
  EXPECT_TRUE(amqp10::decode_fields(body.fields, performative));
  if (payload) *payload = body.payload;
  return performative;
}

TEST(Amqp10Transfers, CarryApplicationTrafficWithTheirOwnIdsAndAddresses) {
  const PublishForm form{.exchange = "x y",
                         .routing_keys = {"q.created.#####"},
                         .body_size = 300,
                         .persistent = true,
                         .as_applications = true,
                         .protocol = Protocol::kAmqp10};
  EXPECT_EQ(common_address(form), std::nullopt);
  std::string buffer;
  std::string_view bytes = PublishBatch(form, 10'000).renewed(1, 3, 0, buffer, UINT32_MAX), payload;
  std::set<std::string_view> ids;
  for (std::uint32_t n = 0; n != 3; ++n) {
    const auto transfer = take_performative<amqp10::Transfer>(bytes, &payload);
    EXPECT_EQ(transfer.delivery_id, n - 1);
    amqp10::Sections sections;
    ASSERT_EQ(amqp10::split_message(payload, sections), std::nullopt);
    amqp10::Properties properties;
    ASSERT_TRUE(amqp10::decode_fields(sections.properties, properties));
    EXPECT_THAT(std::string(properties.to.value_or("")),
                testing::MatchesRegex("/exchanges/x%20y/q\\.created\\.[0-9]{5}"));
    EXPECT_EQ(properties.creation_time.as_timestamp(), 1'700'000'000'000 + std::int64_t{1000} * n);
    EXPECT_EQ(sections.header.items().next().as_bool(), true);
    EXPECT_EQ(sections.application_properties.items().left(), 12U);
    EXPECT_EQ(sections.first_body.data().size(), 300U);
    ids.insert({transfer.delivery_tag.value_or(""), properties.message_id.data(),
                properties.correlation_id.data()});
  }
  EXPECT_EQ(ids.size(), 9U);
}

TEST(Amqp10Sender, KeepsToTheSmallerOfCreditAndWindow) {
  Amqp10Sender sender;
  ConfirmWindow window;
  Counters counters;
  sender.scan(frames_of_amqp10(amqp10::Begin{.incoming_window = 400}), window, counters);
  EXPECT_EQ(sender.allowance(0), 0);
  const amqp10::Flow credit{0, 400, 0, 0, 0, 0, 170};
  sender.scan(frames_of_amqp10(credit), window, counters);
  EXPECT_EQ(sender.allowance(100), 70);
  sender.scan(frames_of_amqp10(amqp10::Flow{100, 5}), window, counters);
  EXPECT_EQ(sender.allowance(100), 5);
}

TEST(Amqp10Sender, CountsEachOutcomeOnceInAnyOrder) {
  Amqp10Sender sender;
  ConfirmWindow window;
  Counters counters;
  window.publish(10);
  const std::string accepted = amqp10::encoded(amqp10::Accepted{});
  const std::string rejected = amqp10::encoded(amqp10::Rejected{});
  const auto range = [](std::uint32_t first, std::uint32_t last, const std::string& state) {
    return amqp10::Disposition{amqp10::kReceiver, first, last, true, amqp10::Value::of(state)};
  };
  const std::string bytes =
      frames_of_amqp10(range(3, 4, rejected), range(0, 2, accepted), range(2, 7, accepted));
  EXPECT_EQ(sender.scan(bytes + bytes.substr(0, 9), window, counters), bytes.size());
  EXPECT_EQ(std::tuple(counters.confirmed.load(), counters.refused.load(), window.unconfirmed()),
            std::tuple(6U, 2U, 2U));
  EXPECT_THROW(sender.scan(frames_of_amqp10(amqp10::Detach{}), window, counters), Failure);
}

TEST(Amqp10Receiver, AcceptsWholeMessagesAndRenewsCreditAtHalf) {
  Amqp10Receiver receiver({.credit = 4, .ack_every = 2});
  std::string output;
  std::uint64_t delivered = 0;
  const std::string source = amqp10::encoded(amqp10::Source{});
  const amqp10::Attach attach{
      .name = "0", .handle = 7, .source = amqp10::Value::of(source), .initial_delivery_count = 20};
  receiver.scan(frames_of_amqp10(amqp10::Begin{.next_outgoing_id = 50}, attach), output, delivered);
  receiver.scan(frames_of_amqp10(amqp10::Transfer{7, 8}), output, delivered);
  receiver.scan(frames_of_amqp10(amqp10::Transfer{.handle = 7, .delivery_id = 9, .more = true},
                                 amqp10::Transfer{7}),
                output, delivered);
  std::string_view bytes = output;
  EXPECT_EQ(take_performative<amqp10::Flow>(bytes).delivery_count, 20U);
  const auto disposition = take_performative<amqp10::Disposition>(bytes);
  EXPECT_EQ(std::tuple(disposition.first, disposition.last, delivered), std::tuple(8U, 9U, 2U));
  const auto flow = take_performative<amqp10::Flow>(bytes);
  EXPECT_EQ(std::tuple(flow.next_incoming_id, flow.handle, flow.delivery_count, flow.link_credit),
            std::tuple(53U, 0U, 22U, 4U));
  EXPECT_EQ(bytes, "");
  const amqp10::Transfer next{7, 10};
  EXPECT_THROW(receiver.scan(frames_of_amqp10(next, next, next, next, next), output, delivered),
               Failure);
}

}  // namespace
}  // namespace bench
