#pragma once
// Writes changes of the topology into the definitions database, in one transaction up to each
// commit(). What is not durable, or follows from what is stored, is passed over.
//
// A cluster's commit that concerns only temporary queues is deferred, and written together with
// later ones. After a crash, the cluster's log of changes has the entries that the database lacks.

#include <memory>
#include <optional>

#include "broker/topology/catalog.h"
#include "broker/topology/change.h"
#include "persistence/definitions/definition_store.h"

namespace coney {

// The connection that has a stored queue for itself, as node `self` knows it.
ConnectionId owner_of(const QueueHome& home, NodeNumber self);

// The nodes that have a stored queue.
void read_members(const QueueHome& home, QueuePut& queue);

class ChangeStore {
 public:
  // `store` may be null: nothing is written.
  ChangeStore(std::unique_ptr<DefinitionStore> store, const Catalog& catalog);

  DefinitionStore* store() { return store_.get(); }
  // Of a cluster also what is not durable is written: a node that comes back has to have all that
  // the others have.
  void keep_all() { keeps_all_ = true; }

  // Before the catalog has the change, so that what is removed can be looked at. An error shows in
  // commit(), nothing is written behind it.
  void put(const Change& change);
  // `entry`: the index of these changes in the cluster's log; 0: they are in none.
  std::optional<StorageError> commit(std::uint64_t entry = 0);
  void rollback();
  bool has_deferred() const { return committed_ != 0; }
  // REQUIRES: nothing but deferred changes was put since the last commit.
  std::optional<StorageError> store_deferred();

 private:
  bool is_stored(const ExchangeRecord& exchange) const;
  bool is_stored(const QueueRecord& queue) const;
  bool is_stored(const BindingRecord& binding) const;
  bool may_defer(const Change& change) const;
  void stop_deferring();
  void write_change(const Change& change);
  std::optional<StorageError> end_transaction(std::uint64_t entry);
  template <typename Write>
  void write(Write&& write);

  const std::unique_ptr<DefinitionStore> store_;
  const Catalog& catalog_;
  bool keeps_all_ = false;
  bool open_ = false;  // a transaction
  std::optional<StorageError> failed_;
  Changes deferred_;
  std::size_t committed_ = 0;  // So many of them belong to the entries up to deferred_entry_.
  std::uint64_t deferred_entry_ = 0;
};

}  // namespace coney
