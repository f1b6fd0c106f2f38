#pragma once
// Sends a queue's dead letters to the queues that the dead letter exchange routes them to, on any
// shard. A dead letter that is on disk stays in its queue until all targets have logged it, so a
// crash may duplicate it but cannot lose it. At-least-once dead letters are kept separately; see
// pending_letters.h. Used on the queue's shard.
//
// The letters that their targets have not answered fill a window of bytes. Beyond it, messages
// either stay in the queue (see has_room_to_send()) or join the pending letters. Both are paged. A
// target answers regardless of its own window, so a cycle of queues cannot deadlock.

#include <cstdint>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/core/queue_core.h"
#include "broker/queue/interfaces/queue_host.h"
#include "broker/queue/interfaces/queue_journal.h"
#include "broker/queue/local/pending_letters.h"
#include "persistence/definitions/records.h"

namespace coney {

class QueueGroup;
class QueueLanes;

class DeadLetterPublisher {
 public:
  // The queue in which the messages died.
  struct Source {
    QueueHost& host;
    QueueJournal& journal;
    QueueId id;
    const QueueRecord& record;
    QueueCore& core;
    QueueLanes& lanes;
    QueueGroup* group;  // Null: the queue is not replicated.
    std::uint64_t now;  // Milliseconds of QueueHost::uptime(), like all times in this class.
  };

  // Accepts a dead letter from the core. A call of send() follows.
  void take(DeadLetter letter);
  // Whether another letter could go straight to its targets, or else to the pending letters.
  bool has_room_to_send(const QueueJournal& journal) const;
  bool has_room_to_keep(const QueueJournal& journal) const;
  bool awaits_answers() const { return !unanswered_.empty() || (pending_ && pending_->has_out()); }
  // May be null.
  PendingLetters* pending() { return pending_.get(); }
  PendingLetters& make_pending();

  // Sends the dead letters from take(), and those that are due for a retry.
  void send(const Source& from);
  // Whether more dead letters can be sent immediately.
  bool has_more(std::uint64_t now) const {
    return !letters_.empty() || (pending_ && paused_until_ == 0 && pending_->has_next(now));
  }
  // The target queue `by` has answered.
  void arrived(QueueCore& core, QueuePosition position, QueueId by, bool accepted,
               std::uint64_t now);
  // Retries the dead letters that could not be delivered, because that may be possible now.
  void try_again();
  // Another replica leads now, and sends the dead letters that have not left the queue.
  void start_over();
  // The time of the next retry, or nullopt if there is nothing to retry.
  std::optional<std::uint64_t> next_retry() const;

  // ---- dead letters of other queues that this queue had no room for ----
  void turn_away(QueueId source);
  bool has_turned_away() const { return !turned_away_.empty(); }
  void tell_of_room(QueueHost& host);

 private:
  struct Unanswered {
    std::size_t answers = 0;
    std::uint64_t memory = 0;
    bool awaits_log = false;  // The log answers, and not a target.
  };

  void keep(const Source& from, const DeadLetter& letter);
  void release_when_synced(const Source& from, const DeadLetter& letter);
  void send_pending(const Source& from);
  bool must_pause(const Source& from);
  void report_absent_target(const Source& from);
  void send_once(const Source& from, const DeadLetter& letter);

  std::vector<DeadLetter> letters_;
  std::unordered_map<QueuePosition, Unanswered> unanswered_;
  // The memory of letters_, and of the two kinds in unanswered_.
  std::uint64_t taken_memory_ = 0, sent_memory_ = 0, unsynced_memory_ = 0;
  // Identifies a letter that the queue does not keep. No lane reaches these positions.
  QueuePosition last_ticket_ = at_level(1, 0) / 2;
  std::unique_ptr<PendingLetters> pending_;
  std::uint64_t silent_until_ = 0;  // See report_absent_target().
  bool awaits_changes_ = false;     // Waits for a change of the topology.
  std::uint64_t paused_until_ = 0;  // The pause lets the log catch up. 0: there is no pause.
  std::vector<QueueId> turned_away_;
};

}  // namespace coney
