#include "broker/shard/peer_mail.h"

#include <gtest/gtest.h>

#include "broker/queue/interfaces/consumer_gate.h"
#include "tests/unit/broker/queue/queue_ports.h"

namespace coney {
namespace {

constexpr NodeNumber kHere{1}, kThere{2};

// As another node reads it.
template <typename Mail>
Mail sent(Mail mail) {
  PeerWriter writer(kHere);
  write_peer_mail(writer, PeerMail(std::move(mail)));
  const std::string bytes = writer.take();
  PeerReader reader(bytes, kThere);
  PeerMail read;
  EXPECT_TRUE(read_peer_mail(reader, read) && reader.at_end());
  return std::holds_alternative<Mail>(read) ? std::move(std::get<Mail>(read)) : Mail{};
}

const QueueId kQueueThere{shard_of(kThere, 1), 70'000, 5};
const ConnectionId kClientHere{local_shard(3), 2, 9};

TEST(PeerMail, IdsAreThoseOfTheNodeThatReadsThem) {
  const PublishMail mail =
      sent(PublishMail{kQueueThere, test::queue_message("body"), {kClientHere, 7, 123}});
  EXPECT_EQ(mail.queue, (QueueId{local_shard(1), 70'000, 5}));
  EXPECT_EQ(mail.id.connection, (ConnectionId{shard_of(kHere, 3), 2, 9}));
  EXPECT_EQ(mail.id.channel, 7);
  EXPECT_EQ(mail.id.sequence, 123U);
  EXPECT_EQ(mail.messages.front()->body(), "body");
  EXPECT_EQ(mail.messages.front()->routing_key(), "q");
}

TEST(PeerMail, SubscriptionBringsAllButTheGate) {
  SubscribeCall call{{kClientHere, 1, 2}, {}, nullptr};
  call.options = {.gate = std::make_shared<ConsumerGate>(), .priority = -3, .prefetch = 50};
  StreamReading reading{{StreamStart::Kind::kOffset, 40}, {{"a", "b"}, true}};
  call.reading = std::make_unique<const StreamReading>(reading);
  const PeerCall read = sent(PeerCall{8, kQueueThere, std::move(call)});
  const auto& subscribe = std::get<SubscribeCall>(read.call);
  EXPECT_EQ(read.number, 8U);
  EXPECT_FALSE(subscribe.options.gate);
  EXPECT_EQ(subscribe.options.priority, -3);
  EXPECT_EQ(subscribe.options.prefetch, 50U);
  ASSERT_TRUE(subscribe.reading);
  EXPECT_EQ(subscribe.reading->start, reading.start);
  EXPECT_EQ(subscribe.reading->filter, reading.filter);
}

TEST(PeerMail, SubscriptionWithoutLinkCreditHasTheBytesOfRelease030) {
  SubscribeCall call{{.number = 2}, {.prefetch = 50}, nullptr};
  call.reading = std::make_unique<const StreamReading>(
      StreamReading{{StreamStart::Kind::kOffset, 40}, {{"a"}, true}});
  PeerWriter writer(kHere);
  write_peer_mail(writer, PeerMail(PeerCall{8, {}, std::move(call)}));
  EXPECT_EQ(writer.take(), std::string("\4\10\0\2"
                                       "\0\0\2"
                                       "\0\0\0\62"
                                       "\0\0\0"
                                       "\1\3\50\1\1a\1",
                                       21));
}

// A further byte would make an older node misread the rest of the batch.
TEST(PeerMail, MailWithAdditionsHasTheSizeOfRelease040) {
  const auto size_of = [](const PeerMail& mail) {
    PeerWriter writer(kHere);
    write_peer_mail(writer, mail);
    return writer.size();
  };
  EXPECT_EQ(size_of(PeerSlice{8, {.time = 1, .steady_time = 1}}), 8U);
  EXPECT_EQ(size_of(PeerCall{8, {}, CancelCall{{}, Outstanding::kReturned}}), 7U);
  EXPECT_EQ(size_of(PeerCall{8, {}, StreamCall{StoreOffset{"a", 1}}}), 9U);
}

TEST(PeerMail, WholeCallBringsItsAdditions) {
  const auto read = sent(PeerWholeCall{{8, {}, StreamCall{StoreOffset{.came_at = 5}}}});
  EXPECT_EQ(stream_call_in<StoreOffset>(read.call.call)->came_at, 5U);
}

TEST(PeerMail, SubscriptionBringsItsLinkCreditAndItsFilter) {
  const LinkCredit link{7, 2, {9, 3, true, true}};
  SubscribeCall call{{kClientHere, 1, 2}, {.has_link_credit = true}, nullptr, {}, link};
  call.reading = std::make_unique<const StreamReading>(StreamReading{{}, {}, "filter"});
  const PeerCall read = sent(PeerCall{8, kQueueThere, std::move(call)});
  const auto& subscribe = std::get<SubscribeCall>(read.call);
  EXPECT_TRUE(subscribe.options.has_link_credit);
  EXPECT_EQ(subscribe.link, link);
  ASSERT_TRUE(subscribe.reading);
  EXPECT_EQ(subscribe.reading->expression, "filter");
}

TEST(PeerMail, MailOfLinksIsReadAsItWasWritten) {
  const LinkGrant grant{300, 2, true, false};
  EXPECT_EQ(sent(LinkGrantMail{kQueueThere, {kClientHere, 1, 2}, grant}).grant, grant);
  const LinkNotice notice{LinkNotice::Kind::kAvailable, 2, 70'000};
  EXPECT_EQ(sent(LinkNoticeMail{{kClientHere, 1, 2}, notice}).notice, notice);
  const auto settled = sent(AnnotatedSettleMail{kQueueThere, 9, Settlement::kRequeue, "map"});
  EXPECT_EQ(settled.position, 9U);
  EXPECT_EQ(settled.settlement, Settlement::kRequeue);
  EXPECT_EQ(settled.annotations, "map");
}

TEST(PeerMail, RefusalNamesItsQueueAsTheReaderKnowsIt) {
  const ConfirmMail refusal{
      {kClientHere, 1, 5}, 2, false, QueueRefusal::kFull, {local_shard(1), 4, 5}};
  const ConfirmMail read = sent(PeerRefusal{refusal}).confirm;
  EXPECT_EQ(read.count, 2U);
  EXPECT_FALSE(read.accepted);
  EXPECT_EQ(read.refusal, QueueRefusal::kFull);
  EXPECT_EQ(read.refused_by, (QueueId{shard_of(kHere, 1), 4, 5}));
}

TEST(PeerMail, AnswerBringsItsMessage) {
  PeerAnswer answer{3, {.messages = 4, .consumers = 1, .delete_now = true}};
  answer.answer.delivery = QueueDelivery{
      test::queue_message("got"), at_level(2, 9), {.counts = {1, 2}, .redelivered = true}, 6};
  const PeerAnswer read = sent(std::move(answer));
  EXPECT_EQ(read.answer.messages, 4U);
  EXPECT_TRUE(read.answer.delete_now);
  ASSERT_TRUE(read.answer.delivery);
  EXPECT_EQ(read.answer.delivery->message->body(), "got");
  EXPECT_EQ(read.answer.delivery->position, at_level(2, 9));
  EXPECT_EQ(read.answer.delivery->facts.counts, (DeliveryCounts{1, 2}));
  EXPECT_EQ(read.answer.delivery->ready_left, 6U);
}

TEST(PeerMail, SliceBringsWhatIsKnownOfItsMessages) {
  BrowseSlice slice{.passed = 3, .next = MessagePlace{1, 12}};
  slice.messages.push_back({.place = {1, 11},
                            .message = test::queue_message("seen"),
                            .state = MessageState::kUnacked,
                            .consumer = ConsumerKey{kClientHere, 4, 5},
                            .age = {10, std::nullopt}});
  const PeerSlice read = sent(PeerSlice{1, std::move(slice)});
  ASSERT_EQ(read.slice.messages.size(), 1U);
  const BrowsedMessage& message = read.slice.messages[0];
  EXPECT_EQ(message.message->body(), "seen");
  EXPECT_EQ(message.consumer->connection.shard, shard_of(kHere, 3));
  EXPECT_EQ(message.age.most, std::nullopt);
  EXPECT_EQ(read.slice.next, (MessagePlace{1, 12}));
}

TEST(PeerMail, IdsAreToldApartWhereverTheyStand) {
  const QueueId other{local_shard(2), 70'000, 5};
  const std::vector<SettleMail> sent = {{kQueueThere, 1, 1, Settlement::kAcknowledge, false},
                                        {kQueueThere, 2, 1, Settlement::kAcknowledge, false},
                                        {other, 3, 1, Settlement::kAcknowledge, false},
                                        {QueueId{}, 4, 1, Settlement::kAcknowledge, false},
                                        {other, 5, 1, Settlement::kAcknowledge, false}};
  PeerWriter writer(kHere);
  for (const SettleMail& each : sent) write_peer_mail(writer, each);
  for (const int batch : {1, 2}) {
    const std::string bytes = writer.take();
    PeerReader reader(bytes, kHere);
    PeerMail mail;
    for (const SettleMail& each : sent) {
      ASSERT_TRUE(read_peer_mail(reader, mail)) << batch;
      EXPECT_EQ(std::get<SettleMail>(mail).queue, each.queue) << each.first;
    }
    for (const SettleMail& each : sent) write_peer_mail(writer, each);
  }
}

TEST(PeerMail, DamagedBytesEndIt) {
  PeerWriter writer(kHere);
  write_peer_mail(writer, SettleMail{kQueueThere, 5, 1, Settlement::kAcknowledge, false});
  write_peer_mail(writer, PublishMail{kQueueThere, test::queue_message("body"), {}});
  const std::string bytes = writer.take();
  PeerReader reader(std::string_view(bytes).substr(0, bytes.size() - 30), kThere);
  PeerMail mail;
  EXPECT_TRUE(read_peer_mail(reader, mail));
  EXPECT_FALSE(read_peer_mail(reader, mail));
  EXPECT_FALSE(reader.ok());
}

TEST(PeerMail, RunComesWholeOrNotAtAll) {
  DeliverMail mail{.queue = kQueueThere, .position = 9};
  for (const char* body : {"one", "two", "three", "", "", "six"})
    mail.messages.add(test::queue_message(body));
  mail.messages.add(StoredMessage::as_persistent(test::queue_message("ten")));
  PeerWriter writer(kHere);
  write_peer_mail(writer, mail);
  const std::string bytes = writer.take();
  PeerMail read;
  for (std::size_t size = 0; size <= bytes.size(); ++size) {
    PeerReader reader(std::string_view(bytes).substr(0, size), kThere);
    ASSERT_EQ(read_peer_mail(reader, read), size == bytes.size());
  }
  const DeliverMail& there = std::get<PeerBatch<DeliverMail>>(read).mail;
  EXPECT_EQ(there.position, 9U);
  const auto content = [](const MessageRef& message) {
    return std::pair(message->bytes(), message->persistent());
  };
  const auto sent = std::as_const(mail).messages.all(), got = there.messages.all();
  ASSERT_EQ(got.size(), sent.size());
  for (std::size_t n = 0; n != sent.size(); ++n) EXPECT_EQ(content(got[n]), content(sent[n]));
}

}  // namespace
}  // namespace coney
