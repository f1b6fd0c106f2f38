#include "broker/mqtt_state/claim_races.h"

#include <cassert>
#include <string>
#include <utility>

namespace coney {
namespace {

// The report is a tombstone, so it leaves the log by itself, and release 0.4.0 ignores it.
std::string key_of_end(std::uint64_t nonce) {
  return '\0' + ("ended " + std::to_string(nonce));
}

}  // namespace

void ClaimRaces::begin(std::uint64_t nonce, KeyVersion seen) {
  assert(!races_.contains(nonce));
  races_.emplace(nonce, Race{seen});
}

// A claim has already waited for the connection in the record that it has decided on.
void ClaimRaces::on_displaced(KeyVersion loser, const SessionRecord& record, KeyVersion winner) {
  if (!table_.shard.is_in_cluster()) return;
  if (const auto race = races_.find(winner.nonce);
      race != races_.end() && race->second.seen != loser)
    race->second.rival = Rival{loser.nonce, record};
  if (!table_.nodes.is_own(record.node)) return;
  displaced_.insert(loser.nonce);
  table_.after(0, [this, loser] { report_end(loser.nonce); });  // The log is on the stack.
}

void ClaimRaces::settle(std::uint64_t nonce, std::function<void(bool)> then) {
  Race& race = races_.at(nonce);
  race.then = std::move(then);
  race.waits_until = table_.shard.uptime() + SessionTable::kForPredecessor;
  if (race.rival) table_.close_connection(race.rival->record);
  look(nonce);
}

bool ClaimRaces::awaits_rival(const Race& race) const {
  return race.rival && table_.shard.uptime() < race.waits_until &&
         table_.may_be_open(race.rival->record, race.rival->nonce) &&
         !table_.log->index().entries().contains(key_of_end(race.rival->nonce));
}

void ClaimRaces::look(std::uint64_t nonce) {
  if (awaits_rival(races_.at(nonce))) {
    return table_.after(SessionTable::kLookAgain, [this, nonce] {
      table_.log->catch_up([this, nonce](bool /*is_current*/) { look(nonce); });
    });
  }
  const auto race = races_.extract(nonce);
  race.mapped().then(displaced_.contains(nonce));
  report_end(nonce);
}

// A claim that still waits for its own rival has not ended, so a winner waits for the whole chain.
void ClaimRaces::report_end(std::uint64_t nonce) {
  if (table_.holders.contains(nonce) || races_.contains(nonce)) return;
  if (displaced_.erase(nonce) != 0 && !table_.shard.is_ending())
    table_.log->write({key_of_end(nonce)}, [] {});
}

}  // namespace coney
