#pragma once
// Sends a queue's dead letters on their way: to the queues that the dead letter exchange routes
// them to, on whatever shard those live. A letter that the disk has stays in its queue until all of
// them have it in the log, so that a crash loses none; it may then come twice. Letters that must
// arrive have a place of their own: pending_letters.h. Used on the queue's shard.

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
  // The queue in which they died.
  struct Source {
    QueueHost& host;
    QueueJournal& journal;
    QueueId id;
    const QueueRecord& record;
    QueueCore& core;
    QueueStorage* letters;  // what the disk has of pending letters; null: they are in memory alone
    QueueGroup* group;      // Null: the queue is not replicated.
    std::uint64_t now;      // milliseconds of QueueHost::uptime(), here as in all that follows
  };

  // Takes a letter out of the core; send() follows.
  void take(DeadLetter letter) { letters_.push_back(std::move(letter)); }
  // Some must arrive, or did not have to once: those are kept.
  PendingLetters* pending() { return pending_.get(); }
  PendingLetters& make_pending();

  // Sends what was taken, and what is to be sent again.
  void send(const Source& from);
  // There is more to be sent at once.
  bool has_more(std::uint64_t now) const {
    return !letters_.empty() || (pending_ && paused_until_ == 0 && pending_->has_next(now));
  }
  // `by` has answered.
  void arrived(QueueCore& core, QueuePosition position, QueueId by, bool accepted,
               std::uint64_t now);
  // What did not arrive may do so now.
  void try_again();
  // Another replica leads now, and sends what has not left the queue.
  void start_over();
  // When something is to be sent again; nullopt: nothing is.
  std::optional<std::uint64_t> next_retry() const;

  // ---- letters of other queues that this one had no room for ----
  void turn_away(QueueId source);
  bool has_turned_away() const { return !turned_away_.empty(); }
  void tell_of_room(QueueHost& host);

 private:
  void keep(const Source& from, DeadLetter letter);
  void send_pending(const Source& from);
  bool must_pause(const Source& from);
  void send_once(const Source& from, DeadLetter letter);

  std::vector<DeadLetter> letters_;
  std::unordered_map<QueuePosition, std::uint32_t> unanswered_;  // answers to come
  std::unique_ptr<PendingLetters> pending_;
  bool awaits_changes_ = false;     // of the topology
  std::uint64_t paused_until_ = 0;  // until the log has caught up; 0: it has
  std::vector<QueueId> turned_away_;
};

}  // namespace coney
