#include "broker/queue/stream/run_publisher.h"

#include <cassert>
#include <cstdint>
#include <utility>

#include "broker/queue/stream/stream_queue.h"

namespace coney {
namespace {

std::uint32_t further_of(const Message& run) {
  return StreamRun::of(run).value().messages - 1;
}

}  // namespace

RunPublisher::RunPublisher(StreamQueue& stream)
    : stream_(stream), publishing_ids_(stream.core().tracking()) {}

// A run is not refused when the log fails, because the log will get it again.
PublishOutcome RunPublisher::publish(const MessageRef& message, const StreamRun& run,
                                     const PublishId& id) {
  stream_.count_publish(run.messages - 1);
  const PublishingIds::Verdict verdict = publishing_ids_.judge(message, run);
  if (verdict.is_refused) return PublishOutcome::kRefused;
  if (verdict.fresh) {
    stream_.core().append(verdict.fresh, stream_.host().wall_time(), further_of(*verdict.fresh));
    if (stream_.storage()) stream_.storage()->published({});
  }
  // The publisher takes no confirm while it is still publishing.
  const bool waits = stream_.storage() && stream_.storage()->committed() != stream_.core().end();
  unconfirmed_runs_.push_back({stream_.core().end(), waits ? id : PublishId{},
                               run.publisher ? verdict.fresh : MessageRef()});
  if (!waits) stream_.commit();
  return waits && id.sequence != 0 ? PublishOutcome::kLater : PublishOutcome::kTaken;
}

// A confirm may make its publisher publish again at once.
void RunPublisher::confirm_until(QueuePosition end) {
  while (!unconfirmed_runs_.empty() && unconfirmed_runs_.front().end <= end) {
    const UnconfirmedRun run = std::move(unconfirmed_runs_.front());
    unconfirmed_runs_.pop_front();
    if (run.tracked) track(PublishingIds::track_of(*run.tracked).value());
    if (run.id.sequence != 0) stream_.host().confirm({run.id});
    if (run.then) run.then();
  }
}

// The id stands in the entry of the message, which the group logs right after this.
RunPublisher::Judgement RunPublisher::judge(const MessageRef& message, const StreamRun& run,
                                            Judgement judgement) {
  assert(stream_.replica());
  stream_.count_publish(run.messages - 1);
  PublishingIds::Verdict verdict = publishing_ids_.judge(message, run);
  if (!verdict.fresh) return {.refused = verdict.is_refused, .is_duplicate = true};
  stream_.journal().use_stream_formats();
  judgement.facts.further = further_of(*verdict.fresh);
  judgement.changed = verdict.fresh;
  if (run.publisher) judged_ = std::move(verdict.fresh);
  return judgement;
}

void RunPublisher::taken() {
  if (const MessageRef run = std::exchange(judged_, {}))
    stream_.replica()->log(PublishingIds::track_of(*run).value());
}

void RunPublisher::track(const TrackOperation& operation) {
  if (stream_.storage()) stream_.journal().use_stream_formats();
  stream_.core().tracking().apply(operation);
  publishing_ids_.committed(operation);
}

void RunPublisher::when_confirmed(std::function<void()> then) {
  assert(!stream_.replica());
  unconfirmed_runs_.push_back({.end = stream_.core().end(), .then = std::move(then)});
}

}  // namespace coney
