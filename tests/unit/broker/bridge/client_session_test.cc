#include "broker/bridge/client_session.h"

#include <gtest/gtest.h>

#include "amqp/properties.h"

namespace coney {
namespace {

class ClientSessionTest : public testing::Test, protected SessionListener {
 protected:
  template <typename Method>
  static std::string said(const Method& method) {
    std::string payload, frame;
    amqp::encode_method(payload, method);
    amqp::append_frame(frame, amqp::FrameType::kMethod, 1, payload);
    return frame;
  }
  static std::string delivery(std::uint64_t announced, std::string_view body) {
    std::string bytes = said(amqp::BasicDeliver{.delivery_tag = 1}), header;
    amqp::encode_content_header(header, announced, {});
    amqp::append_frame(bytes, amqp::FrameType::kHeader, 1, header);
    amqp::append_body_frames(bytes, 1, body, amqp::kFrameMinSize);
    return bytes;
  }
  std::string error_after(const std::string& bytes) {
    ClientSession session({}, "test", *this);
    session.receive(bytes);
    return session.error();
  }
  void on_delivery(DeliveryTag, bool, MessageRef message) override { got_ += message->body(); }
  void on_confirm(PublishSequence, bool, bool) override { got_ += "confirm"; }

  const std::string opening_ = said(amqp::ConnectionStart{}) + said(amqp::ConnectionTune{}) +
                               said(amqp::ConnectionOpenOk{}) + said(amqp::ChannelOpenOk{});
  std::string got_;
};

TEST_F(ClientSessionTest, ReadsAStreamThatComesByteByByte) {
  ClientSession session({}, "test", *this);
  std::string unparsed;
  for (const char byte : opening_ + delivery(5, "hello")) {
    unparsed += byte;
    unparsed.erase(0, session.receive(unparsed));
  }
  EXPECT_TRUE(session.is_idle());
  EXPECT_EQ(got_, "hello");
}

TEST_F(ClientSessionTest, SaysWhatIsWrongWithAServer) {
  EXPECT_EQ(error_after("HTTP/1.1 400 Bad Request\r\n"), "the server does not speak AMQP 0-9-1");
  EXPECT_EQ(error_after(opening_ + delivery(2, "hello")),
            "a message body is longer than its content header announced");
  EXPECT_EQ(error_after(opening_ + delivery(9, "a") + delivery(1, "a")),
            "a new delivery began before the previous message was complete");
  EXPECT_EQ(error_after(opening_ + delivery(UINT64_MAX, "a")),
            "a content header is malformed or announces too large a body");
  EXPECT_EQ(error_after(opening_ + opening_), "the server sent an unexpected reply");
  EXPECT_EQ(got_, "");
}

TEST_F(ClientSessionTest, TheConfirmOfAReturnedMessageDoesNotCount) {
  EXPECT_NE(error_after(opening_ + said(amqp::BasicReturn{}) + said(amqp::BasicAck{1, false})), "");
  EXPECT_EQ(got_, "");
}

}  // namespace
}  // namespace coney
