#include "broker/topology/change_store.h"

#include <algorithm>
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
            auto* queue = catalog_.find_vhost(one.vhost)->find_queue(one.name);
            if (!is_stored(*queue->record)) return;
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
