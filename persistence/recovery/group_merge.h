#pragma once
// The groups of replicated queues while the log is read: what their entries say of messages is
// handed on once it is known to be committed, in the place where the log would say it of a queue
// without a group. Pure.

#include <unordered_map>

#include "persistence/groups/group_recovery.h"
#include "persistence/groups/publish_sessions.h"
#include "persistence/groups/queue_operations.h"
#include "persistence/log/log_reader.h"
#include "persistence/stored_ids.h"

namespace coney {

class GroupMerge {
 public:
  // `queues`: what the messages go to.
  explicit GroupMerge(LogVisitor& queues) : queues_(queues) {}

  void take(StoredQueueId group, GroupRecord record);
  // The log speaks of the queue itself, so it has left its group.
  void leave(StoredQueueId queue) {
    if (!groups_.empty() && !applying_) end(stored_queue(queue));
  }
  // The node is another member from here on. It has the messages that it had, and a part only in
  // the groups that no other node has a part in.
  void forget_others();
  // Applies also the entries that are not known to be committed.
  void commit_all();
  // What members begin with. Their queues have all that the log knows to be committed.
  std::unordered_map<StoredQueueId, GroupStart> finish();

 private:
  struct Group {
    GroupRecovery recovery;
    PublishSessions sessions;
    HorizonOperation horizon;            // The last one.
    bool has_retention_records = false;  // since the last snapshot began
    bool is_copying = false;             // Copied operations have followed the last promise.
    bool is_closed = false;
  };

  void end(StoredQueueId queue);
  void commit(StoredQueueId id, Group& group, RaftIndex up_to);
  void apply(StoredQueueId id, Group& group, std::string_view operations);
  void apply(StoredQueueId id, const PublishOperation& publish);
  void apply(StoredQueueId, const RefuseOperation&) {}
  void apply(StoredQueueId id, const SettleOperation& settle);
  void apply(StoredQueueId id, const ReturnOperation& given_back);
  void apply(StoredQueueId id, const StateOperation& state);
  void apply(StoredQueueId id, const HorizonOperation& horizon) { groups_[id].horizon = horizon; }
  void apply(StoredQueueId id, const RetentionOperation& retention);
  void apply(StoredQueueId id, const AnnotateOperation& annotate);
  void apply(StoredQueueId, const AcceptOperation&) {}
  void apply(StoredQueueId id, const TrackOperation& track) { queues_.track(id, track); }
  void apply(StoredQueueId id, const CloseOperation&) { groups_[id].is_closed = true; }

  LogVisitor& queues_;
  std::unordered_map<StoredQueueId, Group> groups_;
  bool applying_ = false;
};

}  // namespace coney
