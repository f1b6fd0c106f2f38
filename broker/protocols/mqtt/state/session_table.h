#pragma once
// What the parts of a SessionStore share: the log with the sessions' records, and this node's
// connections that hold or want a client id. Used on the shard of the MqttService.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>

#include "broker/protocols/mqtt/state/keyed_log.h"
#include "broker/protocols/mqtt/state/node_watch.h"
#include "broker/protocols/mqtt/state/session_record.h"
#include "broker/protocols/mqtt/state/share_counts.h"

namespace coney {

// The reason with which the store closes a connection.
inline constexpr std::string_view kTakenOver = "another connection has taken over the MQTT session";

// The log's other keys belong to Wills, ClaimRaces, ShareCounts and Repetitions. They begin with
// NUL, which no client id contains.
inline bool is_client_id(std::string_view key) {
  return !key.starts_with('\0');
}

// A claim owns four nonces, from its own upwards. The records of its ending have the second, and
// those of its expired session the fourth. So each wins against late records of the earlier steps,
// and loses against any later claim.
inline KeyVersion version_of_ending(KeyVersion claim, bool has_expired) {
  return {claim.epoch, has_expired ? ((claim.nonce - 2) | 3) + 2 : claim.nonce | 1};
}

inline bool is_same_claim(KeyVersion one, KeyVersion other) {
  return version_of_ending(one, true) == version_of_ending(other, true);
}

// Returns the defaults for null.
SessionRecord record_of(const KeyedIndex::Entry* entry);

struct SessionTable {
  // The milliseconds for which a claim waits for another connection's end, and between its looks.
  static constexpr std::uint64_t kForPredecessor = 2000, kLookAgain = 5;
  static constexpr std::uint64_t kForClaim = 9000;  // A claim is answered by then.
  static constexpr std::uint64_t kHeldUp = 400;  // A step that takes longer may have met a pause.

  // A connection of this node that has claimed a client id and has not released it.
  struct Holder {
    std::string client_id;
    std::uint64_t epoch = 0;  // Is 0 until the claim is granted.
    bool has_new_session = false;
  };

  SessionTable(Shard& its_shard, const std::string& its_vhost, KeyedLog::Observer observer);

  const KeyedIndex::Entry* entry_of(std::string_view key) const { return log->index().find(key); }
  std::optional<SessionRecord> find(const std::string& client_id) const;
  bool wins(const std::string& client_id, KeyVersion version) const;
  void write(const std::string& client_id, KeyVersion version, const SessionRecord& record,
             std::function<void()> then) const;

  // Whether the record's connection, whose claim has this nonce, can still end in order.
  bool may_be_open(const SessionRecord& record, std::uint64_t nonce) const;
  // Closes the record's connection with kTakenOver, on any node.
  void close_connection(const SessionRecord& record) const;

  // With both, `step` runs only if the store still exists.
  std::function<void()> if_alive(std::function<void()> step) const;
  void after(std::uint64_t milliseconds, std::function<void()> step) const;

  Shard& shard;
  const std::string vhost;
  const std::shared_ptr<KeyedLog> log;  // Nobody else owns it.
  NodeWatch nodes;
  ShareCounts shares;
  std::unordered_map<std::uint64_t, Holder> holders;  // By nonce.
  std::set<std::string> claiming;                     // The client ids with a claim under way.
};

}  // namespace coney
