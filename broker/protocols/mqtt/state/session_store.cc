#include "broker/protocols/mqtt/state/session_store.h"

#include <cassert>
#include <utility>

#include "broker/client/submit.h"
#include "broker/protocols/mqtt/state/measured_wait.h"
#include "broker/protocols/mqtt/state/queue_names.h"
#include "broker/protocols/mqtt/state/session_queues.h"
#include "broker/shard/peer_links.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard_connections.h"
#include "broker/topology/definitions/secret_parameters.h"

namespace coney {
namespace {

// All are milliseconds.
constexpr std::uint64_t kTryAgain = 100, kHeldUp = SessionTable::kHeldUp, kSimultaneous = 48;
constexpr std::uint64_t kRecentSeconds = 7;

// By the clock of the node that has written the record.
bool is_after(const KeyedIndex::Entry& entry, std::uint64_t time) {
  return entry.version.nonce > nonce_of_claim(time + kSimultaneous, {}, 0);
}

std::vector<std::string> unpermitted_shares(const SessionClaim& claim,
                                            const std::optional<SessionRecord>& old) {
  std::vector<std::string> filters;
  if (!old) return filters;
  for (const SharedSubscription& share : old->shares) {
    if (!claim.permitted_shares.contains(share.filter)) filters.push_back(share.filter);
  }
  return filters;
}

std::uint64_t history_of(const Catalog& catalog) {
  const auto found = catalog.global_parameters().find(std::string(kHistoryParameter));
  return found == catalog.global_parameters().end()
             ? 0
             : std::strtoull(found->second->value.c_str(), nullptr, 10);
}

}  // namespace

SessionStore::SessionStore(Shard& shard, const std::string& vhost,
                           std::shared_ptr<RetainedStore> retained)
    : shard_(shard),
      retained_(std::move(retained)),
      table_(shard, vhost, std::bind_front(&SessionStore::on_change, this)) {}

void SessionStore::tick() {
  constexpr unsigned kTicksPerSecond = 4;
  if (ticks_++ % kTicksPerSecond == 0) {
    std::shift_left(earlier_epochs_.begin(), earlier_epochs_.end(), 1);
    earlier_epochs_.back() = table_.log->index().next_epoch();
    if (table_.nodes.look()) endings_.watch_all();
    table_.log->keep_garbage(table_.nodes.expects_late_writes());
    table_.log->tick();
    retained_->tick(table_.nodes.expects_late_writes());
    wills_.tick();
    repetitions_.tick();
    if (table_.shares.has_unused()) {
      table_.log->catch_up([this](bool is_current) {
        if (is_current) table_.shares.clean_up_overdue();
      });
    }
  }
  endings_.do_due_duties();
}

// ---- records ----

void SessionStore::on_change(std::string_view key, const KeyedIndex::Entry* before,
                             const KeyedIndex::Entry* now) {
  if (Repetitions::owns(key)) return repetitions_.on_change(key, before, now);
  if (!is_client_id(key)) {
    races_.on_other_key(key);
    table_.shares.on_other_key(key);
    return wills_.on_change(key, before, now);
  }
  const SessionRecord old = record_of(before), record = record_of(now);
  table_.shares.change(old.shares, record.shares);
  tokens_.change(old, record);
  if (before && (!now || now->version.nonce != before->version.nonce)) {
    if (table_.holders.contains(before->version.nonce)) table_.close_connection(old);
    if (old.is_connected && table_.nodes.is_own(old.node) && now &&
        !is_same_claim(before->version, now->version))
      races_.on_displaced(key, before->version.nonce);
  }
  races_.on_change(key, now, record);
  endings_.watch(std::string(key), now, record);
}

void SessionStore::save(std::uint64_t nonce, const SessionRecord& record,
                        std::function<void()> then) {
  const auto holder = table_.holders.find(nonce);
  if (holder == table_.holders.end()) return;
  const std::string& client_id = holder->second.client_id;
  const KeyVersion version{holder->second.epoch, nonce};
  const auto wins = [this, client_id, version] { return races_.may_save(client_id, version); };
  if (!wins()) return;
  repetitions_.store_new_ones(record);
  table_.shares.repeat_doubtful_marks(record.shares);
  table_.write(client_id, version, record,
               [this, wins, left = table_.find(client_id)->shares, joined = record.shares,
                then = std::move(then)] {
                 if (!wins()) return;
                 Countdown countdown(then);
                 table_.shares.clean_up(left, countdown.add());
                 table_.shares.make_room(joined, countdown.add());
               });
}

void SessionStore::release(std::uint64_t nonce, std::optional<SessionRecord> last,
                           std::vector<MessageRef> unrouted) {
  if (unrouted.empty() || !retained_for(nonce)) return end_hold(nonce, std::move(last));
  retained_->after_puts(
      table_.if_alive([this, nonce, last = std::move(last), unrouted = std::move(unrouted)] {
        for (const MessageRef& message : unrouted) {
          for (const CatalogQueue* queue : queues_of_message(shard_, table_.vhost, *message))
            shard_.publish_to(queue->id, {message}, [](const PublishAnswer& /*answer*/) {});
        }
        end_hold(nonce, last);
      }));
}

void SessionStore::end_hold(std::uint64_t nonce, std::optional<SessionRecord> last) {
  const auto holder = table_.holders.extract(nonce);
  races_.on_released(nonce, last);
  if (!holder || holder.mapped().epoch == 0 || shard_.is_ending()) return;
  const std::string& client_id = holder.mapped().client_id;
  if (!last) {
    last = table_.find(client_id).value_or(SessionRecord{});
    last->drop_will();
    // The client would take an empty session that it was never told of for its earlier one.
    if (holder.mapped().has_new_session) last->expiry = 0;
  }
  repetitions_.store_new_ones(*last);
  endings_.begin(client_id, {holder.mapped().epoch, nonce}, std::move(*last));
}

void SessionStore::verify(std::uint64_t nonce, const std::function<void(bool)>& then) {
  verify_until(nonce, shard_.uptime() + SessionTable::kForClaim, then);
}

void SessionStore::verify_until(std::uint64_t nonce, std::uint64_t uptime,
                                const std::function<void(bool)>& then) {
  table_.log->catch_up([this, nonce, uptime, then](bool is_current) {
    if (!is_current && shard_.uptime() < uptime)
      return table_.after(kTryAgain,
                          [this, nonce, uptime, then] { verify_until(nonce, uptime, then); });
    const auto holder = table_.holders.find(nonce);
    const KeyedIndex::Entry* entry =
        holder == table_.holders.end() ? nullptr : table_.entry_of(holder->second.client_id);
    then(is_current && entry && entry->version.nonce == nonce);
  });
}

// A node that is out of reach may still hold the first copy of a repeated message.
void SessionStore::find_spare(std::vector<std::uint64_t> tokens,
                              std::function<void(SpareTokens)> then) {
  table_.log->catch_up([this, tokens = std::move(tokens), then = std::move(then)](bool is_current) {
    SpareTokens spare = is_current ? tokens_.spare_among(tokens) : SpareTokens{};
    if (table_.nodes.expects_late_writes()) spare.behind_backlog.clear();
    then(std::move(spare));
  });
}

void SessionStore::list(std::function<void(std::optional<std::vector<SessionSummary>>)> then) {
  table_.log->catch_up([this, then = std::move(then)](bool is_current) {
    if (!is_current) return then(std::nullopt);
    std::vector<SessionSummary> sessions;
    for (const auto& [client_id, entry] : table_.log->index().entries()) {
      if (entry.is_tombstone || !is_client_id(client_id)) continue;
      SessionRecord record = record_of(&entry);
      SessionSummary& summary = sessions.emplace_back(
          SessionSummary{client_id, !endings_.has_ended(client_id), record.node, record.expiry});
      if (!record.will.empty()) summary.will_topic = std::move(record.will_topic);
      for (const SharedSubscription& share : record.shares)
        summary.shared_filters.push_back(share.filter);
    }
    then(std::move(sessions));
  });
}

// ---- claims ----

struct SessionStore::Claiming {
  SessionClaim claim;
  std::function<void(std::optional<SessionGrant>)> then;
  // The version of the client id's record when the claim has last looked, and the uptime of that.
  KeyVersion seen{};
  std::uint64_t seen_at = 0;
  std::uint64_t came_at_uptime = 0;
  std::uint64_t yields_from = UINT64_MAX;  // A claim with such an epoch may be newer.
  std::uint64_t unseen_from = UINT64_MAX;  // Such an epoch has appeared while the CONNECT waited.
  std::uint64_t first_epoch = 0;           // Of the record that the node knew when the claim came.
  std::uint64_t checked_epoch = 0;         // Of the last record that it was compared with.
  bool is_held_up = false;                 // The CONNECT has waited long before its claim.
  bool knows_queues = false;
  bool has_read_again = false;
  KeyedLog::Arrival decided_at{};
  KeyVersion predecessor{};
  std::uint64_t waits_until = 0;                       // For that predecessor.
  std::uint64_t fenced = 0;                            // The nonce of a predecessor.
  bool takes_over = false;                             // It has found a connection.
  bool has_asked_for_clean_start = claim.clean_start;  // decide_again() may change the claim.
  // Is chosen when the claim decides. So a claim that decides later has no lower epoch, however
  // long this one is held up.
  KeyVersion version{};
  // What the claim has decided, and the shared subscriptions of the record that it replaces.
  SessionGrant grant{};
  std::string earlier_will_topic{};  // A predecessor that ends in order drops it from its record.
  ShareCounts::Shares old_shares{};

  void note_will_of(const std::optional<SessionRecord>& old) {
    if (old && !old->will.empty()) earlier_will_topic = old->will_topic;
  }
  void answer(std::optional<SessionGrant> outcome) {
    if (then) std::exchange(then, nullptr)(std::move(outcome));
  }
};

void SessionStore::claim(SessionClaim claim,
                         std::function<void(std::optional<SessionGrant>)> then) {
  assert(claim.nonce % 2 == 0);
  table_.holders[claim.nonce] = {claim.client_id};
  const auto claiming = std::make_shared<Claiming>(Claiming{std::move(claim), std::move(then)});
  if (claiming->claim.follows_pause) claiming->yields_from = first_epoch_of_last(1);
  if (claiming->claim.is_abandoned) claiming->yields_from = first_epoch_of_last(kRecentSeconds);
  note_holder(*claiming);
  claiming->first_epoch = claiming->seen.epoch;
  const auto [uptime, waited] = measure_wait(shard_, claiming->claim.made_at);
  const std::uint64_t age = claiming->claim.age + waited;
  claiming->came_at_uptime = uptime - age;
  claiming->is_held_up = age > kHeldUp;
  claiming->unseen_from = first_epoch_of_last(age / 1000 + 1);
  claiming->seen_at -= std::min(claiming->seen_at, waited);
  try_claim(claiming);
  if (!claiming->then) return;
  shard_.run_after(std::chrono::milliseconds(SessionTable::kForClaim),
                   [weak = std::weak_ptr(claiming)] {
                     if (const auto unanswered = weak.lock()) unanswered->answer(std::nullopt);
                   });
}

void SessionStore::try_claim(const ClaimPtr& claiming) {
  const auto caught_up = [this, claiming, read_at = shard_.uptime()](bool is_current) {
    if (is_current) return decide(claiming, read_at);
    if (is_wanted(*claiming)) table_.after(kTryAgain, [this, claiming] { try_claim(claiming); });
  };
  table_.log->catch_up(
      caught_up, {.creates = shard_.is_in_cluster(),
                  .bytes = claiming->claim.client_id.size() + claiming->claim.wanted.will.size()});
}

void SessionStore::decide(const ClaimPtr& claiming, std::uint64_t read_at) {
  if (!is_wanted(*claiming)) return;
  const PeerLinks* links = shard_.server().cluster.links;
  const auto again = [this, claiming] { try_claim(claiming); };
  if (table_.log->is_full() || (links && !links->has_current_definitions()))
    return table_.after(kTryAgain, again);
  if (is_overtaken(*claiming)) return claiming->answer(std::nullopt);
  if (const KeyedIndex::Entry* entry = table_.entry_of(claiming->claim.client_id);
      entry && entry->version.epoch != claiming->checked_epoch) {
    // Only once for each record: a claim that has closed its predecessor must not yield to it.
    claiming->checked_epoch = entry->version.epoch;
    if (is_newer(*entry, *claiming)) return claiming->answer(std::nullopt);
    if (shard_.is_in_cluster()) return look_at_client(claiming, read_at);
  }
  claiming->decided_at = Shard::Clock::now();
  // An answer that has waited out a pause or a partition lacks the claims of that time.
  claiming->has_read_again = !claiming->has_read_again && shard_.uptime() > read_at + kHeldUp;
  if (claiming->has_read_again) return table_.after(0, again);
  note_holder(*claiming);
  const std::optional<SessionRecord> old = table_.find(claiming->claim.client_id);
  if (auto filters = unpermitted_shares(claiming->claim, old); !filters.empty())
    return claiming->answer(SessionGrant{.unpermitted_shares = std::move(filters)});
  claiming->note_will_of(old);
  if (awaits_predecessor(*claiming, old)) return table_.after(SessionTable::kLookAgain, again);
  if (needs_fence(*claiming, old)) return fence_predecessor(claiming);
  if (old && wills_.has_to_wait(*old)) return table_.after(kTryAgain, again);
  if (old && (old->expiry != 0 || old->is_expired()) && !table_.nodes.is_own(old->node) &&
      !claiming->knows_queues && shard_.is_in_cluster())
    return learn_queues(claiming);
  claiming->version = {table_.log->index().next_epoch(), claiming->claim.nonce};
  const LeadersClock& clock = table_.log->clock();
  claiming->claim.wanted.came_by = clock.is_known() ? clock.latest_at(claiming->came_at_uptime) : 0;
  races_.begin(claiming->claim.client_id, claiming->claim.nonce, claiming->seen);
  clear_the_way(claiming, old, claiming->seen);
}

// The client may have given up and written this record through another node. Its socket shows that,
// unless the network has failed.
void SessionStore::look_at_client(const ClaimPtr& claiming, std::uint64_t read_at) {
  const KeyedIndex::Entry* entry = table_.entry_of(claiming->claim.client_id);
  const std::uint64_t epoch = entry->version.epoch;
  claiming->knows_queues = false;
  const bool is_recent = epoch >= first_epoch_of_last(kRecentSeconds);
  const bool has_overtaken = is_recent && epoch != claiming->first_epoch &&
                             epoch >= table_.log->first_live_epoch() && !entry->is_tombstone &&
                             !table_.nodes.is_own(record_of(entry).node);
  const auto go_on = table_.if_alive([this, claiming, read_at] { decide(claiming, read_at); });
  claiming->claim.look_at_client(shard_.back_here<Claimant>([=](Claimant client) {
    const bool yields = client == Claimant::kHasLeft
                            ? is_recent
                            : client == Claimant::kHasLeftInput && has_overtaken;
    yields ? claiming->answer(std::nullopt) : go_on();
  }));
}

// By the leader's clock.
bool SessionStore::came_before(const KeyedIndex::Entry& entry, std::uint64_t uptime) const {
  const std::uint64_t came_by = record_of(&entry).came_by;
  const LeadersClock& clock = table_.log->clock();
  return came_by != 0 && clock.is_known() && came_by <= clock.earliest_at(uptime);
}

// The log may be ahead of this node's definitions, and a session without its queues would be ended.
void SessionStore::learn_queues(const ClaimPtr& claiming) {
  const auto again = table_.if_alive([this, claiming] {
    claiming->knows_queues ? try_claim(claiming)
                           : table_.after(kTryAgain, [this, claiming] { try_claim(claiming); });
  });
  const auto learned = [claiming, again](const TopologyAnswer& answer) {
    claiming->knows_queues = !answer.error;
    again();
  };
  submit(shard_, PermittedCommand::catching_up(), shard_.back_here<TopologyAnswer>(learned));
}

void SessionStore::note_holder(Claiming& claiming) const {
  const KeyedIndex::Entry* entry = table_.entry_of(claiming.claim.client_id);
  claiming.seen = entry ? entry->version : KeyVersion{};
  claiming.seen_at = shard_.uptime();
}

// No record that this node has read in the last `seconds` has a lower epoch. The history has one
// sample for each second, so the result may also admit the records of one second before.
std::uint64_t SessionStore::first_epoch_of_last(std::uint64_t seconds) const {
  const std::size_t newest = earlier_epochs_.size() - 1;
  return earlier_epochs_[newest - std::min<std::size_t>(seconds, newest)];
}

// While a CONNECT waits in a backlog or for its login, its client may give up and connect again.
// That connection is newer if its node's clock, the leader's clock or its epoch says so, unless a
// steady clock of the leader denies it. A refused client tries again.
bool SessionStore::is_newer(const KeyedIndex::Entry& entry, const Claiming& claiming) const {
  const KeyedLog& log = *table_.log;
  const std::uint64_t came_at = claiming.came_at_uptime;
  if (entry.is_tombstone || entry.version.nonce == claiming.claim.nonce) return false;
  const bool has_jumped = log.clock().has_jumped_since(came_at);
  if (!has_jumped && came_before(entry, came_at + kSimultaneous)) return false;
  if (is_after(entry, claiming.claim.came_at) && !is_after(entry, shard_.wall_time())) return true;
  if (came_before(entry, shard_.uptime()) &&
      record_of(&entry).came_by > log.clock().latest_at(came_at + kSimultaneous))
    return true;
  return (claiming.is_held_up || has_jumped) && entry.version.epoch >= claiming.unseen_from &&
         (entry.version.epoch >= log.first_live_epoch() || log.loaded_at() >= came_at);
}

// While a claim is held up, as by a partition, its client may give up and connect to another node.
// That connection may be newer, unless two clocks deny it. A refused client tries again.
bool SessionStore::is_overtaken(const Claiming& claiming) const {
  const KeyedIndex::Entry* entry = table_.entry_of(claiming.claim.client_id);
  if (entry && entry->version.epoch >= claiming.yields_from && claiming.version == KeyVersion{})
    return true;
  // A node that has only just read the log cannot tell the age of a record.
  const bool has_paused =
      shard_.connections().since_pause() < shard_.now() - claiming.claim.made_at;
  if (!has_paused && entry && entry->version.epoch < table_.log->first_live_epoch() &&
      endings_.has_ended(claiming.claim.client_id))
    return false;
  if (!has_paused && entry && came_before(*entry, claiming.came_at_uptime) &&
      !is_after(*entry, claiming.claim.came_at))
    return false;
  return shard_.uptime() > claiming.seen_at + kHeldUp && entry &&
         entry->version.epoch != claiming.seen.epoch;
}

// A predecessor that ends in order gives its messages back, and stores what it knows last.
bool SessionStore::awaits_predecessor(Claiming& claiming, const std::optional<SessionRecord>& old) {
  const std::string& client_id = claiming.claim.client_id;
  if (table_.claiming.contains(client_id)) return true;
  if (!old) return false;
  const KeyVersion version = table_.entry_of(client_id)->version;
  const bool is_alive = table_.may_be_open(*old, version.nonce);
  claiming.takes_over =
      claiming.takes_over || (old->is_connected && !endings_.is_ending(client_id));
  if (!is_alive && !endings_.is_ending(client_id)) return false;
  if (!is_same_claim(claiming.predecessor, version)) {
    claiming.predecessor = version;
    claiming.waits_until = shard_.uptime() + SessionTable::kForPredecessor;
    if (is_alive) table_.close_connection(*old);
  }
  return shard_.uptime() < claiming.waits_until;
}

// Only a session that goes on depends on its predecessor's last save.
bool SessionStore::needs_fence(const Claiming& claiming,
                               const std::optional<SessionRecord>& old) const {
  if (!old || !old->is_connected || old->expiry == 0 || claiming.claim.clean_start) return false;
  const std::uint64_t nonce = claiming.seen.nonce;
  return nonce != claiming.fenced &&
         (!table_.nodes.is_own(old->node) || table_.holders.contains(nonce));
}

void SessionStore::fence_predecessor(const ClaimPtr& claiming) {
  claiming->fenced = claiming->seen.nonce;
  races_.fence(claiming->fenced,
               [this, claiming, read_at = shard_.uptime()] { decide(claiming, read_at); });
}

// Queues without a record come from an import of definitions.
bool SessionStore::goes_on(const SessionClaim& claim,
                           const std::optional<SessionRecord>& old) const {
  if (claim.clean_start) return false;
  const bool has_queues = !lasting_queues(shard_, table_.vhost, claim.client_id).empty();
  if (!old) return has_queues;
  return endings_.seconds_since_end(claim.client_id) < old->expiry &&
         (has_queues || !old->has_queues);
}

void SessionStore::clear_the_way(const ClaimPtr& claiming, const std::optional<SessionRecord>& old,
                                 KeyVersion old_version) {
  const SessionClaim& claim = claiming->claim;
  SessionGrant& grant = claiming->grant;
  grant = {goes_on(claim, old), claim.wanted, retained_->fullness()};
  grant.earlier_will_topic = claiming->earlier_will_topic;
  grant.record.lost_ids.history = history_of(shard_.catalog());
  if (old && grant.is_present) {
    grant.record.shares = old->shares;
    grant.record.incoming = old->incoming;
    for (IncomingQos2& each : grant.record.incoming)
      each.is_doubtful |= old_version.epoch < table_.log->first_live_epoch();
    grant.record.repeated = old->repeated;
    grant.record.lost_ids = old->lost_ids.continued_in(grant.record.lost_ids.history);
    grant.record.released = old->released;
    grant.record.received = old->received;
    grant.record.due_retained = old->due_retained;
  }
  grant.record.is_imported = grant.is_present && (!old || old->is_imported);
  grant.record.has_queues =
      grant.is_present && !lasting_queues(shard_, table_.vhost, claim.client_id).empty();
  if (old && !old->shares.empty()) claiming->old_shares = old->shares;
  std::vector<QueueDeletion> deletions;
  for (std::uint8_t qos = 0; qos != 2 && !grant.is_present; ++qos) {
    if (const CatalogQueue* queue =
            find_queue_in(shard_, table_.vhost, subscription_queue_name(claim.client_id, qos)))
      deletions.push_back(plan_deletion(shard_, *queue));
  }
  Countdown countdown(
      table_.if_alive([this, claiming, deletions] { delete_old_queues(claiming, deletions); }));
  if (!old || old->will.empty()) return;
  delete_session_queue(shard_, table_.vhost, will_queue_name(claim.client_id), countdown.add());
  // A will that is waiting is cancelled by any new connection, as in RabbitMQ and Mosquitto.
  const bool has_waited = !claiming->takes_over && !old->has_held_will;
  const bool resumes = grant.is_present && !claiming->has_asked_for_clean_start;
  if ((resumes || has_waited) &&
      endings_.seconds_since_end(claim.client_id) < std::min(old->time_of_will(), old->lifetime()))
    return;
  wills_.publish(*old, old_version, Wills::Cause::kTakeover, countdown.add(), claiming->decided_at);
}

bool SessionStore::is_wanted(const Claiming& claiming) const {
  return claiming.then && table_.holders.contains(claiming.claim.nonce);
}

// A deletion may take effect much later. So the claim first has to win with a record that no other
// claim resumes, and a successor then has new queues.
void SessionStore::delete_old_queues(const ClaimPtr& claiming,
                                     const std::vector<QueueDeletion>& deletions) {
  if (deletions.empty() || is_overtaken(*claiming)) return store_claim(claiming);
  const auto delete_all = [this, claiming, deletions] {
    Countdown countdown(table_.if_alive([this, claiming] { store_claim(claiming); }));
    for (const QueueDeletion& deletion : deletions) deletion(countdown.add());
  };
  if (!shard_.is_in_cluster()) return delete_all();
  SessionRecord interim = claiming->grant.record;
  interim.drop_will();
  interim.expiry = 0;
  interim.shares = claiming->old_shares;  // Whoever replaces the record deletes their queues.
  table_.write(claiming->claim.client_id, claiming->version, interim, [this, claiming, delete_all] {
    if (!table_.wins(claiming->claim.client_id, claiming->version)) return finish_claim(claiming);
    note_holder(*claiming);
    delete_all();
  });
}

void SessionStore::store_claim(const ClaimPtr& claiming) {
  const std::string& client_id = claiming->claim.client_id;
  const bool has_old_queues =
      !claiming->grant.is_present && !lasting_queues(shard_, table_.vhost, client_id).empty();
  if (has_old_queues || is_overtaken(*claiming)) {
    claiming->answer(std::nullopt);
    return races_.has_won(client_id) ? finish_claim(claiming) : races_.end(client_id);
  }
  if (!is_wanted(*claiming)) claiming->grant.record.drop_will();
  table_.write(client_id, claiming->version, claiming->grant.record,
               [this, claiming] { finish_claim(claiming); });
}

void SessionStore::finish_claim(const ClaimPtr& claiming) {
  const std::string& client_id = claiming->claim.client_id;
  const KeyVersion version = claiming->version;
  const bool wins = table_.wins(client_id, version), has_won = races_.has_won(client_id);
  if (wins && races_.has_rivals(client_id)) return take_over_from_rivals(claiming);
  races_.end(client_id);
  // A displaced claim must not try again and close the winner, because any node that has read its
  // record may be closing its connection. So on_change() has closed it.
  if (!wins && !has_won && claiming->yields_from != UINT64_MAX)
    return claiming->answer(std::nullopt);
  if (!wins) return has_won ? void() : try_claim(claiming);
  const bool was_wanted = is_wanted(*claiming);
  table_.holders[version.nonce] = {client_id, version.epoch, !claiming->grant.is_present};
  table_.shares.clean_up(claiming->old_shares, table_.if_alive([this, claiming, was_wanted] {
    was_wanted ? claiming->answer(claiming->grant)
               : end_hold(claiming->version.nonce, std::nullopt);
  }));
}

// The record has no will during the wait, because the client may still be refused.
void SessionStore::take_over_from_rivals(const ClaimPtr& claiming) {
  const std::string& client_id = claiming->claim.client_id;
  if (SessionRecord waiting = claiming->grant.record; !waiting.will.empty()) {
    waiting.drop_will();
    table_.write(client_id, claiming->version, waiting, [] {});
  }
  races_.end_rivals(client_id, std::bind_front(&SessionStore::decide_again, this, claiming));
}

void SessionStore::decide_again(const ClaimPtr& claiming,
                                const std::optional<ClaimRaces::Rival>& rival) {
  SessionClaim& claim = claiming->claim;
  claiming->decided_at = Shard::Clock::now();
  if (!table_.wins(claim.client_id, claiming->version)) return finish_claim(claiming);
  if (rival && wills_.has_to_wait(rival->record))
    return table_.after(kTryAgain, [this, claiming, rival] { decide_again(claiming, rival); });
  note_holder(*claiming);
  if (!rival) {  // All were refused, but one with Clean Start has deleted the queues before that.
    const bool has_lost_session = claiming->grant.record.has_queues &&
                                  lasting_queues(shard_, table_.vhost, claim.client_id).empty();
    return has_lost_session ? clear_the_way(claiming, std::nullopt, {}) : store_claim(claiming);
  }
  if (!is_wanted(*claiming)) {  // A client that is not accepted must not end the rival's session.
    claim.clean_start = false;
    claim.wanted.expiry = rival->record.expiry;
  }
  claiming->takes_over = rival->record.is_connected;
  claiming->note_will_of(rival->record);
  clear_the_way(claiming, rival->record, rival->version);
}

}  // namespace coney
