#include "broker/protocols/amqp091/channel/incoming_message.h"

#include <cassert>

#include "persistence/free_memory.h"

namespace coney {
namespace {

ProtocolError publish_error(ReplyCode code, std::string text) {
  ProtocolError error = connection_error(code, std::move(text));
  error.method = amqp::BasicPublish::kMethod.id;
  return error;
}

ProtocolError no_method_before() {
  return connection_error(ReplyCode::kUnexpectedFrame,
                          "expected method frame, got non method frame instead");
}

ProtocolError no_header_before() {
  return publish_error(
      ReplyCode::kUnexpectedFrame,
      "expected content header for class 60, got non content header frame instead");
}

ProtocolError no_body_before() {
  return publish_error(ReplyCode::kUnexpectedFrame,
                       "expected content body, got non content body frame instead");
}

}  // namespace

void IncomingMessage::begin(std::string_view method, const amqp::BasicPublish& publish) {
  assert(!arriving());
  method_.assign(method);
  stage_ = Stage::kHeader;
  envelope_.exchange = {method_.data() + (publish.exchange.data() - method.data()),
                        publish.exchange.size()};
  envelope_.routing_key = {envelope_.exchange.end() + 1, publish.routing_key.size()};
  envelope_.mandatory = publish.mandatory;
  immediate_ = publish.immediate;
}

ProtocolError IncomingMessage::interrupted() const {
  return stage_ == Stage::kHeader ? no_header_before() : no_body_before();
}

void IncomingMessage::shrink() {
  if (builder_.active()) {
    const std::string_view body = MessageBuilder(builder_).finish()->body();
    release_unwritten_memory(
        std::span(const_cast<char*>(body.data()), body.size()).last(builder_.missing()));
  } else if (!arriving() && envelope_.properties &&
             header_->kept_bytes() > limit::kUsualKeptField) {
    reset();
  }
}

// ---- content header ----

ProtocolError IncomingMessage::header_error(std::string_view payload) const {
  const auto header = amqp::decode_content_header(payload);
  if (!header) {
    return connection_error(ReplyCode::kFrameError, frame_text(2, payload) + ": unknown_frame");
  }
  if (stage_ == Stage::kNone) return no_method_before();
  if (stage_ == Stage::kBody) return no_body_before();
  if (header->class_id != amqp::kBasicClass) {
    return publish_error(ReplyCode::kUnexpectedFrame,
                         "expected content header for class 60, got one for class " +
                             std::to_string(header->class_id) + " instead");
  }
  if (header->weight != 0) return no_header_before();
  return publish_error(ReplyCode::kFrameError,
                       "content body size " + std::to_string(header->body_size) +
                           " exceeds maximum allowed size " + std::to_string(kMaxContentSize));
}

// Decides the bytes under which the header is kept and takes memory for the message.
void IncomingMessage::take_properties(std::string_view payload, std::string_view reply_address) {
  if (!header_) [[unlikely]]
    header_ = std::make_unique<PublishedHeader>();
  if (!header_->take(payload, reply_address)) return forget_properties();
  envelope_.properties = &header_->properties();
  envelope_.is_plain = header_->is_plain() && !immediate_;
  persistent_ = header_->properties().delivery_mode == 2;
  builder_ = MessageBuilder(envelope_.exchange, envelope_.routing_key, header_->forwarded(),
                            envelope_.body_size, persistent_, header_->blind_copies());
}

// ---- content body ----

ProtocolError IncomingMessage::body_error() const {
  if (stage_ == Stage::kNone) return no_method_before();
  if (stage_ == Stage::kHeader) return no_header_before();
  return publish_error(ReplyCode::kFrameError, "content body frame exceeds remaining content size");
}

}  // namespace coney
