#pragma once
// What follows the end of a connection: the will, the expiry, and the deletion of queues. It is
// done from the session's record alone, so any node can do it for a node that is gone. Lives in its
// SessionStore.
//
// Each node keeps its own timers, on its monotonic clock, from the moment at which it learns of the
// end. The connection's node acts first. The other nodes act in turn if the record still asks for
// it, so a will is published at least once.

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "broker/protocols/mqtt/state/session_table.h"
#include "broker/protocols/mqtt/state/wills.h"

namespace coney {

class SessionEndings {
 public:
  // The arguments outlive it.
  SessionEndings(SessionTable& table, Wills& wills)
      : table_(table), shard_(table.shard), wills_(wills) {}

  // The connection that has stored this version has ended, and `record` is what it knew last.
  void begin(const std::string& client_id, KeyVersion version, SessionRecord record);
  // The record has changed, on any node. `entry` is null if it is gone.
  void watch(const std::string& client_id, const KeyedIndex::Entry* entry,
             const SessionRecord& record);
  // A node has gone or has come back.
  void watch_all();
  void do_due_duties();

  // The client id has a record, but no connection.
  bool has_ended(const std::string& client_id) const { return ended_.contains(client_id); }
  // This node is working on that record.
  bool is_ending(const std::string& client_id) const { return ending_.contains(client_id); }
  std::uint64_t seconds_since_end(const std::string& client_id) const;

 private:
  struct Ended {
    std::uint64_t epoch = 0;
    std::uint64_t since = 0;  // The uptime at which this node has learnt of the end.
    std::uint64_t due = UINT64_MAX;
  };
  struct Ending;
  using EndingPtr = std::shared_ptr<Ending>;

  bool is_orphan(const SessionRecord& record, KeyVersion version) const;
  void schedule(const std::string& client_id, Ended& ended, std::uint64_t due);
  std::uint64_t next_ending(const SessionRecord& record, std::uint64_t since) const;
  std::uint64_t next_duty(const std::string& client_id, const SessionRecord& record,
                          std::uint64_t since) const;
  void do_duty(const std::string& client_id);
  void begin_ending(const EndingPtr& ending);
  bool still_wins(const Ending& ending) const;
  void publish_due_will(const EndingPtr& ending);
  void store_ending(const EndingPtr& ending);
  void delete_queues(const EndingPtr& ending, KeyVersion version,
                     const std::vector<const CatalogQueue*>& queues);
  void end_ending(const EndingPtr& ending);

  SessionTable& table_;
  Shard& shard_;
  Wills& wills_;
  std::unordered_map<std::string, std::weak_ptr<Ending>> ending_;
  std::unordered_map<std::string, Ended> ended_;
  std::set<std::pair<std::uint64_t, std::string>> duties_;  // Ended::due and the client id.
};

}  // namespace coney
