#include "broker/queue/core/duplicate_cache.h"

#include <set>

#include "broker/model/message/message_draft.h"

namespace coney {

namespace {

std::uint64_t earlier_deaths(const Message& message) {
  const amqp::Value header = header_in(property_list_of(message).headers.value_or(""), "x-death");
  if (!header.as_array()) return 0;
  // A message that only passes through further queues stays a duplicate of itself.
  std::set<std::string> queues;
  std::uint64_t deaths = 0;
  for (const amqp::Value& entry : *header.as_array()) {
    const amqp::Table* death = entry.as_table();
    const amqp::Value *count = death ? death->find("count") : nullptr,
                      *queue = death ? death->find("queue") : nullptr;
    if (!count || !queue || !queue->as_string()) continue;
    queues.insert(*queue->as_string());
    deaths += static_cast<std::uint64_t>(count->as_integer().value_or(1));
  }
  return deaths - queues.size();
}

}  // namespace

bool DuplicateCache::is_duplicate(const Message& message, QueuePosition /*position*/,
                                  std::uint64_t now) {
  auto digest = digest_of(message, rules_.header);
  if (!digest) return false;
  // A message that was sent back and has failed again does not repeat its earlier failure.
  const std::uint64_t deaths = message.has_died() ? earlier_deaths(message) : 0;
  for (std::size_t n = 0; n != sizeof deaths; ++n)
    (*digest)[n] ^= static_cast<unsigned char>(deaths >> (8 * n));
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
