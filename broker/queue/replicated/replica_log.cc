#include "broker/queue/replicated/replica_log.h"

#include <cassert>
#include <utility>
#include <variant>

namespace coney {

void ReplicaLog::write(const GroupRecord& record) {
  queue_.journal().log().group(queue_.stored_id(), record);
  if (!turns_.empty() && turns_.back().number == queue_.journal().turn()) return;
  turns_.push_back({queue_.journal().turn(), records_});
  queue_.journal().tell_when(Durability::kFsync, queue_.id());
}

void ReplicaLog::write_copied(const Payload& messages) {
  write(EntryRecord{0, 0, {0, RaftEntry::Kind::kCopied, messages}});
}

void ReplicaLog::write_output(const RaftOutput& output, RaftIndex applied) {
  for (const GroupRecord& record : output.records) {
    const auto* entry = std::get_if<EntryRecord>(&record);
    if (entry) entry_epochs_.note(entry->index, queue_.journal().epoch(), applied);
    write(record);
  }
  records_ += output.records.size();
  if (!output.records.empty()) turns_.back().records = records_;
}

std::optional<std::uint64_t> ReplicaLog::take_answer(bool durable) {
  assert(!turns_.empty());
  const Turn turn = turns_.front();
  turns_.pop_front();
  if (turn.number < checkpoint_turn_) return std::nullopt;
  failed_ = failed_ || !durable;
  if (failed_) {
    checkpoint_epoch_ = {};  // The checkpoint may be lost too, which leaves only the old log files.
    queue_.journal().retry_soon();
    return std::nullopt;
  }
  assert(turn.records <= records_);
  return turn.records;
}

void ReplicaLog::skip_answer() {
  assert(!turns_.empty());
  turns_.pop_front();
}

void ReplicaLog::restart_count() {
  assert(turns_.empty());
  records_ = 0;
}

bool ReplicaLog::begin_retry() {
  if (!std::exchange(failed_, false)) return false;
  checkpoint_turn_ = queue_.journal().turn();
  return true;
}

}  // namespace coney
