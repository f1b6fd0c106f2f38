// route() runs for every message, so it allocates only until its vectors have grown.

#include "broker/topology/routing_catalog.h"

#include "broker/model/arguments/queue_traits.h"
#include "broker/model/message/message_draft.h"
#include "broker/model/message/waiting_message.h"
#include "broker/model/stats/counters.h"

namespace coney {
namespace {

bool is_meant_for(const QueueSettings& queue, std::string_view headers) {
  if (queue.deduplication) return !amqp::find_encoded(headers, queue.deduplication->header).empty();
  if (queue.purpose == QueuePurpose::kDelay) return delay_in(headers) != 0;
  return header_in(headers, "x-recent-history-no-store").as_bool() != true;
}

}  // namespace

std::shared_ptr<ExchangeCounters> RoutingCatalog::counters_of(const Exchange& exchange) {
  std::shared_ptr<ExchangeCounters>& counters = counters_[exchange.destination];
  if (!counters || counters->record != exchange.record)
    counters = std::make_shared<ExchangeCounters>(ExchangeCounters{exchange.record});
  return counters;
}

bool RoutingCatalog::route(const Vhost& vhost, const Exchange& exchange,
                           const RoutedMessage& message, std::vector<QueueId>& out) {
  out.clear();
  routed_.clear();
  missed_.clear();
  for (const std::uint32_t word : visited_words_) visited_[word] = 0;
  visited_words_.clear();
  if (exchange.is_default()) {
    route_by_name(vhost, message.keys, out);
    return true;
  }
  visit(exchange.destination);
  to_visit_.clear();
  bool by_keys = route_one(vhost, exchange, message, out);
  while (!to_visit_.empty()) {
    const Exchange* next = to_visit_.back();
    to_visit_.pop_back();
    by_keys &= route_one(vhost, *next, {message.keys, message.headers, message.properties}, out);
  }
  return by_keys;
}

bool RoutingCatalog::has_missed_owed_queue() const {
  return std::ranges::any_of(missed_, [](const CatalogQueue* queue) {
    return !queue->record->exclusive || !traits_of(*queue->record).is_lossy;
  });
}

bool RoutingCatalog::visit(DestinationIndex destination) {
  if (destination / 64 >= visited_.size()) [[unlikely]]
    visited_.resize(destinations().end() / 64 + 1);
  std::uint64_t& word = visited_[destination / 64];
  const std::uint64_t bit = std::uint64_t{1} << (destination % 64);
  if ((word & bit) != 0) return false;
  if (word == 0) visited_words_.push_back(destination / 64);
  word |= bit;
  return true;
}

void RoutingCatalog::route_by_name(const Vhost& vhost, std::span<const std::string_view> keys,
                                   std::vector<QueueId>& out) {
  for (std::string_view key : keys) {
    const CatalogQueue* queue = vhost.find_queue(key);
    if (!queue || queue->is_of_exchange() || (keys.size() != 1 && !visit(queue->destination)))
      continue;
    (queue->id.valid() ? routed_ : missed_).push_back(queue);
    if (queue->id.valid()) out.push_back(queue->id);
  }
}

// Queues go to `out`, exchanges to to_visit_.
bool RoutingCatalog::route_one(const Vhost& vhost, const Exchange& exchange,
                               const RoutedMessage& message, std::vector<QueueId>& out) {
  matches_.clear();
  if (exchange.index) exchange.index->route(message, matches_);
  if (!message.path.empty() && exchange.index) [[unlikely]]
    add_path_matches(*exchange.index, message.path);
  const bool by_keys =
      exchange.purposes.empty() && (!exchange.index || exchange.index->decided_by_keys());
  if (!exchange.purposes.empty() && route_to_own_queues(vhost, exchange, message, out))
    return by_keys;
  if (matches_.empty() && !exchange.alternate.empty()) {
    const Exchange* alternate = vhost.find_exchange(exchange.alternate);
    if (alternate && visit(alternate->destination)) to_visit_.push_back(alternate);
    return by_keys;
  }
  for (DestinationIndex match : matches_) {
    if (!visit(match)) continue;
    const Destination& destination = destinations()[match];
    if (!destination.queue) {
      to_visit_.push_back(destination.exchange);
    } else if (destination.queue->id.valid()) {
      out.push_back(destination.queue->id);
      routed_.push_back(destination.queue);
    } else {
      missed_.push_back(destination.queue);
    }
  }
  return by_keys;
}

// Other destinations get what the routing key matches, as in RabbitMQ.
void RoutingCatalog::add_path_matches(const BindingIndex& index, std::string_view path) {
  const auto before = std::ssize(matches_);
  index.match_path(path, matches_);
  const auto is_other = [this](DestinationIndex match) {
    const CatalogQueue* queue = destinations()[match].queue;
    return !queue || !traits_of(*queue->record).takes_paths;
  };
  matches_.erase(std::remove_if(matches_.begin() + before, matches_.end(), is_other),
                 matches_.end());
}

// True: one of them has the message, and will pass it on.
bool RoutingCatalog::route_to_own_queues(const Vhost& vhost, const Exchange& exchange,
                                         const RoutedMessage& message, std::vector<QueueId>& out) {
  const bool is_unroutable = matches_.empty() && exchange.alternate.empty() &&
                             exchange.purposes.back() == QueuePurpose::kDeduplication;
  if (is_unroutable) return false;
  for (const QueuePurpose purpose : exchange.purposes) {
    if (purpose <= message.passed) continue;
    const CatalogQueue* queue = vhost.find_queue(purpose, exchange.record->name);
    if (!queue || !is_meant_for(*queue->settings, message.headers)) continue;
    (queue->id.valid() ? routed_ : missed_).push_back(queue);
    if (queue->id.valid()) out.push_back(queue->id);
    if (queue->settings->relays()) return true;
  }
  return false;
}

}  // namespace coney
