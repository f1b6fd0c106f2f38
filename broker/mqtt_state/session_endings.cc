#include <algorithm>
#include <utility>

#include "broker/mqtt_state/queue_names.h"
#include "broker/mqtt_state/session_queues.h"
#include "broker/mqtt_state/session_store.h"
#include "broker/mqtt_state/wills.h"
#include "broker/shard/peer_links.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard_routes.h"

// What follows the end of a connection. Each node keeps its own timers, on its monotonic clock,
// from the moment at which it learns of the end. The connection's node acts first. The other nodes
// act in turn if the record still asks for it, so a will is published at least once.

namespace coney {
namespace {

constexpr std::uint64_t kSecond = 1000, kTurn = 2 * kSecond, kForLinks = 5 * kSecond;

// The shortest x-expires of the client's queues that would end them before their session. A later
// connection may have asked for a longer expiry than the one that has declared them.
std::optional<std::uint64_t> early_expiry(const std::vector<const CatalogQueue*>& queues,
                                          const SessionRecord& record) {
  std::optional<std::uint64_t> shortest;
  for (const CatalogQueue* queue : queues) {
    const amqp::Value* argument = queue->record->arguments.find("x-expires");
    const auto time = static_cast<std::uint64_t>(argument ? argument->as_integer().value_or(0) : 0);
    if (time != 0 && time < record.expiry * kSecond)
      shortest = std::min(time, shortest.value_or(time));
  }
  return shortest;
}

}  // namespace

struct SessionStore::Ending {
  std::string client_id;
  KeyVersion version;  // Of the record that this ending has begun with.
  SessionRecord record;
  bool is_over = false;  // The session has expired.
};

void SessionStore::release(std::uint64_t nonce, std::optional<SessionRecord> last) {
  const auto holder = holders_.extract(nonce);
  if (!holder || holder.mapped().epoch == 0 || shard_.is_ending()) return;
  const std::string& client_id = holder.mapped().client_id;
  if (!last) {
    last = find(client_id).value_or(SessionRecord{});
    last->drop_will();
  }
  begin_ending(std::make_shared<Ending>(
      Ending{client_id, {holder.mapped().epoch, nonce}, std::move(*last)}));
}

// ---- timers ----

// To a node that is cut off, all others seem to be gone, and its links return one by one.
bool SessionStore::is_gone(NodeNumber node) const {
  const PeerLinks* links = shard_.server().cluster.links;
  if (!links || !shard_.catalog().nodes().contains(node)) return true;
  return links->is_gone(node) && links->has_current_definitions() &&
         shard_.uptime() >= trusts_links_from_;
}

// The record says that there is a connection, but its process has ended or its node is given up.
bool SessionStore::is_orphan(const SessionRecord& record, KeyVersion version) const {
  return is_own(record) ? !holders_.contains(version.nonce) : is_gone(record.node);
}

std::uint64_t SessionStore::seconds_since_end(const std::string& client_id) const {
  const auto ended = ended_.find(client_id);
  return ended == ended_.end() ? 0 : (shard_.uptime() - ended->second.since) / kSecond;
}

void SessionStore::watch(const std::string& client_id, const KeyedIndex::Entry* entry,
                         const SessionRecord& record) {
  if (!entry || (record.is_connected && !is_orphan(record, entry->version))) {
    if (const auto known = ended_.find(client_id); known != ended_.end()) {
      duties_.erase({known->second.due, client_id});
      ended_.erase(known);
    }
    return;
  }
  Ended& ended = ended_[client_id];
  if (ended.epoch != entry->version.epoch) ended.since = shard_.uptime();
  ended.epoch = entry->version.epoch;
  schedule(client_id, ended, next_duty(client_id, record, ended.since));
}

void SessionStore::schedule(const std::string& client_id, Ended& ended, std::uint64_t due) {
  duties_.erase({ended.due, client_id});
  duties_.emplace(ended.due = due, client_id);
}

std::uint64_t SessionStore::next_ending(const SessionRecord& record, std::uint64_t since) const {
  std::uint64_t seconds = record.is_connected ? 0 : record.lifetime();
  if (!record.will.empty()) seconds = std::min<std::uint64_t>(seconds, record.time_of_will());
  return since + seconds * kSecond + turn_of(record);
}

std::uint64_t SessionStore::next_duty(const std::string& client_id, const SessionRecord& record,
                                      std::uint64_t since) const {
  const std::uint64_t due = next_ending(record, since);
  const auto early = early_expiry(lasting_queues(shard_, vhost_, client_id), record);
  return early ? std::min(due, shard_.uptime() + *early / 4) : due;
}

// The milliseconds for which this node leaves a duty to other nodes.
std::uint64_t SessionStore::turn_of(const SessionRecord& record) const {
  const ClusterContext& cluster = shard_.server().cluster;
  if (is_own(record) || !cluster.links) return 0;
  std::uint64_t turn = 0;
  for (const auto& [node, known] : shard_.catalog().nodes()) {
    if ((node < cluster.self || node == record.node) && cluster.links->is_connected(node))
      turn += kTurn;
  }
  return turn;
}

void SessionStore::look_for_orphans() {
  const PeerLinks* links = shard_.server().cluster.links;
  if (links && !links->has_current_definitions()) trusts_links_from_ = shard_.uptime() + kForLinks;
  std::set<NodeNumber> running;
  for (const auto& [node, known] : shard_.catalog().nodes()) {
    if (!is_gone(node)) running.insert(node);
  }
  if (std::exchange(running_nodes_, running) == running) return;
  for (const auto& [client_id, entry] : log_->index().entries()) {
    if (!entry.is_tombstone) watch(client_id, &entry, *find(client_id));
  }
}

void SessionStore::tick() {
  constexpr unsigned kTicksPerSecond = 4, kMostDuties = 2000;
  if (ticks_++ % kTicksPerSecond == 0) {
    log_->tick();
    look_for_orphans();
    if (shares_.has_unused()) {
      log_->catch_up([this](bool is_current) {
        if (is_current) shares_.clean_up_overdue();
      });
    }
  }
  for (unsigned done = 0;
       done != kMostDuties && !duties_.empty() && duties_.begin()->first <= shard_.uptime(); ++done)
    do_duty(std::string(duties_.begin()->second));
}

void SessionStore::do_duty(const std::string& client_id) {
  Ended& ended = ended_.at(client_id);
  SessionRecord record = *find(client_id);
  const std::uint64_t now = shard_.uptime();
  const bool is_due = now >= next_ending(record, ended.since);
  schedule(client_id, ended,
           is_due ? now + kSecond : std::max(now + 1, next_duty(client_id, record, ended.since)));
  const auto queues = lasting_queues(shard_, vhost_, client_id);
  for (const CatalogQueue* queue : early_expiry(queues, record) ? queues : decltype(queues)()) {
    if (queue->id.valid()) shard_.routes().tell(queue->id, CountCall{});  // That counts as a use.
  }
  if (!is_due || ending_.contains(client_id) || claiming_.contains(client_id)) return;
  begin_ending(std::make_shared<Ending>(
      Ending{client_id, log_->index().find(client_id)->version, std::move(record)}));
}

// ---- the steps of an ending ----

// A successor must not lose its queues, or be reported dead by its predecessor's will.
bool SessionStore::still_wins(const Ending& ending) const {
  const KeyedIndex::Entry* entry = log_->index().find(ending.client_id);
  return entry && entry->version == ending.version && !claiming_.contains(ending.client_id);
}

void SessionStore::begin_ending(const EndingPtr& ending) {
  ending_[ending->client_id] = ending;
  log_->catch_up([this, ending](bool is_current) {
    if (!is_current) return after(kSecond, [this, ending] { begin_ending(ending); });
    const bool is_back = ending->record.is_connected && !is_orphan(ending->record, ending->version);
    if (is_back || !still_wins(*ending)) return end_ending(ending);
    ending->is_over = seconds_since_end(ending->client_id) >= ending->record.lifetime();
    publish_due_will(ending);
  });
}

void SessionStore::publish_due_will(const EndingPtr& ending) {
  SessionRecord& record = ending->record;
  const std::string& client_id = ending->client_id;
  Countdown countdown(if_alive([this, ending] { store_ending(ending); }));
  if (record.will.empty()) return;
  if (!ending->is_over && seconds_since_end(client_id) < record.time_of_will()) {
    if (record.is_connected && !record.has_held_will)
      show_delayed_will(shard_, vhost_, client_id, record);
    return;
  }
  publish_will(shard_, vhost_, record, *retained_, countdown.add());
  delete_session_queue(shard_, vhost_, will_queue_name(client_id), [] {});
  record.drop_will();
}

// The odd nonce wins against the connection's own records, and loses against any later claim.
void SessionStore::store_ending(const EndingPtr& ending) {
  if (!still_wins(*ending)) return end_ending(ending);
  const KeyVersion version{ending->version.epoch, ending->version.nonce | 1};
  const auto stored = [this, ending] {
    shares_.clean_up(ending->record.shares, if_alive([this, ending] { end_ending(ending); }));
  };
  const auto queues = lasting_queues(shard_, vhost_, ending->client_id);
  if (!ending->is_over) {
    ending->record.is_connected = false;
    ending->record.has_queues = ending->record.has_queues || !queues.empty();
    return write(ending->client_id, version, ending->record, stored);
  }
  if (queues.empty()) return log_->write_transient({ending->client_id, version}, stored);
  const std::string name = queues.front()->record->name;
  delete_session_queue(shard_, vhost_, name, if_alive([this, ending, name] {
                         const bool has_failed = find_queue_in(shard_, vhost_, name) != nullptr;
                         after(has_failed ? kSecond : 0, [this, ending] { store_ending(ending); });
                       }));
}

// If the ending has given way to a claim that then fails, the timer takes the record up again.
void SessionStore::end_ending(const EndingPtr& ending) {
  const std::string& client_id = ending->client_id;
  if (const auto known = ending_.find(client_id);
      known != ending_.end() && known->second.lock() == ending)
    ending_.erase(known);
  if (const KeyedIndex::Entry* entry = log_->index().find(client_id))
    watch(client_id, entry, *find(client_id));
}

}  // namespace coney
