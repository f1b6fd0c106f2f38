#include "persistence/recovery/group_merge.h"

#include <algorithm>
#include <cassert>
#include <utility>

namespace coney {
namespace {

PositionRange range_of(QueuePosition first, std::uint64_t count) {
  assert(count != 0);  // OperationReader refuses an empty range.
  const QueuePosition place = place_of(first);
  return {place, place + count - 1};
}

}  // namespace

void GroupMerge::take(StoredQueueId id, GroupRecord record) {
  assert(!applying_);
  Group& group = groups_[id];
  const auto* entry = std::get_if<EntryRecord>(&record);
  if (entry && entry->entry.kind == RaftEntry::Kind::kCopied) {
    group.is_copying = static_cast<bool>(entry->entry.payload);
    if (entry->entry.payload) return apply(id, group, *entry->entry.payload);
    // Messages that the member had then may stay, though its group gets a whole state.
    commit(id, group, entry->commit);
    return group.recovery.take(record);
  }
  if (entry) {
    // What is missing in front of it has left the log, or is damaged: the group went on after it.
    const bool gap = entry->index > group.recovery.last() + 1;
    commit(id, group, gap ? group.recovery.last() : entry->commit);
    group.recovery.take(record);
    return commit(id, group, entry->commit);
  }
  const auto* state = std::get_if<SnapshotRecord>(&record);
  if (state) commit(id, group, state->snapshot.index);
  group.recovery.take(record);
  if (!state || !state->snapshot.state) return;
  encoding::Cursor bytes(*state->snapshot.state);
  group.sessions = PublishSessions::read(bytes);
  group.horizon = {};
  group.has_retention_records = group.is_closed = false;
  queues_.forget_tracking(id);
  apply(id, group, bytes.bytes(bytes.left()));
}

void GroupMerge::commit(StoredQueueId id, Group& group, RaftIndex up_to) {
  while (const auto entry = group.recovery.next_committed(up_to)) {
    if (entry->kind == RaftEntry::Kind::kOperations && entry->payload)
      apply(id, group, *entry->payload);
  }
}

// A log that no other member has is all committed.
void GroupMerge::end(StoredQueueId queue) {
  assert(!applying_);  // The group that is being applied must stay.
  const auto group = groups_.find(queue);
  if (group == groups_.end()) return;
  commit(queue, group->second, group->second.recovery.last());
  groups_.erase(group);
}

void GroupMerge::forget_others() {
  std::erase_if(groups_, [](const auto& each) { return !each.second.recovery.is_alone(); });
}

void GroupMerge::commit_all() {
  for (auto& [id, group] : groups_) commit(id, group, group.recovery.last());
}

std::unordered_map<StoredQueueId, GroupStart> GroupMerge::finish() {
  assert(!applying_);
  std::unordered_map<StoredQueueId, GroupStart> starts;
  for (auto& [id, group] : groups_) {
    if (group.recovery.is_alone()) commit(id, group, group.recovery.last());
    GroupStart start = group.recovery.finish();
    start.was_copying = start.promise && group.is_copying;
    start.has_retention_records = group.has_retention_records;
    std::string state;
    group.sessions.append_to(state);
    OperationWriter operations;
    // The horizon of an earlier term says nothing about what a later leader has delivered.
    if (group.horizon.term != 0 && group.horizon.term == start.snapshot.term)
      operations.add(group.horizon);
    if (group.is_closed) operations.add(CloseOperation{});
    state += *operations.take();
    start.snapshot.state = std::make_shared<const std::string>(std::move(state));
    starts.emplace(id, std::move(start));
  }
  groups_.clear();
  return starts;
}

// ---- operations ----

void GroupMerge::apply(StoredQueueId id, Group& group, std::string_view operations) {
  using Outcome = PublishSessions::Outcome;
  assert(!applying_ && groups_.contains(id));
  applying_ = true;
  OperationReader reader(operations);
  while (const QueueOperation* operation = reader.next()) {
    std::visit([this, id](const auto& each) { apply(id, each); }, *operation);
    if (const auto* publish = std::get_if<PublishOperation>(operation))
      group.sessions.note(publish->origin, Outcome::kStored);
    if (const auto* refused = std::get_if<RefuseOperation>(operation))
      group.sessions.note(refused->origin, Outcome::kRefused);
    const auto* accepted = std::get_if<AcceptOperation>(operation);
    if (accepted && accepted->origin.sequence != 0)
      group.sessions.note(accepted->origin, Outcome::kStored);
  }
  applying_ = false;
}

void GroupMerge::apply(StoredQueueId id, const PublishOperation& publish) {
  queues_.publish(stored_lane(id, level_of(publish.position)), place_of(publish.position),
                  publish.facts, publish.prefix, publish.data);
}

void GroupMerge::apply(StoredQueueId id, const SettleOperation& settle) {
  queues_.settle(stored_lane(id, level_of(settle.first)), range_of(settle.first, settle.count));
}

void GroupMerge::apply(StoredQueueId id, const ReturnOperation& given_back) {
  queues_.returned(stored_lane(id, level_of(given_back.first)),
                   range_of(given_back.first, given_back.count), given_back.counts);
}

void GroupMerge::apply(StoredQueueId id, const AnnotateOperation& annotate) {
  queues_.annotated(stored_lane(id, level_of(annotate.position)), place_of(annotate.position),
                    annotate.annotations);
}

void GroupMerge::apply(StoredQueueId id, const StateOperation& state) {
  std::vector<PositionRange> live;
  live.reserve(state.live.size());
  for (const PositionRange& range : state.live)
    live.push_back({place_of(range.first), place_of(range.last)});
  queues_.queue_state(stored_lane(id, level_of(state.next)), place_of(state.next), live);
}

void GroupMerge::apply(StoredQueueId id, const RetentionOperation& retention) {
  groups_[id].has_retention_records = true;
  if (retention.first != 0) queues_.settle(id, {0, retention.first - 1});
}

}  // namespace coney
