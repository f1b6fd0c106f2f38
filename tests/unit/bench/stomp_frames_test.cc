#include "tests/bench/stomp_frames.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "protocols/stomp/frame_reader.h"
#include "tests/bench/failure.h"

namespace bench {
namespace {

TEST(StompLoad, EachSendHasItsOwnIdsDestinationAndReceipt) {
  const PublishBatch batch({.exchange = "x",
                            .routing_keys = {"q.created.#####"},
                            .body_size = 300,
                            .as_applications = true,
                            .protocol = Protocol::kStomp},
                           10'000);
  std::string buffer;
  std::string_view bytes = batch.renewed(0, 3, 0, buffer, 40);
  stomp::FrameReader reader(10'000);
  std::set<std::string_view> values;
  for (const char* receipt : {"0000000040", "0000000041", "0000000042"}) {
    bytes.remove_prefix(reader.read(bytes).size);
    EXPECT_EQ(reader.frame().find("receipt"), receipt);
    EXPECT_EQ(reader.frame().body.size(), 300U);
    for (const char* name : {"destination", "amqp-message-id", "timestamp", "root_id"})
      values.insert(reader.frame().find(name).value_or(""));
  }
  EXPECT_EQ(values.size(), 12U);
  EXPECT_EQ(bytes, "");
}

TEST(StompLoad, ARepeatedReceiptOrAnErrorFailsTheRun) {
  ConfirmWindow window;
  Counters counters;
  window.publish(2);
  const std::string receipt = stomp::encode_frame("RECEIPT", {{"receipt-id", "0000000001"}});
  EXPECT_EQ(scan_receipts(receipt + "RECE", window, counters), receipt.size());
  EXPECT_EQ(window.unconfirmed(), 1U);
  EXPECT_THROW(scan_receipts(receipt, window, counters), Failure);
  EXPECT_THROW(scan_receipts(stomp::encode_error({"No", ""}), window, counters), Failure);
}

TEST(StompLoad, AcknowledgesOnlyWholeMessages) {
  const std::string message = stomp::encode_frame("MESSAGE", {{"ack", "a@@1"}}, "body");
  std::string output;
  std::uint64_t delivered = 0;
  const std::string cut = message.substr(0, message.size() - stomp::kFrameEnd.size());
  EXPECT_EQ(StompReceiver(1).scan(message + cut, output, delivered), message.size());
  EXPECT_EQ(delivered, 1U);
  EXPECT_EQ(output + '\n', stomp::encode_frame("ACK", {{"id", "a@@1"}}));
}

}  // namespace
}  // namespace bench
