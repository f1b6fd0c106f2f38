#include "broker/protocols/stomp/sent_message.h"

#include <fmt/format.h>

#include "amqp/canonical_table.h"
#include "broker/model/message/direct_reply.h"
#include "broker/protocols/stomp/known_headers.h"
#include "broker/protocols/stomp/stomp_answers.h"

namespace coney {
namespace {

constexpr std::size_t kShortStringSize = 255;

stomp::Error invalid_sent_header(std::string detail) {
  return {"Invalid header", std::move(detail)};
}

std::size_t encoded_size(const stomp::Header& header) {
  return header.name.size() + header.value.size() + 6;  // With two lengths and the type.
}

}  // namespace

std::optional<stomp::Error> SentMessage::read(const stomp::Frame& frame, std::size_t max_size) {
  constexpr std::size_t kFixedSize = 64;  // More than the frame's framing and the numbers take.
  properties_ = {};
  others_.clear();
  has_copies_ = false;
  body_ = frame.body;
  std::size_t size = kFixedSize;
  for (const stomp::Header& header : frame.headers) {
    if (auto error = take(header)) return error;
    size += encoded_size(header);
  }
  if (max_size != 0 && size > max_size)
    return invalid_sent_header(fmt::format("The headers take more than {} bytes.\n", max_size));
  encode_headers();
  return std::nullopt;
}

std::optional<stomp::Error> SentMessage::take(const stomp::Header& header) {
  using Role = KnownHeader::Role;
  const auto& [name, value] = header;
  const KnownHeader* known = find_known_header(name);
  if (!known || known->role == Role::kOfDelivery) return take_other(header);
  if (known->role == Role::kText) {
    if (value.size() > kShortStringSize)
      return invalid_sent_header(fmt::format("'{}' is longer than 255 bytes.\n", name));
    properties_.*known->text = value;
  } else if (known->role == Role::kPersistent) {
    if (value == "true" || value == "True") properties_.delivery_mode = 2;
  } else if (known->role == Role::kPriority) {
    properties_.priority = stomp::parse_number<std::uint8_t>(value);
    if (!properties_.priority) return malformed_stomp_header(name, "a number from 0 to 255");
  } else if (known->role == Role::kTimestamp) {
    properties_.timestamp = stomp::parse_number<std::uint64_t>(value);
    if (!properties_.timestamp) return malformed_stomp_header(name, "a number");
  } else if (known->role == Role::kMessageId) {
    return invalid_sent_header("'message-id' is not allowed on 'SEND'.\n");
  }
  return std::nullopt;
}

std::optional<stomp::Error> SentMessage::take_other(const stomp::Header& header) {
  if (header.name.size() > kShortStringSize || !amqp::is_utf8(header.name))
    return invalid_sent_header("The name of a header must be UTF-8 of at most 255 bytes.\n");
  has_copies_ = has_copies_ || header.name == "CC" || header.name == "BCC";
  // The broker keeps the headers of every message sorted by key, and a frame has only a few.
  others_.emplace_back();
  auto place = others_.end() - 1;
  for (; place != others_.begin() && amqp::precedes(header.name, place[-1].name); --place)
    *place = place[-1];
  *place = header;
  return std::nullopt;
}

void SentMessage::encode_headers() {
  std::size_t size = 0;
  for (const stomp::Header& header : others_) size += encoded_size(header);
  table_.resize(size);
  char* to = table_.data();
  for (const auto& [name, value] : others_) {
    to = amqp::wire::store(amqp::wire::store_short_string(to, name), 'S');
    to = amqp::wire::store(to, static_cast<std::uint32_t>(value.size()));
    to = amqp::wire::store_bytes(to, value);
  }
  properties_.headers = table_;
}

bool SentMessage::is_plain() const {
  return !has_copies_ && !properties_.user_id && !properties_.expiration &&
         properties_.reply_to != kDirectReplyQueue;
}

MessageRef SentMessage::build(std::string_view exchange, std::string_view routing_key) {
  content_header_.clear();
  amqp::encode_content_header(content_header_, body_.size(), properties_);
  MessageBuilder builder(exchange, routing_key, content_header_, body_.size(), persistent());
  if (!body_.empty()) builder.append(body_);
  return builder.finish();
}

}  // namespace coney
