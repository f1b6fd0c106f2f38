#include "broker/topology/change_store.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "broker/base/slot_fields.h"
#include "broker/topology/overloaded.h"
#include "broker/topology/predeclared_exchanges.h"

namespace coney {
namespace {

std::string owner_column(const ConnectionId& owner) {
  std::string bytes;
  FieldWriter fields(bytes);
  if (owner.valid()) write_slot(fields, owner);
  return bytes;
}

// Empty: the queue is not replicated.
std::string members_column(const std::vector<MemberId>& members, std::uint64_t bootstrap_count) {
  std::string bytes;
  FieldWriter fields(bytes);
  if (!members.empty()) fields(bootstrap_count);
  for (const MemberId member : members) fields(member);
  return bytes;
}

}  // namespace

void read_members(const QueueHome& home, QueuePut& queue) {
  if (home.members.empty()) return;
  FieldReader fields(home.members);
  fields(queue.bootstrap_count);
  while (fields.left() != 0) fields(queue.members.emplace_back());
  queue.bootstrap_count = std::min<std::uint64_t>(queue.bootstrap_count, queue.members.size());
}

ConnectionId owner_of(const QueueHome& home, NodeNumber self) {
  ConnectionId owner;
  FieldReader fields(home.owner);
  read_slot(fields, home.node == self ? NodeNumber{} : home.node, owner);
  return owner;
}

ChangeStore::ChangeStore(std::unique_ptr<DefinitionStore> store, const Catalog& catalog)
    : store_(std::move(store)), catalog_(catalog) {}

template <typename Write>
void ChangeStore::write(Write&& write) {
  if (failed_) return;
  if (!open_) {
    auto begun = store_->begin();
    if (!begun) {
      failed_ = begun.error();
      return;
    }
    open_ = true;
  }
  auto written = write(*store_);
  if (!written) failed_ = written.error();
}

std::optional<StorageError> ChangeStore::commit(std::uint64_t entry) {
  if (entry != 0 && deferred_.size() > committed_) {
    committed_ = deferred_.size();
    deferred_entry_ = entry;
    return std::nullopt;
  }
  if (entry != 0 || deferred_.size() > committed_) stop_deferring();
  return end_transaction(entry);
}

bool ChangeStore::may_defer(const Change& change) const {
  constexpr std::size_t kMostChanges = 256, kMostArgumentBytes = 1024;
  if (!keeps_all_ || open_ || failed_ || deferred_.size() >= kMostChanges) return false;
  const auto is_small = [](const auto& record) {
    std::string bytes;
    amqp::encode_table(bytes, record.arguments);
    return bytes.size() <= kMostArgumentBytes;
  };
  const auto is_temporary = [](const auto& queue) {
    return (!queue.record->durable || queue.record->exclusive) && queue.members.empty();
  };
  const auto names_temporary = [&](const std::string& vhost, const std::string& name) {
    const CatalogQueue* queue = catalog_.find_vhost(vhost)->find_queue(name);
    return queue && is_temporary(*queue);
  };
  const auto binds_temporary = [&](const BindingRecord& binding) {
    return binding.destination_kind == DestinationKind::kQueue && is_small(binding) &&
           names_temporary(binding.vhost, binding.destination);
  };
  return std::visit(
      Overloaded{
          [&](const QueuePut& put) { return is_temporary(put) && is_small(*put.record); },
          [&](const QueueRemoved& gone) { return names_temporary(gone.vhost, gone.name); },
          [&](const BindingPut& put) { return binds_temporary(*put.record); },
          [&](const BindingRemoved& gone) { return binds_temporary(*gone.record); },
          [](const auto&) { return false; },
      },
      change);
}

std::optional<StorageError> ChangeStore::store_deferred() {
  if (!has_deferred()) return std::nullopt;
  assert(!open_);
  const auto end = deferred_.begin() + static_cast<std::ptrdiff_t>(committed_);
  std::for_each(deferred_.begin(), end, [this](const Change& change) { write_change(change); });
  if (auto failed = end_transaction(deferred_entry_)) return failed;
  deferred_.erase(deferred_.begin(), end);
  committed_ = 0;
  return std::nullopt;
}

// The earlier commits get their own transaction, because the current one may be rolled back.
void ChangeStore::stop_deferring() {
  if (!failed_) failed_ = store_deferred();
  for (std::size_t n = committed_; n != deferred_.size(); ++n) write_change(deferred_[n]);
  deferred_.resize(committed_);
}

std::optional<StorageError> ChangeStore::end_transaction(std::uint64_t entry) {
  if (store_ && entry != 0) {
    write([entry](DefinitionStore& store) { return store.put_last_entry(entry); });
  }
  if (open_) {
    auto committed = store_->commit();
    if (!committed && !failed_) failed_ = committed.error();
    open_ = false;
  }
  return std::exchange(failed_, std::nullopt);
}

void ChangeStore::rollback() {
  if (open_) store_->rollback();
  open_ = false;
  failed_.reset();
  deferred_.resize(committed_);
}

bool ChangeStore::is_stored(const ExchangeRecord& exchange) const {
  return (exchange.durable || keeps_all_) && !is_predeclared_exchange(exchange.name);
}

bool ChangeStore::is_stored(const QueueRecord& queue) const {
  return (queue.durable && !queue.exclusive) || keeps_all_;
}

bool ChangeStore::is_stored(const BindingRecord& binding) const {
  if (keeps_all_) return true;
  const Vhost* vhost = catalog_.find_vhost(binding.vhost);
  const Exchange* source = vhost->find_exchange(binding.source);
  if (!source || !source->record->durable) return false;
  if (binding.destination_kind == DestinationKind::kQueue) {
    const CatalogQueue* queue = vhost->find_queue(binding.destination);
    return queue && is_stored(*queue->record);
  }
  const Exchange* exchange = vhost->find_exchange(binding.destination);
  return exchange && exchange->record->durable;
}

void ChangeStore::put(const Change& change) {
  if (!store_) return;
  if (may_defer(change)) return deferred_.push_back(change);
  stop_deferring();
  write_change(change);
}

void ChangeStore::write_change(const Change& change) {
  auto put = [&](const auto& record) {
    write([&](DefinitionStore& store) { return store.put(record); });
  };
  std::visit(
      Overloaded{
          [&](const VhostRemoved& one) {
            write([&](DefinitionStore& store) { return store.remove_vhost(one.name); });
          },
          [&](const UserRemoved& one) {
            write([&](DefinitionStore& store) { return store.remove_user(one.name); });
          },
          [&](const PermissionRemoved& one) {
            write([&](DefinitionStore& store) {
              return store.remove_permission(one.user, one.vhost);
            });
          },
          [&](const TopicPermissionRemoved& one) {
            write([&](DefinitionStore& store) {
              return store.remove_topic_permission(one.user, one.vhost, one.exchange);
            });
          },
          [&](const PolicyRemoved& one) {
            write([&](DefinitionStore& store) {
              return store.remove_policy(one.vhost, one.is_operator, one.name);
            });
          },
          [&](const ParameterRemoved& one) {
            write([&](DefinitionStore& store) {
              return store.remove_parameter(one.vhost, one.component, one.name);
            });
          },
          [&](const GlobalParameterRemoved& one) {
            write([&](DefinitionStore& store) { return store.remove_global_parameter(one.name); });
          },
          [&](const ExchangePut& one) {
            if (is_stored(*one.record)) put(*one.record);
          },
          [](const ExchangeAlternatePut&) {},  // follows from what is stored
          [&](const ExchangeRemoved& one) {
            auto* exchange = catalog_.find_vhost(one.vhost)->find_exchange(one.name);
            if (!is_stored(*exchange->record)) return;
            write(
                [&](DefinitionStore& store) { return store.remove_exchange(one.vhost, one.name); });
          },
          [&](const QueuePut& one) {
            if (!is_stored(*one.record)) return;
            write([&](DefinitionStore& store) {
              return store.put(*one.record, one.stored_id,
                               {one.home, owner_column(one.owner),
                                members_column(one.members, one.bootstrap_count)});
            });
          },
          [](const QueueSettingsPut&) {},  // follows from what is stored
          [&](const QueueMembersPut& one) {
            const CatalogQueue& queue = *catalog_.find_vhost(one.vhost)->find_queue(one.name);
            write([&](DefinitionStore& store) {
              return store.put(*queue.record, queue.stored_id,
                               {queue.home, owner_column(queue.owner),
                                members_column(one.members, one.bootstrap_count)});
            });
          },
          [&](const QueueRemoved& one) {
            if (!keeps_all_ &&
                !is_stored(*catalog_.find_vhost(one.vhost)->find_queue(one.name)->record))
              return;
            write([&](DefinitionStore& store) { return store.remove_queue(one.vhost, one.name); });
          },
          [&](const BindingPut& one) {
            if (is_stored(*one.record)) put(*one.record);
          },
          [&](const BindingRemoved& one) {
            if (!is_stored(*one.record)) return;
            write([&](DefinitionStore& store) { return store.remove(*one.record); });
          },
          [&](const NodeRemoved& one) {
            write([&](DefinitionStore& store) { return store.remove_node(one.number); });
          },
          [](const TracingPut&) {},
          [&](const auto& one) { put(*one.record); },
      },
      change);
}

}  // namespace coney
