#include "broker/protocols/mqtt/state/session_endings.h"

#include <algorithm>
#include <utility>

#include "broker/protocols/mqtt/state/queue_names.h"
#include "broker/protocols/mqtt/state/session_queues.h"
#include "broker/shard/shard_routes.h"

namespace coney {
namespace {

constexpr std::uint64_t kSecond = 1000;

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

struct SessionEndings::Ending {
  std::string client_id;
  KeyVersion version;  // Of the record that this ending has begun with.
  SessionRecord record;
  // The record is from this node's index, which may lack later records with the same version.
  bool is_from_index = false;
  bool is_over = false;  // The session has expired.
  bool has_read_again = false;
  std::uint64_t seconds = 0;  // From the end of the connection until the log was read.
  KeyedLog::Arrival decided_at{};
};

void SessionEndings::begin(const std::string& client_id, KeyVersion version, SessionRecord record) {
  begin_ending(std::make_shared<Ending>(Ending{client_id, version, std::move(record)}));
}

// ---- timers ----

// The record says that there is a connection, but its process has ended or its node is given up.
bool SessionEndings::is_orphan(const SessionRecord& record, KeyVersion version) const {
  return table_.nodes.is_own(record.node) ? !table_.holders.contains(version.nonce)
                                          : table_.nodes.is_gone(record.node);
}

std::uint64_t SessionEndings::seconds_since_end(const std::string& client_id) const {
  const auto ended = ended_.find(client_id);
  return ended == ended_.end() ? 0 : (shard_.uptime() - ended->second.since) / kSecond;
}

void SessionEndings::watch(const std::string& client_id, const KeyedIndex::Entry* entry,
                           const SessionRecord& record) {
  if (!entry || (record.is_connected && !is_orphan(record, entry->version))) {
    if (const auto known = ended_.find(client_id); known != ended_.end()) {
      duties_.erase({known->second.due, client_id});
      ended_.erase(known);
    }
    return;
  }
  Ended& ended = ended_[client_id];
  // The node that has marked a session as expired gets its turn to delete it.
  if (ended.epoch != entry->version.epoch || record.is_expired()) ended.since = shard_.uptime();
  ended.epoch = entry->version.epoch;
  schedule(client_id, ended, next_duty(client_id, record, ended.since));
}

void SessionEndings::schedule(const std::string& client_id, Ended& ended, std::uint64_t due) {
  duties_.erase({ended.due, client_id});
  duties_.emplace(ended.due = due, client_id);
}

std::uint64_t SessionEndings::next_ending(const SessionRecord& record, std::uint64_t since) const {
  std::uint64_t seconds = record.is_connected ? 0 : record.lifetime();
  if (!record.will.empty()) seconds = std::min<std::uint64_t>(seconds, record.time_of_will());
  return since + seconds * kSecond + table_.nodes.turn_for(record.node);
}

std::uint64_t SessionEndings::next_duty(const std::string& client_id, const SessionRecord& record,
                                        std::uint64_t since) const {
  const std::uint64_t due = next_ending(record, since);
  const auto early = early_expiry(lasting_queues(shard_, table_.vhost, client_id), record);
  return early ? std::min(due, shard_.uptime() + *early / 4) : due;
}

void SessionEndings::watch_all() {
  for (const auto& [key, entry] : table_.log->index().entries()) {
    if (!entry.is_tombstone && is_client_id(key)) watch(key, &entry, record_of(&entry));
  }
}

void SessionEndings::do_due_duties() {
  constexpr unsigned kMostDuties = 2000;
  for (unsigned done = 0;
       done != kMostDuties && !duties_.empty() && duties_.begin()->first <= shard_.uptime(); ++done)
    do_duty(std::string(duties_.begin()->second));
}

void SessionEndings::do_duty(const std::string& client_id) {
  Ended& ended = ended_.at(client_id);
  SessionRecord record = *table_.find(client_id);
  const std::uint64_t now = shard_.uptime();
  const bool is_due = now >= next_ending(record, ended.since);
  schedule(client_id, ended,
           is_due ? now + kSecond : std::max(now + 1, next_duty(client_id, record, ended.since)));
  const auto queues = lasting_queues(shard_, table_.vhost, client_id);
  for (const CatalogQueue* queue : early_expiry(queues, record) ? queues : decltype(queues)()) {
    if (queue->id.valid()) shard_.routes().tell(queue->id, CountCall{});  // That counts as a use.
  }
  if (!is_due || ending_.contains(client_id) || table_.claiming.contains(client_id)) return;
  begin_ending(std::make_shared<Ending>(
      Ending{client_id, table_.entry_of(client_id)->version, std::move(record), true}));
}

// ---- the steps of an ending ----

// A successor must not lose its queues, or be reported dead by its predecessor's will.
bool SessionEndings::still_wins(const Ending& ending) const {
  return table_.wins(ending.client_id, ending.version) &&
         !table_.claiming.contains(ending.client_id);
}

// The log tells nothing of the time after it was read, in which the client may have come back
// through another node. So the session's age is taken before that reading.
void SessionEndings::begin_ending(const EndingPtr& ending) {
  ending_[ending->client_id] = ending;
  ending->seconds = seconds_since_end(ending->client_id);
  table_.log->catch_up([this, ending, read_at = shard_.uptime()](bool is_current) {
    const auto again = [this, ending] { begin_ending(ending); };
    if (!is_current) return table_.after(kSecond, again);
    ending->decided_at = Shard::Clock::now();
    // An answer that has waited out a pause lacks the claims of that time.
    ending->has_read_again =
        !ending->has_read_again && shard_.uptime() > read_at + SessionTable::kHeldUp;
    if (ending->has_read_again) return table_.after(0, again);
    const bool is_back = ending->record.is_connected && !is_orphan(ending->record, ending->version);
    if (is_back || !still_wins(*ending)) return end_ending(ending);
    if (ending->is_from_index)
      ending->record = table_.find(ending->client_id).value_or(ending->record);
    if (wills_.has_to_wait(ending->record)) return table_.after(kSecond, again);
    ending->seconds = std::min(ending->seconds, seconds_since_end(ending->client_id));
    ending->is_over = ending->seconds >= ending->record.lifetime();
    publish_due_will(ending);
  });
}

void SessionEndings::publish_due_will(const EndingPtr& ending) {
  SessionRecord& record = ending->record;
  const std::string& client_id = ending->client_id;
  Countdown countdown(table_.if_alive([this, ending] { store_ending(ending); }));
  if (record.will.empty()) return;
  if (!ending->is_over && ending->seconds < record.time_of_will()) {
    if (record.is_connected && !record.has_held_will) wills_.show_delayed(client_id, record);
    return;
  }
  wills_.publish(record, ending->version, Wills::Cause::kEnding, countdown.add(),
                 ending->decided_at);
  delete_session_queue(shard_, table_.vhost, will_queue_name(client_id), [] {});
  record.drop_will();
}

void SessionEndings::store_ending(const EndingPtr& ending) {
  if (!still_wins(*ending)) return end_ending(ending);
  const KeyVersion version = version_of_ending(ending->version, ending->is_over);
  const auto stored = [this, ending] {
    table_.shares.clean_up(ending->record.shares,
                           table_.if_alive([this, ending] { end_ending(ending); }));
  };
  const auto queues = lasting_queues(shard_, table_.vhost, ending->client_id);
  if (!ending->is_over) {
    ending->record.is_connected = false;
    ending->record.has_queues = ending->record.has_queues || !queues.empty();
    return table_.write(ending->client_id, version, ending->record, stored);
  }
  // A claim that is under way must not carry the shared subscriptions on either.
  const bool needs_mark =
      shard_.is_in_cluster() && !ending->record.shares.empty() && ending->version != version;
  if (queues.empty() && !needs_mark)
    return table_.log->write_transient({ending->client_id, version}, stored);
  delete_queues(ending, version, queues);
}

// Another node may have learnt of the end later, and so let the client resume its session, and a
// deletion may take effect much later. So the ending first has to win with a record that no claim
// resumes, and a successor then has new queues.
void SessionEndings::delete_queues(const EndingPtr& ending, KeyVersion version,
                                   const std::vector<const CatalogQueue*>& queues) {
  std::vector<QueueDeletion> deletions;
  deletions.reserve(queues.size());
  for (const CatalogQueue* queue : queues) deletions.push_back(plan_deletion(shard_, *queue));
  const auto delete_all = [this, ending, deletions] {
    if (!still_wins(*ending)) return end_ending(ending);
    Countdown countdown(table_.if_alive([this, ending] {
      const bool has_failed = !lasting_queues(shard_, table_.vhost, ending->client_id).empty();
      table_.after(has_failed ? kSecond : 0, [this, ending] { store_ending(ending); });
    }));
    for (const QueueDeletion& deletion : deletions) deletion(countdown.add());
  };
  if (!shard_.is_in_cluster()) return delete_all();
  ending->version = version;
  ending->record.expire();
  ending->record.has_queues = true;
  table_.write(ending->client_id, version, ending->record, delete_all);
}

// If the ending has given way to a claim that then fails, the timer takes the record up again.
void SessionEndings::end_ending(const EndingPtr& ending) {
  const std::string& client_id = ending->client_id;
  if (const auto known = ending_.find(client_id);
      known != ending_.end() && known->second.lock() == ending)
    ending_.erase(known);
  if (const KeyedIndex::Entry* entry = table_.entry_of(client_id))
    watch(client_id, entry, record_of(entry));
}

}  // namespace coney
