#include "broker/mqtt_state/claim_races.h"

#include <algorithm>
#include <cassert>
#include <utility>

namespace coney {
namespace {

// The report is a tombstone, so it leaves the log by itself, and release 0.4.0 ignores it.
std::string key_of_report(std::uint64_t nonce, bool was_accepted) {
  return '\0' + ((was_accepted ? "ended " : "refused ") + std::to_string(nonce));
}

}  // namespace

// ---- the winner ----

void ClaimRaces::begin(const std::string& client_id, std::uint64_t nonce, KeyVersion seen) {
  assert(!races_.contains(client_id));
  table_.claiming.insert(client_id);
  races_.emplace(client_id, Race{nonce, seen});
}

void ClaimRaces::end(const std::string& client_id) {
  assert(races_.contains(client_id));
  table_.claiming.erase(client_id);
  report_end(races_.extract(client_id).mapped().nonce);
}

void ClaimRaces::on_change(std::string_view client_id, const KeyedIndex::Entry* now,
                           const SessionRecord& record) {
  const auto found = races_.find(client_id);
  if (found == races_.end() || found->second.has_won) return;
  Race& race = found->second;
  race.has_won = now && now->version.nonce == race.nonce;
  if (race.has_won) return;
  // A rival that has ended in order has dealt with those before it.
  if (!record.is_connected) race.rivals.clear();
  if (!now || is_same_claim(now->version, race.seen)) return;
  if (!race.rivals.empty() && race.rivals.back().version == now->version) race.rivals.pop_back();
  race.rivals.push_back({now->version, record});
}

void ClaimRaces::end_rivals(const std::string& client_id, const Then& then) {
  for (const Rival& rival : races_.at(client_id).rivals) {
    if (table_.may_be_open(rival.record, rival.version.nonce))
      table_.close_connection(rival.record);
  }
  await_rivals(client_id, table_.shard.uptime() + SessionTable::kForPredecessor, then);
}

bool ClaimRaces::is_reported(const Rival& rival, bool was_accepted) const {
  return table_.log->index().entries().contains(key_of_report(rival.version.nonce, was_accepted));
}

void ClaimRaces::await_rivals(const std::string& client_id, std::uint64_t uptime,
                              const Then& then) {
  std::vector<Rival>& rivals = races_.at(client_id).rivals;
  std::erase_if(rivals, [this](const Rival& rival) { return is_reported(rival, false); });
  const auto is_open = [this](const Rival& rival) {
    return table_.may_be_open(rival.record, rival.version.nonce) && !is_reported(rival, true);
  };
  if (table_.shard.uptime() < uptime && std::ranges::any_of(rivals, is_open)) {
    const auto again = [this, client_id, uptime, then](bool /*is_current*/) {
      await_rivals(client_id, uptime, then);
    };
    return table_.after(SessionTable::kLookAgain, [this, again] { table_.log->catch_up(again); });
  }
  std::vector<Rival> ended = std::exchange(rivals, {});
  then(ended.empty() ? std::nullopt : std::optional(std::move(ended.back())));
}

// ---- the loser ----

void ClaimRaces::on_displaced(std::string_view client_id, std::uint64_t nonce) {
  if (!table_.shard.is_in_cluster()) return;
  displaced_.emplace(nonce, client_id);
  table_.after(0, [this, nonce] { report_end(nonce); });  // The log is on the stack.
}

// This node may learn of the displacement only after the release.
void ClaimRaces::on_released(std::uint64_t nonce, bool was_accepted) {
  if (!was_accepted && table_.shard.is_in_cluster() && refused_.insert(nonce).second)
    table_.after(2 * SessionTable::kForPredecessor, [this, nonce] { refused_.erase(nonce); });
  report_end(nonce);
}

// A claim that is still under way may be deleting the session's queues.
void ClaimRaces::report_end(std::uint64_t nonce) {
  const auto displaced = displaced_.find(nonce);
  if (displaced == displaced_.end() || table_.holders.contains(nonce)) return;
  const auto race = races_.find(displaced->second);
  if (race != races_.end() && race->second.nonce == nonce) return;
  displaced_.erase(displaced);
  if (!table_.shard.is_ending())
    table_.log->write({key_of_report(nonce, !refused_.contains(nonce))}, [] {});
}

}  // namespace coney
