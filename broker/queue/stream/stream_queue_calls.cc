// What a stream does for the stream protocol: runs, reads, tracking and groups.

#include "broker/queue/stream/stream_queue.h"

namespace coney {
namespace {

std::uint32_t further_of(const Message& run) {
  return StreamRun::of(run).value().messages - 1;
}

QueueAnswer answer_with(StreamAnswer answer) {
  return {.stream = std::make_shared<const StreamAnswer>(std::move(answer))};
}

}  // namespace

// ---- runs ----

// A run is not refused when the log fails, because the log will get it again.
PublishOutcome StreamQueue::publish_run(const MessageRef& message, const StreamRun& run,
                                        const PublishId& id) {
  count_publish(run.messages - 1);
  const PublishingIds::Verdict verdict = publishing_ids_.judge(message, run);
  if (verdict.is_refused) return PublishOutcome::kRefused;
  if (verdict.fresh) {
    core_.append(verdict.fresh, host_.wall_time(), further_of(*verdict.fresh));
    if (storage_) storage_->published({});
  }
  // Its publisher takes no confirm while it is still publishing.
  const bool waits = storage_ && storage_->committed() != core_.end();
  unconfirmed_runs_.push_back(
      {core_.end(), waits ? id : PublishId{}, run.publisher ? verdict.fresh : MessageRef()});
  if (!waits) commit();
  return waits && id.sequence != 0 ? PublishOutcome::kLater : PublishOutcome::kTaken;
}

// A confirm may make its publisher publish again at once.
void StreamQueue::confirm_runs(QueuePosition end) {
  while (!unconfirmed_runs_.empty() && unconfirmed_runs_.front().end <= end) {
    const UnconfirmedRun run = std::move(unconfirmed_runs_.front());
    unconfirmed_runs_.pop_front();
    if (run.tracked) track(PublishingIds::track_of(*run.tracked).value());
    if (run.id.sequence != 0) host_.confirm({run.id});
    if (run.then) run.then();
  }
}

// The id stands in the entry of the message, which the group logs right after this.
StreamQueue::Judgement StreamQueue::judge_run(const MessageRef& message, const StreamRun& run,
                                              Judgement judgement) {
  count_publish(run.messages - 1);
  PublishingIds::Verdict verdict = publishing_ids_.judge(message, run);
  if (!verdict.fresh) return {.refused = verdict.is_refused, .is_duplicate = true};
  journal_.use_stream_formats();
  judgement.facts.further = further_of(*verdict.fresh);
  judgement.changed = verdict.fresh;
  if (run.publisher) judged_ = std::move(verdict.fresh);
  return judgement;
}

void StreamQueue::taken(QueuePosition /*position*/) {
  if (const MessageRef run = std::exchange(judged_, {}))
    replica_->log(PublishingIds::track_of(*run).value());
}

void StreamQueue::track(const TrackOperation& operation) {
  if (storage_) journal_.use_stream_formats();
  core_.tracking().apply(operation);
  publishing_ids_.committed(operation);
}

// ---- reads ----

void StreamQueue::begin_read(const StreamReading& reading, std::uint32_t most_bytes,
                             QueueCaller caller) {
  reads_.emplace(++last_read_,
                 WaitingRead{std::move(caller), host_.uptime() + ReadEntries::kLongestWait});
  core_.read(last_read_, reading, most_bytes, host_.wall_time());
  wake_for_reads();
}

void StreamQueue::end_read(ReadNumber number) {
  auto read = reads_.extract(number);
  if (!read) return;
  std::optional<StreamAnswer> found = core_.end_read(number);
  host_.answer(
      std::move(read.mapped().caller), id_,
      found ? answer_with(std::move(*found)) : QueueAnswer{.status = QueueStatus::kNoLeader});
}

// All reads wait equally long, so the first one has the first deadline.
void StreamQueue::wake_for_reads() {
  if (reads_.empty() || reads_wake_at_ != UINT64_MAX) return;
  reads_wake_at_ = reads_.begin()->second.deadline;
  host_.wake_queue_at_uptime(id_, reads_wake_at_);
}

void StreamQueue::end_reads_until(std::uint64_t uptime) {
  if (uptime < reads_wake_at_) return;
  reads_wake_at_ = UINT64_MAX;
  while (!reads_.empty() && reads_.begin()->second.deadline <= uptime)
    end_read(reads_.begin()->first);
  wake_for_reads();
}

void StreamQueue::serve_readers() {
  for (const ReadNumber number : core_.take_due_reads()) end_read(number);
  if (!groups_.has_changes() || !may_answer()) return;
  for (const LinkNoticeMail& each : groups_.decide()) notify(each.consumer, each.notice);
}

// ---- calls ----

std::optional<QueueAnswer> StreamQueue::answer(const ReadEntries& call, QueueCaller&& caller) {
  begin_read({{StreamStart::Kind::kOffset, call.from}, call.filter}, std::max(call.most_bytes, 1U),
             std::move(caller));
  return std::nullopt;
}

std::optional<QueueAnswer> StreamQueue::answer(const FindStart& call, QueueCaller&& caller) {
  if (replica_) commit();
  begin_read({call.start, {}}, 0, std::move(caller));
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
  if (!replica_ && call.kind == Tracked::kPublishingId && !unconfirmed_runs_.empty()) {
    unconfirmed_runs_.push_back({.end = core_.end(), .then = then(std::move(caller))});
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

std::optional<QueueAnswer> StreamQueue::answer(const StoreOffset& call, QueueCaller&& caller) {
  const TrackOperation operation{Tracked::kOffset, call.name, call.offset};
  const QueueAnswer stored =
      answer_with({.value = core_.tracking().find(Tracked::kOffset, call.name)});
  const auto then = [&host = host_, id = id_, stored, caller = std::move(caller)](bool is_durable) {
    host.answer(caller, id, is_durable ? stored : QueueAnswer{.status = QueueStatus::kNoLeader});
  };
  if (replica_) {
    replica_->log(operation);
    replica_->when_committed([then] { then(true); });
    return std::nullopt;
  }
  track(operation);
  storage_ ? storage_->log_tracking(operation, then) : then(true);
  return std::nullopt;
}

std::optional<QueueAnswer> StreamQueue::answer(const InspectStream& /*call*/,
                                               QueueCaller&& /*caller*/) {
  StreamAnswer answer{.extent = core_.extent(),
                      .offsets = core_.tracking().all(Tracked::kOffset),
                      .publishers = core_.tracking().all(Tracked::kPublishingId),
                      .members = groups_.members()};
  for (GroupMember& member : answer.members) member.client = consumers_.client_of(member.client);
  return answer_with(std::move(answer));
}

std::optional<QueueAnswer> StreamQueue::answer(const ActivateGroup& call,
                                               QueueCaller&& /*caller*/) {
  request_end_turn();
  return answer_with({.value = groups_.activate(call.name)});
}

// The proxy answers for a replicated stream.
std::optional<QueueAnswer> StreamQueue::answer(const LocateStream& /*call*/,
                                               QueueCaller&& /*caller*/) {
  return answer_with({.is_read_here = true});
}

}  // namespace coney
