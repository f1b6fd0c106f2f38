// One thread's current version of the catalog, with the memory that this thread needs to route.
#pragma once

#include <memory>
#include <span>
#include <unordered_map>
#include <vector>

#include "broker/topology/catalog.h"

namespace coney {

struct ExchangeCounters;  // broker/model/stats/counters.h

class RoutingCatalog : public Catalog {
 public:
  // Invalidates all pointers into the former version.
  void advance_to(const Catalog& newer) { Catalog::operator=(newer); }

  // This thread's counters.
  std::shared_ptr<ExchangeCounters> counters_of(const Exchange& exchange);

  // Where a message published to `exchange` goes: the ids of the queues, each once. `keys`: the
  // routing key, then those of CC and BCC. Follows exchange-to-exchange bindings and, where an
  // exchange routes to nothing at all, its alternate exchange; loops are walked once.
  // `out` is cleared first. True: as long as the catalog does not change, all messages with these
  // keys go the same way.
  bool route(const Vhost& vhost, const Exchange& exchange, const RoutedMessage& message,
             std::vector<QueueId>& out);
  // The queues that route() found last. REQUIRES: the version is the same.
  std::span<const CatalogQueue* const> last_routed() const { return routed_; }
  // And those that bindings lead to, but whose node is away.
  std::span<const CatalogQueue* const> last_missed() const { return missed_; }
  // One of those is owed the message. A lossy queue that ends with its connection is not.
  bool has_missed_owed_queue() const;
  void route(const Vhost& vhost, const Exchange& exchange, std::span<const std::string_view> keys,
             std::string_view headers, std::vector<QueueId>& out) {
    route(vhost, exchange, {.keys = keys, .headers = headers}, out);
  }

 private:
  bool visit(DestinationIndex destination);  // false when this route() came by already
  void route_by_name(const Vhost& vhost, std::span<const std::string_view> keys,
                     std::vector<QueueId>& out);
  bool route_one(const Vhost& vhost, const Exchange& exchange, const RoutedMessage& message,
                 std::vector<QueueId>& out);
  void add_path_matches(const BindingIndex& index, std::string_view path);
  bool route_to_own_queues(const Vhost& vhost, const Exchange& exchange,
                           const RoutedMessage& message, std::vector<QueueId>& out);

  std::vector<const CatalogQueue*> routed_, missed_;
  std::vector<DestinationIndex> matches_;  // Of one exchange.
  std::vector<const Exchange*> to_visit_;
  // One bit for each destination, and the indexes of the words that the last route() has changed.
  std::vector<std::uint64_t> visited_;
  std::vector<std::uint32_t> visited_words_;
  std::unordered_map<DestinationIndex, std::shared_ptr<ExchangeCounters>> counters_;
};

}  // namespace coney
