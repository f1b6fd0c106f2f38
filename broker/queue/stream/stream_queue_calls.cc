// The calls of the stream protocol: reads, tracking and groups.

#include "broker/queue/stream/stream_queue.h"

namespace coney {

void StreamQueue::serve_readers() {
  reads_.end_due();
  if (!groups_.has_changes() || !may_answer()) return;
  if (host_.uptime() < groups_paused_until_) return;
  if (replica_ && replica_->all_know_epochs()) groups_.enter_term(replica_->raft_term());
  for (const LinkNoticeMail& each : groups_.decide()) tell_member(each);
}

// A member begins only when all later leaders will know that its predecessor has been replaced.
void StreamQueue::tell_member(const LinkNoticeMail& mail) {
  if (!replica_) return notify(mail.consumer, mail.notice);
  if (const std::optional<TrackOperation> turn = groups_.track_of(mail)) replica_->log(*turn);
  replica_->when_committed([this, mail] {
    if (groups_.awaits(mail)) notify(mail.consumer, mail.notice);
  });
  host_.end_turn_later(id_);
}

std::optional<QueueAnswer> StreamQueue::answer(const ReadEntries& call, QueueCaller&& caller) {
  reads_.begin({{StreamStart::Kind::kOffset, call.from}, call.filter},
               std::max(call.most_bytes, 1U), std::move(caller));
  return std::nullopt;
}

std::optional<QueueAnswer> StreamQueue::answer(const FindStart& call, QueueCaller&& caller) {
  if (replica_) commit();
  reads_.begin({call.start, {}}, 0, std::move(caller));
  return std::nullopt;
}

// A publisher that is told an old id would number new messages as duplicates. So a leader commits
// an entry first, which a deposed leader cannot do. Its lease may have ended during a pause.
std::optional<QueueAnswer> StreamQueue::answer(const QueryTracked& call, QueueCaller&& caller) {
  const auto found = [this, call] {
    return answer_with({.value = core_.tracking().find(call.kind, call.name)});
  };
  const auto then = [this, found](QueueCaller to) {
    return [this, found, to = std::move(to)] { host_.answer(to, id_, found()); };
  };
  if (!replica_ && call.kind == Tracked::kPublishingId && publisher_.has_unconfirmed()) {
    publisher_.when_confirmed(then(std::move(caller)));
    return std::nullopt;
  }
  // Storing the same offset again returns it as soon as no crash can undo it.
  if (!replica_ && storage_ && call.kind == Tracked::kOffset &&
      storage_->may_lose_tracking(call.name)) {
    return answer(StoreOffset{call.name, core_.tracking().find(call.kind, call.name)},
                  std::move(caller));
  }
  if (!replica_) return found();
  replica_->log(AcceptOperation{});
  replica_->when_committed(then(std::move(caller)));
  return std::nullopt;
}

std::optional<QueueAnswer> StreamQueue::answer(const ClaimName& call, QueueCaller&& caller) {
  publisher_.claim(call);
  return answer(QueryTracked{Tracked::kPublishingId, call.name}, std::move(caller));
}

std::optional<QueueAnswer> StreamQueue::answer(const StoreOffset& call, QueueCaller&& caller) {
  const std::uint64_t term = replica_ ? replica_->raft_term() : 0;
  uncommitted_offsets_.enter_term(term);
  const auto before =
      uncommitted_offsets_.newest_or(call.name, core_.tracking().find(Tracked::kOffset, call.name));
  if (!late_offsets_.admits(call, before))
    return answer(QueryTracked{Tracked::kOffset, call.name}, std::move(caller));
  const TrackOperation operation{Tracked::kOffset, call.name, call.offset};
  const QueueAnswer stored = answer_with({.value = before});
  const auto then = [&host = host_, id = id_, stored, caller = std::move(caller)](bool is_durable) {
    host.answer(caller, id, is_durable ? stored : QueueAnswer{.status = QueueStatus::kNoLeader});
  };
  if (replica_) {
    uncommitted_offsets_.add(call.name, call.offset);
    replica_->log(operation);
    replica_->when_committed([this, name = call.name, term, then] {
      uncommitted_offsets_.remove_oldest(name, term);
      then(true);
    });
    return std::nullopt;
  }
  publisher_.track(operation);
  storage_ ? storage_->log_tracking(operation, then) : then(true);
  return std::nullopt;
}

std::optional<QueueAnswer> StreamQueue::answer(const InspectStream& /*call*/,
                                               QueueCaller&& /*caller*/) {
  StreamAnswer answer{.extent = core_.extent(),
                      .offsets = core_.tracking().all(Tracked::kOffset),
                      .publishers = core_.tracking().all(Tracked::kPublishingId),
                      .members = groups_.members()};
  std::erase_if(answer.publishers, StreamImporter::is_mark);
  for (GroupMember& member : answer.members) member.client = leader_.client_of(member.client);
  return answer_with(std::move(answer));
}

std::optional<QueueAnswer> StreamQueue::answer(const ActivateGroup& call,
                                               QueueCaller&& /*caller*/) {
  request_end_turn();
  return answer_with({.value = groups_.activate(call.name)});
}

std::optional<QueueAnswer> StreamQueue::answer(const PauseGroups& /*call*/,
                                               QueueCaller&& /*caller*/) {
  constexpr std::uint64_t kGroupPause = 1000;
  groups_paused_until_ = host_.uptime() + kGroupPause;
  host_.wake_queue_at_uptime(id_, groups_paused_until_);
  return answer_with({});
}

// The proxy answers for a replicated stream.
std::optional<QueueAnswer> StreamQueue::answer(const LocateStream& /*call*/,
                                               QueueCaller&& /*caller*/) {
  return answer_with({.is_read_here = true});
}

}  // namespace coney
