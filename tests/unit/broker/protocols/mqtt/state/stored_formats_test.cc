// Every later release has to read these bytes. Do not change them; add cases for new fields.

#include <gtest/gtest.h>

#include "tests/fuzz/mqtt_state_entry.h"
#include "tests/unit/persistence/fuzz_seeds.h"
#include "tests/unit/protocols/mqtt/packet_bytes.h"

namespace coney {
namespace {

using fuzz::message_of_parts;
using mqtt::test::bytes;

const std::string kFullTrailer =
    bytes("4D 02FF 0102030405060708 0000019000000001 0000 'v1.2/x' 0000 'id' 01 01");

TEST(MqttTrailerFormat, HasEveryFieldInItsPlace) {
  const MessageRef message = message_of_parts("body", kFullTrailer);
  const MqttTrailer trailer = MqttTrailer::of(*message);
  EXPECT_EQ(trailer.qos, 2);
  EXPECT_EQ(trailer.token, 0x0102'0304'0506'0708U);
  EXPECT_EQ(trailer.expires_at, 0x190'0000'0001U);
  EXPECT_EQ(std::tuple(trailer.topic, trailer.publisher, trailer.properties),
            std::tuple("v1.2/x", "id", "\1\1"));
  EXPECT_EQ(fuzz::encoded_trailer(*message), kFullTrailer);
}

TEST(MqttTrailerFormat, HasOnlyTheFieldsThatAreSet) {
  for (const auto& [trailer, golden] : {std::pair(MqttTrailer{.is_from_mqtt = true}, "4D 0001"),
                                        {{.qos = 1}, "4D 0100"},
                                        {{.retain = true}, "4D 0002"},
                                        {{.is_retained_copy = true}, "4D 0004"},
                                        {{.is_last_copy = true}, "4D 0008"},
                                        {{.token = 1}, "4D 0010 0000000000000001"},
                                        {{.expires_at = 1}, "4D 0020 0000000000000001"},
                                        {{.topic = "t"}, "4D 0040 0000 't'"},
                                        {{.publisher = "p"}, "4D 0080 0000 'p'"}}) {
    const MessageRef message = with_trailer(*message_of_parts("body"), trailer);
    EXPECT_EQ(message->trailer(), bytes(golden));
    EXPECT_EQ(fuzz::encoded_trailer(*message), bytes(golden));
  }
}

TEST(MqttTrailerFormat, BlindCopiesAndDamagedTrailersGiveTheDefaults) {
  for (const char* other : {"", "53 0000 'key'", "4D 00", "4D 0011 0102", "4D 0041 00000009 74"})
    EXPECT_EQ(fuzz::encoded_trailer(*message_of_parts("", bytes(other))), bytes("4D 0000"));
}

TEST(KeyedRecordFormat, HasValuesAndTombstones) {
  const std::string value = bytes("01 00 0000000000000007 0102030405060708 0000 'key' 76");
  const std::string tombstone = bytes("01 01 0000000000000000 0000000000000000 0000 'key'");
  const KeyVersion version{7, 0x0102'0304'0506'0708};
  EXPECT_EQ((KeyedRecord{"key", version, "v"}.encode()->body()), value);
  EXPECT_EQ(KeyedRecord{"key"}.encode()->body(), tombstone);
  for (const std::string& golden : {value, tombstone}) {
    const MessageRef message = message_of_parts(golden);
    EXPECT_EQ(KeyedRecord::decode(*message).value_or(KeyedRecord{}).encode()->body(), golden);
  }
}

TEST(KeyedRecordFormat, ALaterFormatIsNotRead) {
  EXPECT_FALSE(KeyedRecord::decode(
      *message_of_parts(bytes("02 00 0000000000000000 0000000000000000 0000 'key'"))));
}

TEST(RetainedMessageFormat, IsAStoredMessageWithItsTrailer) {
  const std::string golden = bytes(
                                 "03 06000000 0F000000 01 78 03 612E62"
                                 "003C 0000 0000000000000002 1000 02 6869") +
                             kFullTrailer;
  const MessageRef message = StoredMessage::decode(golden, true);
  ASSERT_TRUE(message);
  EXPECT_EQ(std::tuple(message->exchange(), message->routing_key(), message->body()),
            std::tuple("x", "a.b", "hi"));
  EXPECT_EQ(MqttTrailer::of(*message).topic, "v1.2/x");
  const StoredMessage stored(*message);
  EXPECT_EQ(std::string(stored.prefix()).append(stored.data()), golden);
}

const std::string kSessionOf040 = bytes(
    "02 03 04 05 01 AC02"                  // The connection, and the expiry.
    "01 77 01 74 09 01"                    // The will, its topic and its delay; has_queues.
    "01 0A 2473686172652F672F74 01 01 06"  // The shared subscriptions.
    "01 07 08 01 02 0A 0B 01 0C"           // Incoming, released and received with QoS 2.
    "01 00 01"                             // follows_mosquitto, has_held_will and is_imported.
    "01 01 66 01 67");                     // The retained messages that are due.
const std::string kSession =
    kSessionOf040 + bytes(
                        "01 0D"        // The seeds of repeated messages.
                        "0E 01 01 72"  // The lost ids.
                        "01 0F "       // The doubt and the token of each incoming message.
                        "0F");         // The time of the CONNECT.

TEST(SessionRecordFormat, HasEveryFieldInItsPlace) {
  const SessionRecord record{
      .node = NodeNumber{2},
      .connection = {ShardId{3}, 4, 5},
      .is_connected = true,
      .expiry = 300,
      .will = "w",
      .will_topic = "t",
      .will_delay = 9,
      .has_queues = true,
      .shares = {{"$share/g/t", {.qos = 1, .retain_as_published = true, .id = 6}}},
      .incoming = {{.id = 7,
                    .seed = 8,
                    .is_routed = true,
                    .is_routing = true,
                    .is_doubtful = true,
                    .token = 15}},
      .released = {10, 11},
      .received = {12},
      .follows_mosquitto = true,
      .is_imported = true,
      .due_retained = {{"f", "g"}},
      .repeated = {13},
      .lost_ids = {14, true, "r"},
      .came_by = 15};
  EXPECT_EQ(record.encode(), kSession);
  EXPECT_EQ(SessionRecord::decode(kSession).value_or(SessionRecord{}).encode(), kSession);
}

TEST(SessionRecordFormat, ARecordOfTheLastReleaseIsReadWhole) {
  EXPECT_EQ(SessionRecord::decode(kSessionOf040).value_or(SessionRecord{}).encode(),
            kSessionOf040 + std::string(7, 0));
}

TEST(SessionRecordFormat, TheFieldsOfALaterReleaseAreSkipped) {
  EXPECT_EQ(SessionRecord::decode(kSession + "later").value_or(SessionRecord{}).encode(), kSession);
}

TEST(OwedWillFormat, HasEveryFieldInItsPlace) {
  const std::string golden = bytes("02 01 77 02 01 61 01 62");
  EXPECT_EQ((OwedWill{NodeNumber{2}, "w", {"a", "b"}}.encode()), golden);
  EXPECT_EQ(OwedWill::decode(golden).value_or(OwedWill{}).encode(), golden);
}

TEST(FuzzSeeds, MqttState) {
  run_seeds("mqtt_state", fuzz::mqtt_state);
}

}  // namespace
}  // namespace coney
