#pragma once
// Settles races between claims of one client id on different nodes. Used on the shard of the
// MqttService.
//
// Two nodes can decide on the same record, and both write a claim. If the lower version reaches the
// log first, its node may grant it before the higher version displaces it. That rival is then the
// winner's true predecessor, so the winner waits for its end and decides again. The rival's own
// records can no longer win, so its node reports the end under a key of its own.
// An ending that marks the session as expired is a rival too, because it deletes the queues.
//
// A node that has to read the whole log again sees only the last record, and so misses the rivals.
//
// A predecessor that has not ended may still save between a claim's decision and its write. So the
// claim first writes a *fence*, and decides after that. A save that follows the fence in the log is
// never answered. Release 0.4.0 ignores fences, so a claim can miss the last saves of such a node.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "broker/protocols/mqtt/state/session_table.h"

namespace coney {

class ClaimRaces {
 public:
  // Another claim whose record has won between a claim's decision and its write. The record has all
  // that the rival's client was told, because an answer waits until its record has won.
  struct Rival {
    KeyVersion version;
    SessionRecord record;
  };
  using Then = std::function<void(std::optional<Rival>)>;

  explicit ClaimRaces(SessionTable& table) : table_(table) {}

  // `nonce` is that of the predecessor. `then` runs when this node has read the fence.
  void fence(std::uint64_t nonce, std::function<void()> then);
  // Whether this node's connection may store its record and rely on that.
  bool may_save(const std::string& client_id, KeyVersion version);
  // Gets each key that has changed and is no client id.
  void on_other_key(std::string_view key);

  // A claim is in SessionTable::claiming between these calls. It has decided on the version `seen`.
  void begin(const std::string& client_id, std::uint64_t nonce, KeyVersion seen);
  void end(const std::string& client_id);

  // The claim's record has won, at least for a while, so other nodes may have read it.
  bool has_won(const std::string& client_id) const { return races_.at(client_id).has_won; }
  bool has_rivals(const std::string& client_id) const {
    return !races_.at(client_id).rivals.empty();
  }
  // Closes the rivals, waits for their ends for at most SessionTable::kForPredecessor, and forgets
  // them. `then` gets the last one whose client may have been accepted.
  void end_rivals(const std::string& client_id, const Then& then);

  // Gets each change of a session's record, like a KeyedLog::Observer.
  void on_change(std::string_view client_id, const KeyedIndex::Entry* now,
                 const SessionRecord& record);
  // Another claim has replaced the record of this node's open connection.
  void on_displaced(std::string_view client_id, std::uint64_t nonce);
  // The claim has left SessionTable::holders. `last` is as in SessionStore::release().
  void on_released(std::uint64_t nonce, const std::optional<SessionRecord>& last);

 private:
  // How a connection has ended. With kRefused, its client was never accepted.
  enum class End : std::uint8_t { kWithWill, kWithHeldWill, kWithoutWill, kRefused };
  struct Race {
    std::uint64_t nonce = 0;
    KeyVersion seen;
    std::vector<Rival> rivals{};  // In the order of the log.
    bool has_won = false;
  };

  void close_fenced(std::uint64_t nonce);
  std::optional<End> reported_end(const Rival& rival) const;
  void await_rivals(const std::string& client_id, std::uint64_t uptime, const Then& then);
  void report_end(std::uint64_t nonce);

  SessionTable& table_;
  std::map<std::string, Race, std::less<>> races_;  // By client id.
  // The client ids of this node's displaced claims by nonce, until their ends are reported.
  std::unordered_map<std::uint64_t, std::string> displaced_;
  std::unordered_map<std::uint64_t, End> ends_;  // Of the claims that were released lately.
};

}  // namespace coney
