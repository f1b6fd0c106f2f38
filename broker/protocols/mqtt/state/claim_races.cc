#include "broker/protocols/mqtt/state/claim_races.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <charconv>
#include <utility>

namespace coney {
namespace {

// They are in the order of ClaimRaces::End.
constexpr std::array kNamesOfEnds{"ended ", "held ", "left ", "refused "};

// The report is a tombstone, so it leaves the log by itself, and release 0.4.0 ignores it.
std::string key_of_report(std::uint64_t nonce, std::size_t end) {
  return '\0' + (kNamesOfEnds.at(end) + std::to_string(nonce));
}

// A fence is a tombstone too. Its key ends with the nonce.
constexpr std::string_view kFence{"\0fenced ", 8};

std::string key_of_fence(std::uint64_t nonce) {
  return std::string(kFence) + std::to_string(nonce);
}

}  // namespace

// ---- fences ----

void ClaimRaces::fence(std::uint64_t nonce, std::function<void()> then) {
  table_.log->write({key_of_fence(nonce)}, std::move(then));
}

bool ClaimRaces::may_save(const std::string& client_id, KeyVersion version) {
  if (!table_.wins(client_id, version)) return false;
  if (!table_.log->index().entries().contains(key_of_fence(version.nonce))) return true;
  close_fenced(version.nonce);  // A node that reads the whole log again is told of no tombstone.
  return false;
}

void ClaimRaces::on_other_key(std::string_view key) {
  if (!key.starts_with(kFence)) return;
  std::uint64_t nonce = 0;
  std::from_chars(key.data() + kFence.size(), key.data() + key.size(), nonce);
  close_fenced(nonce);
}

// Usually the claim's record closes the connection. If the connection ended before that, both its
// node and the claim would publish its will. So this only acts when the claim has failed.
void ClaimRaces::close_fenced(std::uint64_t nonce) {
  static_assert(SessionTable::kForClaim < KeyedLog::kKeptFor, "the fence has to last until then");
  if (!table_.holders.contains(nonce)) return;
  table_.after(SessionTable::kForClaim, [this, nonce] {
    const auto holder = table_.holders.find(nonce);
    if (holder == table_.holders.end()) return;
    const KeyedIndex::Entry* entry = table_.entry_of(holder->second.client_id);
    if (entry && entry->version.nonce == nonce) table_.close_connection(record_of(entry));
  });
}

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
  if (!now) {  // The claim must not resume a session whose queues have been deleted.
    std::erase_if(race.rivals, [](const Rival& rival) { return !rival.record.is_expired(); });
    return;
  }
  // A rival that has ended in order has dealt with those before it.
  if (!record.is_connected) race.rivals.clear();
  if (is_same_claim(now->version, race.seen) && !record.is_expired()) return;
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

std::optional<ClaimRaces::End> ClaimRaces::reported_end(const Rival& rival) const {
  for (std::size_t n = 0; n != kNamesOfEnds.size(); ++n) {
    if (table_.log->index().entries().contains(key_of_report(rival.version.nonce, n)))
      return static_cast<End>(n);
  }
  return std::nullopt;
}

void ClaimRaces::await_rivals(const std::string& client_id, std::uint64_t uptime,
                              const Then& then) {
  std::vector<Rival>& rivals = races_.at(client_id).rivals;
  std::erase_if(rivals,
                [this](const Rival& rival) { return reported_end(rival) == End::kRefused; });
  const auto is_open = [this](const Rival& rival) {
    return table_.may_be_open(rival.record, rival.version.nonce) && !reported_end(rival);
  };
  if (table_.shard.uptime() < uptime && std::ranges::any_of(rivals, is_open)) {
    const auto again = [this, client_id, uptime, then](bool /*is_current*/) {
      await_rivals(client_id, uptime, then);
    };
    return table_.after(SessionTable::kLookAgain, [this, again] { table_.log->catch_up(again); });
  }
  if (rivals.empty()) return then(std::nullopt);
  Rival last = std::move(rivals.back());
  rivals.clear();
  if (reported_end(last) == End::kWithoutWill) last.record.drop_will();
  if (reported_end(last) == End::kWithHeldWill) last.record.has_held_will = true;
  then(std::move(last));
}

// ---- the loser ----

void ClaimRaces::on_displaced(std::string_view client_id, std::uint64_t nonce) {
  if (!table_.shard.is_in_cluster()) return;
  displaced_.emplace(nonce, client_id);
  table_.after(0, [this, nonce] { report_end(nonce); });  // The log is on the stack.
}

// This node may learn of the displacement only after the release.
void ClaimRaces::on_released(std::uint64_t nonce, const std::optional<SessionRecord>& last) {
  if (!table_.shard.is_in_cluster()) return;
  ends_[nonce] = !last                 ? End::kRefused
                 : last->will.empty()  ? End::kWithoutWill
                 : last->has_held_will ? End::kWithHeldWill
                                       : End::kWithWill;
  table_.after(2 * SessionTable::kForPredecessor, [this, nonce] { ends_.erase(nonce); });
  report_end(nonce);
}

// A claim that is still under way may be deleting the session's queues.
void ClaimRaces::report_end(std::uint64_t nonce) {
  const auto displaced = displaced_.find(nonce);
  if (displaced == displaced_.end() || table_.holders.contains(nonce)) return;
  const auto race = races_.find(displaced->second);
  if (race != races_.end() && race->second.nonce == nonce) return;
  displaced_.erase(displaced);
  if (table_.shard.is_ending()) return;
  const End how = ends_.contains(nonce) ? ends_.at(nonce) : End::kWithWill;
  table_.log->write({key_of_report(nonce, static_cast<std::size_t>(how))}, [] {});
}

}  // namespace coney
