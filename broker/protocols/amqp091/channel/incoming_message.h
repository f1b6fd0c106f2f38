#pragma once
// The message that a client is publishing, while its frames arrive (spec 4.2.6): basic.publish, the
// content header, the body. Pure. An error names the method that it is about, if any; after one the
// message is good for reset() alone.

#include <cassert>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "amqp/methods.h"
#include "amqp/properties.h"
#include "broker/client/envelope.h"
#include "broker/model/message/message.h"
#include "broker/protocols/amqp091/channel/published_header.h"
#include "broker/topology/protocol_error.h"
#include "protocols/limits.h"

namespace coney {

class IncomingMessage {
 public:
  struct Rules {
    std::uint64_t max_size = 0;  // a larger body is not kept
    // Takes the place of the pseudo-queue's name in the property reply_to; empty: there is no
    // consumer of direct replies.
    std::string_view reply_address;
  };

  // A method frame has come. True when it is the last basic.publish again, as with most publishers:
  // the message has begun.
  // REQUIRES: !arriving()
  bool begin_again(std::string_view method) {
    assert(!arriving());
    if (method != method_) return false;
    stage_ = Stage::kHeader;
    return true;
  }
  // `method`: the payload that `publish` was decoded from.
  void begin(std::string_view method, const amqp::BasicPublish& publish);
  // Frames of it are still to come.
  bool arriving() const { return stage_ != Stage::kNone; }
  // A method frame came instead.
  ProtocolError interrupted() const;
  std::optional<ProtocolError> on_header(std::string_view payload, const Rules& rules) {
    const auto header = amqp::decode_content_header(payload);
    if (!header || !expects(*header)) [[unlikely]]
      return header_error(payload);
    envelope_.body_size = missing_ = header->body_size;
    stage_ = missing_ == 0 ? Stage::kNone : Stage::kBody;
    missing_ > rules.max_size ? forget_properties() : take_properties(payload, rules.reply_address);
    return std::nullopt;
  }
  std::optional<ProtocolError> on_body(std::string_view payload) {
    if (stage_ != Stage::kBody || payload.size() > missing_) [[unlikely]]
      return body_error();
    missing_ -= payload.size();
    if (builder_.active()) builder_.append(payload);
    if (missing_ == 0) stage_ = Stage::kNone;
    return std::nullopt;
  }
  // Whether these two payloads are the whole content of a message, without a fault in its frames.
  static bool is_whole(std::string_view header, std::string_view body, const Rules& rules) {
    const auto content = amqp::decode_content_header(header);
    return content && is_proper(*content) && content->body_size == body.size() && !body.empty() &&
           body.size() <= rules.max_size;
  }
  // As on_header() and on_body(). REQUIRES: the message has just begun, and is_whole().
  void take_whole(std::string_view header, std::string_view body, const Rules& rules) {
    assert(stage_ == Stage::kHeader);
    stage_ = Stage::kNone;
    envelope_.body_size = body.size();
    take_properties(header, rules.reply_address);
    if (builder_.active()) builder_.append(body);
  }
  void reset() { *this = {}; }
  // Gives back the memory of an unusually large header whose message has gone, and that of the part
  // of a body that has not come. During an alarm that part does not come, and could keep the alarm
  // on.
  void shrink();

  // ---- once it has arrived; views hold until the next begins ----
  // Without properties in the envelope, there is no message.
  const Envelope& envelope() const { return envelope_; }
  bool immediate() const { return immediate_; }
  bool persistent() const { return persistent_; }
  // REQUIRES: it has arrived, once, and its envelope has properties.
  MessageRef take() {
    assert(!arriving() && builder_.active());
    return builder_.finish();
  }

 private:
  enum class Stage : std::uint8_t { kNone, kHeader, kBody };
  static constexpr std::uint64_t kMaxContentSize = std::uint64_t{512}
                                                   << 20;  // RabbitMQ's hard limit

  bool expects(const amqp::ContentHeader& header) const {
    return stage_ == Stage::kHeader && is_proper(header);
  }
  static bool is_proper(const amqp::ContentHeader& header) {
    return header.class_id == amqp::kBasicClass && header.weight == 0 &&
           header.body_size <= kMaxContentSize;
  }
  // Why a frame may not come now.
  ProtocolError header_error(std::string_view payload) const;
  ProtocolError body_error() const;
  void take_properties(std::string_view payload, std::string_view reply_address);
  void forget_properties() {
    envelope_.properties = nullptr;
    envelope_.is_plain = false;
  }

  Stage stage_ = Stage::kNone;
  std::string method_;  // the last basic.publish; the envelope has views into it
  Envelope envelope_;
  bool immediate_ = false;
  bool persistent_ = false;
  MessageBuilder builder_;
  std::uint64_t missing_ = 0;                // body bytes to come
  std::unique_ptr<PublishedHeader> header_;  // Null until the channel has published.
};

}  // namespace coney
