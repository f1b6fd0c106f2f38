#pragma once
// Writes a replica's records to the node's log, and knows which of them are on disk. The journal
// answers once for each turn with records, in order. Used on the queue's shard.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "broker/queue/interfaces/queue.h"
#include "broker/queue/replicated/entry_epochs.h"
#include "broker/replication/raft_group.h"
#include "persistence/groups/group_records.h"

namespace coney {

class ReplicaLog {
 public:
  explicit ReplicaLog(Queue& queue) : queue_(queue) {}

  // Only these records count for take_answer(). `applied` is the last applied entry.
  void write_output(const RaftOutput& output, RaftIndex applied);
  void write(const GroupRecord& record);
  // Writes messages that are in no Raft entry.
  void write_copied(const Payload& messages);
  // The entry was written in this epoch, or in a later one.
  LogEpoch epoch_of(RaftIndex index) const { return entry_epochs_.of(index); }

  std::size_t unanswered() const { return turns_.size(); }
  // Returns how many of Raft's records are on disk, or nullopt if a write has failed or the answer
  // is outdated. REQUIRES: unanswered() != 0
  std::optional<std::uint64_t> take_answer(bool durable);
  // REQUIRES: unanswered() != 0
  void skip_answer();
  // A new RaftGroup counts its records from zero. REQUIRES: unanswered() == 0
  void restart_count();

  bool has_failed() const { return failed_; }
  // Returns true if a write had failed. A checkpoint must then follow in this turn.
  bool begin_retry();
  void note_checkpoint() { checkpoint_epoch_ = queue_.journal().epoch(); }
  LogEpoch checkpoint_epoch() const { return checkpoint_epoch_; }

 private:
  // The records that were handed to the log in one turn of the journal.
  struct Turn {
    std::uint64_t number = 0;
    std::uint64_t records = 0;  // Includes the records of all earlier turns.
  };

  Queue& queue_;
  std::deque<Turn> turns_;  // The turns that are not on disk yet.
  std::uint64_t records_ = 0;
  EntryEpochs entry_epochs_;
  LogEpoch checkpoint_epoch_{};        // All necessary records are in this epoch or in later ones.
  std::uint64_t checkpoint_turn_ = 0;  // The log's answers for earlier turns are ignored.
  bool failed_ = false;                // A write has failed, so a checkpoint is needed.
};

}  // namespace coney
