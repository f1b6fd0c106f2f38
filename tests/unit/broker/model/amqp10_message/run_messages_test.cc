#include "broker/model/amqp10_message/run_messages.h"

#include <gtest/gtest.h>

#include <fstream>
#include <iterator>

#include "tests/fuzz/stream_run_entry.h"
#include "tests/unit/broker/model/amqp10_message/messages.h"
#include "tests/unit/broker/queue/stream/sample_runs.h"
#include "tests/unit/persistence/fuzz_seeds.h"

namespace coney::amqp10_messages {
namespace {

using stream_protocol::Compression;
using test::batch_entry;
using test::plain_entry;

std::vector<MessageRef> unpacked(const std::string& entries, const Config& config = {}) {
  return messages_in_run(*test::run_of_entries(entries), "s", config);
}

MessageRef unpacked_one(const std::string& payload) {
  return unpacked(plain_entry(payload)).at(0);
}

// "-" is an offset without a message.
std::string bodies_in(const std::vector<MessageRef>& messages) {
  std::string text;
  for (const MessageRef& each : messages) (text += each ? each->body() : "-") += " ";
  return text;
}

std::string file_of_tests(const std::string& path) {
  std::ifstream in(test::source_path("tests/" + path), std::ios::binary);
  return {std::istreambuf_iterator<char>(in), {}};
}

// It has 50 messages, which take 70,800 bytes.
std::string zstd_batch(std::uint32_t claimed_size = 70'800, std::uint16_t claimed_count = 50) {
  return batch_entry(claimed_count,
                     file_of_tests("unit/protocols/stream/data/compressed/zstd-jni.zst"),
                     Compression::kZstd, claimed_size);
}

TEST(RunMessages, AMessageIsConvertedForOneProtocolAndUnchangedForTheOther) {
  const std::string bare = properties({{kId, str("id")}, {kType, sym("text/plain")}}) +
                           application({str("a"), str("b")}) + data + footer;
  const MessageRef message =
      unpacked_one(header({yes}) + annotations({sym("x-k"), str("v")}) + bare);
  EXPECT_EQ(message->exchange(), "");
  EXPECT_EQ(message->routing_key(), "s");
  EXPECT_EQ(message->body(), "data");
  EXPECT_EQ(property_list_of(*message).message_id, "id");
  EXPECT_EQ(property_list_of(*message).delivery_mode, 2);
  EXPECT_EQ(headers_of(message), "a=S:b x-k=S:v");
  EXPECT_EQ(Delivered(message).bare_and_footer(), bare);
}

TEST(RunMessages, AnnotationsGiveTheRoute) {
  const auto route_with = [](const Items& entries) {
    const MessageRef message = unpacked_one(annotations(entries) + data);
    return std::string(message->exchange()) + "/" + std::string(message->routing_key());
  };
  EXPECT_EQ(route_with({sym("x-exchange"), str("x"), sym("x-routing-key"), str("k")}), "x/k");
  EXPECT_EQ(route_with({sym("x-exchange"), str("x")}), "x/s");
  EXPECT_EQ(route_with({sym("x-cc"), list({str("a"), str("b")})}), "/a");
  EXPECT_EQ(route_with({sym("x-cc"), list({})}), "/s");
  EXPECT_EQ(
      route_with({sym("x-exchange"), number(1), sym("x-routing-key"), str(std::string(256, 'k'))}),
      "/s");
}

TEST(RunMessages, SectionsMayComeInAnyOrder) {
  const std::string id = properties({{kId, str("id")}}), own = application({str("a"), str("b")});
  const MessageRef message =
      unpacked_one(own + id + annotations({sym("x-k"), str("v")}) + header({yes}) + data);
  EXPECT_EQ(headers_of(message), "a=S:b x-k=S:v");
  EXPECT_EQ(property_list_of(*message).delivery_mode, 2);
  EXPECT_EQ(Delivered(message).bare_and_footer(), id + own + data);
}

TEST(RunMessages, AnnotationsThatNoPublisherMaySendAreLeftOut) {
  const MessageRef message = unpacked_one(
      section(amqp10::kDeliveryAnnotations, map({sym("hop"), yes})) +
      annotations({sym("plain"), yes, number(1), yes, sym("x-cc"), yes, str("x-k"), str("v")}) +
      data);
  EXPECT_EQ(message->body(), "data");
  EXPECT_EQ(headers_of(message), "x-k=S:v");
  EXPECT_EQ(Delivered(message).annotation("x-k"), "'v'");
}

TEST(RunMessages, PropertiesOfTheWrongTypeOrSizeDoNotSpoilTheMessage) {
  const std::string bare = properties({{kUser, str("u")}, {kCause, str("c")}}) + data;
  EXPECT_EQ(property_list_of(*unpacked_one(bare)).user_id, "u");
  EXPECT_EQ(property_list_of(*unpacked_one(bare)).correlation_id, "c");
  EXPECT_EQ(Delivered(unpacked_one(bare)).bare_and_footer(), bare);
  const MessageRef message = unpacked_one(properties({{kUser, bin(std::string(256, 'u'))}}) + data);
  EXPECT_EQ(message->body(), "data");
  EXPECT_FALSE(property_list_of(*message).user_id);
}

TEST(RunMessages, AMissingBodyIsEmpty) {
  for (const std::string& body : {std::string(), section(amqp10::kData, null_value)}) {
    const MessageRef message = unpacked_one(properties({{kId, str("id")}}) + body);
    EXPECT_EQ(message->body(), "");
    EXPECT_EQ(property_list_of(*message).message_id, "id");
  }
}

TEST(RunMessages, AnEntryThatIsNoAmqpArrivesAsBytes) {
  for (const std::string& bytes : {std::string("{}"), std::string(), data + "rest",
                                   data.substr(0, 9), data + section(amqp10::kAmqpValue, yes)}) {
    const MessageRef message = unpacked_one(bytes);
    EXPECT_EQ(message->body(), bytes);
    EXPECT_EQ(message->routing_key(), "s");
    EXPECT_EQ(Delivered(message)->first_body.data(), bytes);
  }
}

TEST(RunMessages, EachMessageOfABatchHasItsOffset) {
  const auto messages = unpacked(batch_entry(2, plain_entry(data) + plain_entry("bytes")) +
                                 zstd_batch() + plain_entry("last"));
  ASSERT_EQ(messages.size(), 53U);
  EXPECT_EQ(bodies_in({messages[0], messages[1], messages[52]}), "data bytes last ");
  EXPECT_TRUE(messages[2]->body().starts_with("message 0 "));
  EXPECT_TRUE(messages[51]->body().starts_with("message 49 "));
}

TEST(RunMessages, ABatchThatCannotBeUnpackedStandsAtItsFirstOffset) {
  EXPECT_EQ(bodies_in(unpacked(batch_entry(3, "junk", Compression::kGzip) + plain_entry("a"))),
            "junk - - a ");
  EXPECT_EQ(bodies_in(unpacked(batch_entry(2, "junk", Compression{7}) + batch_entry(1, "junk"))),
            "junk - junk ");
  for (const std::string& batch :
       {zstd_batch(70'799), zstd_batch(70'800, 49), zstd_batch(70'800, 51)}) {
    const auto messages = unpacked(batch + plain_entry("a"));
    EXPECT_EQ(messages.front()->body(), batch.substr(11));
    EXPECT_FALSE(messages[1]);
    EXPECT_EQ(messages.back()->body(), "a");
  }
}

TEST(RunMessages, TheBatchesOfARunShareTheLimitOfAMessage) {
  Config config;
  config.amqp10.max_message_size = 2 * 70'800 - 1;
  const std::string entries = zstd_batch(UINT32_MAX) + zstd_batch() + zstd_batch();
  const auto messages = unpacked(entries, config);
  EXPECT_FALSE(messages.at(1));
  EXPECT_TRUE(messages.at(51));
  EXPECT_FALSE(messages.at(101));
  EXPECT_EQ(unpacked_size_of(*test::run_of_entries(entries), config), entries.size() + 70'800);
}

TEST(FuzzSeeds, StreamRun) {
  run_seeds("stream_run", fuzz::stream_run);
  for (const std::string name : {"gzip", "snappy-block", "snappy-frames", "snappy-stream",
                                 "lz4-block", "lz4-frame", "zstd"}) {
    EXPECT_EQ(bodies_in(unpacked(file_of_tests("fuzz/seeds/stream_run/" + name))),
              "data data data ")
        << name;
  }
}

}  // namespace
}  // namespace coney::amqp10_messages
