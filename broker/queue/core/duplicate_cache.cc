#include "broker/queue/core/duplicate_cache.h"

#include "broker/model/message/message_draft.h"

namespace coney {

namespace {

std::int64_t repeated_deaths(const Message& message) {
  const amqp::Value header = header_in(property_list_of(message).headers.value_or(""), "x-death");
  const amqp::Array* deaths = header.as_array();
  const amqp::Table* last = deaths && !deaths->empty() ? deaths->front().as_table() : nullptr;
  const amqp::Value* count = last ? last->find("count") : nullptr;
  return count ? std::max<std::int64_t>(count->as_integer().value_or(1), 1) - 1 : 0;
}

}  // namespace

bool DuplicateCache::is_duplicate(const Message& message, QueuePosition /*position*/,
                                  std::uint64_t now) {
  auto digest = digest_of(message, rules_.header);
  if (!digest) return false;
  // A message that was sent back and has failed again does not repeat its earlier failure.
  if (message.has_died()) digest->back() ^= static_cast<unsigned char>(repeated_deaths(message));
  const auto seen = values_.try_emplace(*digest).first;
  if (now < seen->second.until) return true;
  const std::string_view headers = property_list_of(message).headers.value_or("");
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
