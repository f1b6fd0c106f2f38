#pragma once
// Publishes the wills of one vhost's clients. Lives in its SessionStore.
//
// A queue whose node is down, or that has no leader, must not keep a session from ending or a
// client from connecting. So a will that a durable queue has not taken in time moves from the
// session's record to an entry of its own in the same log, an OwedWill. Its node goes on trying for
// a day. While that node is gone, another one does.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "broker/access/rules/permitted_command.h"
#include "broker/protocols/mqtt/state/retained_store.h"
#include "broker/protocols/mqtt/state/session_table.h"

namespace coney {

struct WillQueue {
  PermittedCommand declaration;
  ActorPtr client;
};

class Wills {
 public:
  // A takeover does not wait long for the will to be retained. A will is never retained after a
  // crash that follows, because it could replace a newer message of its client.
  enum class Cause : std::uint8_t { kEnding, kTakeover };

  // The arguments outlive it.
  Wills(SessionTable& table, RetainedStore& retained)
      : table_(table), shard_(table.shard), retained_(retained) {}

  // The record has a retained will, and the RetainedStore is full.
  bool has_to_wait(const SessionRecord& record) const;
  // `then` is called when the record, which has this version, may drop its will. A retained
  // will is dated at `decided_at`, so after a pause it replaces no newer message.
  // REQUIRES: the record has a will, which the client was allowed to publish.
  void publish(const SessionRecord& record, KeyVersion version, Cause cause,
               std::function<void()> then, KeyedLog::Arrival decided_at = {});
  // Puts a copy of a delayed will into the queue in which RabbitMQ's operators look for it.
  // Does nothing without SessionRecord::will_queue.
  void show_delayed(const std::string& client_id, const SessionRecord& record);

  // See KeyedLog::Observer. REQUIRES: the key is no client id.
  void on_change(std::string_view key, const KeyedIndex::Entry* before,
                 const KeyedIndex::Entry* now);
  // Is called about once a second.
  void tick();

 private:
  struct Sending;
  using SendingPtr = std::shared_ptr<Sending>;

  void route(const SendingPtr& sending);
  void send(const SendingPtr& sending);
  void take_answer(const SendingPtr& sending, const std::string& name, bool is_taken);
  void conclude(const SendingPtr& sending);
  void owe_soon(const SendingPtr& sending);
  void owe(const SendingPtr& sending);
  void adopt(const std::string& key);

  SessionTable& table_;
  Shard& shard_;
  RetainedStore& retained_;
  std::map<std::string, NodeNumber> owed_;  // OwedWill::node, by key.
  std::uint64_t owed_bytes_ = 0;
  std::map<std::string, SendingPtr> sendings_;  // The owed wills that this node tries, by key.
};

}  // namespace coney
