#pragma once
// Keeps the lineages of the messages with QoS 2 that were routed again. A session's record has only
// its last repetitions, and ends with its session, but their copies may wait in a subscriber's
// backlog for longer. Lives in a SessionStore.
//
// Each lineage gets an entry of its own in the sessions' log, in front of the first record that has
// it. Release 0.4.0 takes such an entry for an empty will, and removes it.

#include <cstdint>
#include <set>
#include <string_view>
#include <utility>

#include "broker/protocols/mqtt/state/open_tokens.h"
#include "broker/protocols/mqtt/state/session_table.h"

namespace coney {

class Repetitions {
 public:
  static constexpr std::size_t kMostKept = 16'384;

  Repetitions(SessionTable& table, OpenTokens& tokens) : table_(table), tokens_(tokens) {}

  static bool owns(std::string_view key);
  // Gets each change of a key that it owns, like a KeyedLog::Observer.
  void on_change(std::string_view key, const KeyedIndex::Entry* before,
                 const KeyedIndex::Entry* now);
  // Call this before a connection's record is written.
  void store_new_ones(const SessionRecord& record);
  // Removes the oldest entries beyond kMostKept.
  void tick();
  std::size_t count() const { return by_age_.size(); }

 private:
  SessionTable& table_;
  OpenTokens& tokens_;
  std::set<std::pair<QueuePosition, std::uint64_t>> by_age_;  // The lineages that the log has.
  std::size_t storing_ = 0, removing_ = 0;                    // The writes that are under way.
};

}  // namespace coney
