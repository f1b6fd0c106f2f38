#include "broker/protocols/mqtt/state/session_table.h"

#include <utility>

#include "broker/protocols/mqtt/state/mqtt_queues.h"
#include "broker/shard/peer_links.h"
#include "broker/shard/server_context.h"

namespace coney {

SessionRecord record_of(const KeyedIndex::Entry* entry) {
  return entry ? SessionRecord::decode(entry->value()).value_or(SessionRecord{}) : SessionRecord{};
}

SessionTable::SessionTable(Shard& its_shard, const std::string& its_vhost,
                           KeyedLog::Observer observer)
    : shard(its_shard),
      vhost(its_vhost),
      log(std::make_shared<KeyedLog>(shard, vhost, kMqttSessionsQueue, KeyedIndex(),
                                     std::move(observer), [this] { shares.on_reload(); })),
      nodes(shard),
      shares(*this) {}

std::optional<SessionRecord> SessionTable::find(const std::string& client_id) const {
  const KeyedIndex::Entry* entry = entry_of(client_id);
  return entry ? std::optional(record_of(entry)) : std::nullopt;
}

bool SessionTable::wins(const std::string& client_id, KeyVersion version) const {
  const KeyedIndex::Entry* entry = entry_of(client_id);
  return entry && entry->version == version;
}

// After a restart, a shared subscription's queue has to be deleted.
void SessionTable::write(const std::string& client_id, KeyVersion version,
                         const SessionRecord& record, std::function<void()> then) const {
  const std::string value = record.encode();
  if (record.expiry == 0 && record.will.empty() && record.shares.empty() && !record.has_queues)
    return log->write_transient({client_id, version, value}, std::move(then));
  log->write({client_id, version, value}, std::move(then));
}

bool SessionTable::may_be_open(const SessionRecord& record, std::uint64_t nonce) const {
  if (!record.is_connected) return false;
  if (nodes.is_own(record.node)) return holders.contains(nonce);
  const PeerLinks* links = shard.server().cluster.links;
  return links && links->is_connected(record.node);
}

void SessionTable::close_connection(const SessionRecord& record) const {
  ConnectionId connection = record.connection;
  if (!nodes.is_own(record.node)) {
    connection.shard = shard_of(record.node, static_cast<std::uint8_t>(connection.shard));
    if (!versions_of(shard.server().cluster.links).has(record.node, link_version::kMqtt)) return;
  }
  if (shard.exists(connection.shard))
    shard.post(connection.shard,
               CloseConnectionMail{connection, std::string(kTakenOver), ErrorKind::kTakenOver});
}

std::function<void()> SessionTable::if_alive(std::function<void()> step) const {
  return [alive = std::weak_ptr(log), step = std::move(step)] {
    if (!alive.expired()) step();
  };
}

void SessionTable::after(std::uint64_t milliseconds, std::function<void()> step) const {
  shard.run_after(std::chrono::milliseconds(milliseconds), if_alive(std::move(step)));
}

}  // namespace coney
