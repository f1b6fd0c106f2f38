#pragma once
// The management's version of the catalog, and its objects in the order in which lists show them.
// Used by the management's thread. Pointers returned live until the next apply().

#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "broker/topology/routing_catalog.h"
#include "mgmt-ui/views/directory/sorted_entries.h"
#include "mgmt-ui/views/stats/shown_queues.h"

namespace coney::management {

// No hidden queue has an entry.
struct QueueEntry {
  using Record = QueueRecord;
  const Vhost* vhost;
  const CatalogQueue* queue;
  DestinationIndex destination = 0;  // It stays the same in later versions.

  void follow(const Catalog& catalog) { queue = catalog.destinations()[destination].queue; }

  const std::shared_ptr<const Record>& record() const { return queue->record; }
  static std::optional<QueueEntry> find(const Vhost& vhost, std::string_view name) {
    const CatalogQueue* queue = vhost.find_queue(name);
    if (!queue || is_hidden(*queue->record)) return std::nullopt;
    return QueueEntry{&vhost, queue, queue->destination};
  }
  template <typename Use>
  static void each(const Vhost& vhost, Use use) {
    for (const auto& [name, queue] : vhost.queues) {
      if (!is_hidden(*queue->record)) use(QueueEntry{&vhost, queue.get(), queue->destination});
    }
  }
};
struct ExchangeEntry {
  using Record = ExchangeRecord;
  const Vhost* vhost;
  const Exchange* exchange;
  DestinationIndex destination = 0;

  void follow(const Catalog& catalog) { exchange = catalog.destinations()[destination].exchange; }

  const std::shared_ptr<const Record>& record() const { return exchange->record; }
  static std::optional<ExchangeEntry> find(const Vhost& vhost, std::string_view name) {
    const Exchange* exchange = vhost.find_exchange(name);
    return exchange ? std::optional(ExchangeEntry{&vhost, exchange, exchange->destination})
                    : std::nullopt;
  }
  template <typename Use>
  static void each(const Vhost& vhost, Use use) {
    for (const auto& [name, exchange] : vhost.exchanges)
      use(ExchangeEntry{&vhost, exchange.get(), exchange->destination});
  }
};

class Directory {
 public:
  void apply(const CatalogUpdate& update);

  const Catalog& catalog() const { return catalog_; }
  // To route with, which needs room of its own in it.
  RoutingCatalog& router() { return catalog_; }
  // Grows with every apply().
  std::uint64_t version() const { return catalog_.version(); }

  const Vhost* find_vhost(std::string_view name) const { return catalog_.find_vhost(name); }
  const User* find_user(std::string_view name) const { return catalog_.find_user(name); }

  // By name; those of vhosts by vhost, then name.
  const std::vector<const Vhost*>& vhosts() const;
  const std::vector<const User*>& users() const;
  const std::vector<QueueEntry>& queues() const { return queues_.items(catalog_); }
  const std::vector<ExchangeEntry>& exchanges() const { return exchanges_.items(catalog_); }
  // Those of one vhost. The span lives until the next apply().
  std::span<const QueueEntry> queues(const Vhost& vhost) const;
  std::span<const ExchangeEntry> exchanges(const Vhost& vhost) const;
  // The records of queues(), in its order: for those who need them beyond the next apply().
  using QueueRecords = SortedEntries<QueueEntry>::Records;
  std::shared_ptr<const QueueRecords> queue_records() const { return queues_.records(catalog_); }

 private:
  template <typename T>
  struct Sorted {
    std::vector<T> items;
    bool valid = false;
  };
  void note(const Change& change);

  RoutingCatalog catalog_;
  mutable Sorted<const Vhost*> vhosts_;
  mutable Sorted<const User*> users_;
  mutable SortedEntries<QueueEntry> queues_;
  mutable SortedEntries<ExchangeEntry> exchanges_;
};

}  // namespace coney::management
