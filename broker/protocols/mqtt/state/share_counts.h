#pragma once
// Counts the sessions of each shared subscription of a vhost, and deletes the queue of one that has
// none left. Used on the shard of the MqttService.
//
// A deletion may take effect much later, when the subscription has a session again. So a node first
// writes a mark into the sessions' log. The mark *retires* the queue if the subscription has no
// session at that place in the log. A later session deletes a retired queue, and declares a new
// one. Release 0.4.0 ignores marks, and so does a node that has to read the whole log again.

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/protocols/mqtt/state/session_record.h"
#include "persistence/stored_ids.h"

namespace coney {

struct SessionTable;

class ShareCounts {
 public:
  using Shares = std::vector<SharedSubscription>;

  // The table owns it.
  explicit ShareCounts(SessionTable& table) : table_(table) {}

  // A session's record has changed, on any node.
  void change(const Shares& before, const Shares& now);
  // Gets each key that has changed and is no client id.
  void on_other_key(std::string_view key);

  // Deletes the queues of those of these subscriptions that have no session.
  // REQUIRES: the counts are current.
  void clean_up(const Shares& left, std::function<void()> then);
  // Calls `then` when none of these subscriptions has a retired queue.
  // REQUIRES: this node has read a record with them.
  void make_room(const Shares& joined, std::function<void()> then);
  // The node that a session has left may have failed to clean up. REQUIRES: as in clean_up().
  void clean_up_overdue();
  bool has_unused() const { return !unused_.empty() || !retired_.empty(); }

 private:
  using Retired = std::pair<std::string, StoredQueueId>;  // A filter and one of its queues.

  void retire(const std::string& filter, const std::function<void()>& then);
  void delete_retired(const std::string& filter, std::function<void()> then);

  SessionTable& table_;
  std::map<std::string, std::size_t> counts_;
  // Both have the uptime at which to try again.
  std::map<std::string, std::uint64_t> unused_;  // By filter.
  std::map<Retired, std::uint64_t> retired_;
};

}  // namespace coney
