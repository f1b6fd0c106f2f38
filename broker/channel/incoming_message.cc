#include "broker/channel/incoming_message.h"

#include <cassert>

#include "broker/message/cc_header.h"
#include "broker/message/direct_reply.h"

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

bool are_plain(const amqp::PropertyList& list) {
  if (list.user_id || list.expiration || list.reply_to == kDirectReplyQueue) return false;
  if (!list.headers) return true;
  const auto copies = read_carbon_copies(*list.headers);
  return copies && copies->routing_keys.empty() && !copies->has_bcc;
}

}  // namespace

void IncomingMessage::begin(std::string_view method, const amqp::BasicPublish& publish) {
  assert(!arriving());
  method_.assign(method);
  stage_ = Stage::kHeader;
  exchange_.assign(publish.exchange);
  routing_key_.assign(publish.routing_key);
  mandatory_ = publish.mandatory;
  immediate_ = publish.immediate;
}

ProtocolError IncomingMessage::interrupted() const {
  return stage_ == Stage::kHeader ? no_header_before() : no_body_before();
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
void IncomingMessage::take_properties(const amqp::ContentHeader& header,
                                      std::string_view reply_address) {
  // The same properties as last time (most publishers repeat theirs) need no second look.
  if (header.properties == properties_ && !header_.empty()) {
    amqp::wire::store(header_.data() + 4, header.body_size);
  } else {
    properties_.assign(header.properties);
    header_.clear();
    auto list = amqp::PropertyList::decode(properties_);
    const auto shape = amqp::inspect_table(list ? list->headers.value_or("") : "");
    malformed_ = !list || !shape;
    plain_ = !malformed_ && are_plain(*list);
    if (malformed_) return;
    persistent_ = list->delivery_mode == 2;
    keep_header(*list, *shape, header.body_size, reply_address);
  }
  builder_ = MessageBuilder(exchange_, routing_key_, header_, header.body_size, persistent_,
                            blind_copies_);
}

// As RabbitMQ forwards it: headers sorted by key, BCC put aside, direct reply-to made an address.
void IncomingMessage::keep_header(amqp::PropertyList& list, amqp::TableShape shape,
                                  std::uint64_t body_size, std::string_view reply_address) {
  std::string headers, without;
  if (!shape.canonical) {
    headers = amqp::canonical_table(*list.headers);
    list.headers = headers;
  }
  blind_copies_.clear();
  if (!plain_ && list.headers && !amqp::find_encoded(*list.headers, "BCC").empty()) {
    blind_copies_ = find_blind_copies(*list.headers);
    without = without_bcc(*list.headers);
    list.headers = without;
  }
  if (list.reply_to == kDirectReplyQueue && !reply_address.empty()) list.reply_to = reply_address;
  amqp::encode_content_header(header_, body_size, list);
}

// ---- content body ----

ProtocolError IncomingMessage::body_error() const {
  if (stage_ == Stage::kNone) return no_method_before();
  if (stage_ == Stage::kHeader) return no_header_before();
  return publish_error(ReplyCode::kFrameError, "content body frame exceeds remaining content size");
}

}  // namespace coney
