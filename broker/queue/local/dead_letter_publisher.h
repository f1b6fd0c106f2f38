#pragma once
// Sends a queue's dead letters to the queues that the dead letter exchange routes them to, on any
// shard. A dead letter that is on disk stays in its queue until all targets have logged it, so a
// crash may duplicate it but cannot lose it. At-least-once dead letters are kept separately; see
// pending_letters.h. Used on the queue's shard.

#include <cstdint>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

#include "broker/ids.h"
#include "broker/queue/core/queue_core.h"
#include "broker/queue/interfaces/queue_host.h"
#include "broker/queue/interfaces/queue_journal.h"
#include "broker/queue/local/pending_letters.h"
#include "persistence/definitions/records.h"

namespace coney {

class QueueGroup;
class QueueStorage;

class DeadLetterPublisher {
 public:
  // The queue in which the messages died.
  struct Source {
    QueueHost& host;
    QueueJournal& journal;
    QueueId id;
    const QueueRecord& record;
    QueueCore& core;
    QueueStorage* letters;  // Stores the pending dead letters. Null: they are only in memory.
    QueueGroup* group;      // Null: the queue is not replicated.
    std::uint64_t now;      // Milliseconds of QueueHost::uptime(), like all times in this class.
  };

  // Accepts a dead letter from the core. A call of send() follows.
  void take(DeadLetter letter) { letters_.push_back(std::move(letter)); }
  // The at-least-once dead letters, which are kept even after the strategy has changed. May be
  // null.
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
  void keep(const Source& from, const DeadLetter& letter);
  void release_when_synced(const Source& from, QueuePosition position);
  void send_pending(const Source& from);
  bool must_pause(const Source& from);
  void send_once(const Source& from, const DeadLetter& letter);

  std::vector<DeadLetter> letters_;
  // The number of answers that are missing.
  std::unordered_map<QueuePosition, std::uint32_t> unanswered_;
  std::unique_ptr<PendingLetters> pending_;
  bool awaits_changes_ = false;     // Waits for a change of the topology.
  std::uint64_t paused_until_ = 0;  // The pause lets the log catch up. 0: there is no pause.
  std::vector<QueueId> turned_away_;
};

}  // namespace coney
