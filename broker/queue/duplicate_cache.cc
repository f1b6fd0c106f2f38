#include "broker/queue/duplicate_cache.h"

#include <openssl/sha.h>

#include "broker/message/message_draft.h"

namespace coney {

bool DuplicateCache::has_seen(const Message& message, std::uint64_t now) {
  const std::string_view headers = property_list_of(message).headers.value_or("");
  amqp::Value value = header_in(headers, rules_.header);
  if (value == amqp::Value{}) return false;
  if (value.is_integer()) value.tag = 'l';  // clients choose different widths for the same number
  std::string bytes;
  amqp::encode_value(bytes, value);
  Digest digest;
  SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), digest.data());

  const auto seen = values_.try_emplace(digest).first;
  if (now < seen->second.until) return true;
  const auto own = header_in(headers, "x-cache-ttl").as_integer();
  const auto ttl = own > 0 ? own : rules_.cache_ttl;
  seen->second.until = ttl ? now + static_cast<std::uint64_t>(*ttl) : UINT64_MAX;
  ++seen->second.listed;
  order_.push_back(seen);
  for (; std::ssize(order_) > rules_.cache_size || order_.front()->second.until <= now;
       order_.pop_front()) {
    if (--order_.front()->second.listed == 0) values_.erase(order_.front());
  }
  return false;
}

}  // namespace coney
