#pragma once
// Counts the sessions of each shared subscription of a vhost, and deletes the queue of one that has
// none left. Used on the shard of the MqttService.
//
// A deletion may take effect much later, when the subscription has a session again. So a node first
// writes a mark into the sessions' log. The mark *retires* the queue if the subscription has no
// session at that place in the log. A later session deletes a retired queue, and declares a new
// one. Release 0.4.0 ignores marks.
//
// A node that reads the whole log cannot tell what the count was at an earlier mark. Such a mark is
// *doubtful*, and no session joins through this node until one of these settles it:
// - The queue is gone, or a new mark retires it.
// - A node that has counted at the mark writes a *denial*, which says that the queue stays.
// - No such node acts in time, so this node writes the denial. That also ends a retirement, so a
//   denial counts only after the deadline of any deletion that began before it.

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/protocols/mqtt/state/session_record.h"
#include "broker/queue/core/message_lane.h"
#include "persistence/stored_ids.h"

namespace coney {

struct CatalogQueue;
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
  // The whole log has been read.
  void on_reload();

  // Deletes the queues of those of these subscriptions that have no session.
  // REQUIRES: the counts are current.
  void clean_up(const Shares& left, std::function<void()> then);
  // Call this before a record with these subscriptions is written, which would void a new mark.
  void repeat_doubtful_marks(const Shares& joined);
  // Calls `then` when none of these subscriptions has a retired queue or a doubtful mark.
  // REQUIRES: this node has read a record with them.
  void make_room(const Shares& joined, std::function<void()> then);
  // The node that a session has left may have failed to clean up. REQUIRES: as in clean_up().
  void clean_up_overdue();
  bool has_unused() const { return !unused_.empty() || !retired_.empty() || !doubtful_.empty(); }

 private:
  using Marked = std::pair<std::string, StoredQueueId>;  // A filter and one of its queues.
  struct Mark {
    QueuePosition position = 0;
    // The uptimes at which this node deletes a retired queue, at which it denies the mark for a
    // session that waits, and at which it has first seen a denial.
    std::uint64_t deletes_at = 0, denies_at = 0, denied_at = UINT64_MAX;
  };

  const CatalogQueue* queue_of(const std::string& filter) const;
  void deny(const Marked& queue, QueuePosition mark);
  bool is_denied(const Marked& queue, QueuePosition mark) const;
  void doubt(const Marked& queue, QueuePosition mark);
  void settle_doubts();
  void await_room(const std::string& filter, const std::function<void()>& then);
  void retire(const std::string& filter, const std::function<void()>& then);
  void delete_retired(const std::string& filter,
                      std::optional<std::chrono::steady_clock::time_point> deadline,
                      const std::function<void()>& then);

  SessionTable& table_;
  std::map<std::string, std::size_t> counts_;
  std::map<std::string, std::uint64_t> unused_;  // The uptime of the next attempt, by filter.
  std::map<Marked, Mark> retired_, doubtful_;
};

}  // namespace coney
