#pragma once
// Settles races between claims of one client id on different nodes. Used on the shard of the
// MqttService.
//
// Two nodes can decide on the same record, and both write a claim. If the lower version reaches the
// log first, its node may grant it before the higher version displaces it. The two connections must
// not work on the session's queues at once, so the winner waits until that rival has ended. The
// rival's own records can no longer win, so its node reports the end under a key of its own.

#include <cstdint>
#include <functional>
#include <optional>
#include <unordered_map>
#include <unordered_set>

#include "broker/mqtt_state/session_table.h"

namespace coney {

class ClaimRaces {
 public:
  explicit ClaimRaces(SessionTable& table) : table_(table) {}

  // This node is about to write a claim, which has decided on the record with the version `seen`.
  void begin(std::uint64_t nonce, KeyVersion seen);
  // Follows the write. Closes the claim's rival, if it has one, and waits for its end for at most
  // SessionTable::kForPredecessor. `then` learns whether the claim has been displaced in turn.
  void settle(std::uint64_t nonce, std::function<void(bool is_displaced)> then);

  // A record with the version `winner` has replaced that of another claim's open connection.
  void on_displaced(KeyVersion loser, const SessionRecord& record, KeyVersion winner);
  // The claim has left SessionTable::holders.
  void on_released(std::uint64_t nonce) { report_end(nonce); }

 private:
  struct Rival {
    std::uint64_t nonce = 0;
    SessionRecord record;
  };
  struct Race {
    KeyVersion seen;
    std::optional<Rival> rival{};
    std::uint64_t waits_until = 0;  // An uptime.
    std::function<void(bool)> then{};
  };

  bool awaits_rival(const Race& race) const;
  void look(std::uint64_t nonce);
  void report_end(std::uint64_t nonce);

  SessionTable& table_;
  std::unordered_map<std::uint64_t, Race> races_;  // By nonce, from begin() until it is settled.
  std::unordered_set<std::uint64_t> displaced_;  // This node's claims, until their end is reported.
};

}  // namespace coney
