#include "broker/protocols/amqp091/channel/published_header.h"

#include "broker/model/message/cc_header.h"
#include "broker/model/message/direct_reply.h"

namespace coney {

bool PublishedHeader::take(std::string_view payload, std::string_view reply_address) {
  constexpr std::size_t kFixed = amqp::kContentHeaderSize;
  // Properties that the publisher repeats need no second look.
  if (is_plain_ && payload.substr(kFixed) == std::string_view(canonical_).substr(kFixed)) {
    payload.copy(canonical_.data(), kFixed);
    return true;
  }
  is_plain_ = false;
  rewritten_.clear();
  blind_copies_ = {};
  canonical_.assign(payload);
  if (properties_.read(std::string_view(canonical_).substr(kFixed))) return false;
  bool has_copies = false;
  if (properties_.headers) {
    if (!sort_headers(payload)) return false;
    has_copies = headers_.contains("CC") || headers_.contains("BCC");
  }
  if (has_copies || properties_.reply_to == kDirectReplyQueue) {
    rewrite(reply_address);
  } else {
    is_plain_ = !properties_.user_id && !properties_.expiration;
  }
  return true;
}

// Reads the headers from the payload, and writes them over their copy.
bool PublishedHeader::sort_headers(std::string_view payload) {
  const auto at = static_cast<std::size_t>(properties_.headers->data() - canonical_.data());
  const std::size_t size = properties_.headers->size();
  if (headers_.read(payload.substr(at, size))) return false;
  if (headers_.is_unchanged()) return true;
  headers_.write(canonical_.data() + at);
  if (headers_.size() == size) return true;
  const auto shorter = static_cast<std::uint32_t>(headers_.size());
  amqp::wire::store(canonical_.data() + at - sizeof shorter, shorter);
  canonical_.erase(at + shorter, size - shorter);
  return !properties_.read(std::string_view(canonical_).substr(amqp::kContentHeaderSize));
}

void PublishedHeader::rewrite(std::string_view reply_address) {
  amqp::PropertyList list = properties_;
  std::string headers;
  if (list.headers && headers_.contains("BCC")) {
    blind_copies_ = find_blind_copies(*list.headers);
    headers = without_bcc(*list.headers);
    list.headers = headers;
  }
  if (list.reply_to == kDirectReplyQueue && !reply_address.empty()) list.reply_to = reply_address;
  rewritten_.assign(canonical_, 0, amqp::kContentHeaderSize);
  list.encode(rewritten_);
}

}  // namespace coney
