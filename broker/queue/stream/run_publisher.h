#pragma once
// Takes the runs that clients of the stream protocol publish: it drops duplicates, confirms runs in
// order, and tracks their publishing ids. Used on the stream's shard.

#include <deque>
#include <functional>

#include "broker/model/message/stream_run.h"
#include "broker/queue/interfaces/queue.h"
#include "broker/queue/stream/publishing_ids.h"
#include "broker/replication/proxied_group.h"

namespace coney {

class StreamQueue;

class RunPublisher {
 public:
  // The stream outlives this object.
  explicit RunPublisher(StreamQueue& stream);

  void claim(const ClaimName& call) { publishing_ids_.claim(call.name, call.claim); }
  // Applies a publishing id or an offset to the stream's tracking.
  void track(const TrackOperation& operation);

  // ---- without replicas ----
  PublishOutcome publish(const MessageRef& message, const StreamRun& run, const PublishId& id);
  // Confirms the runs in front of the offset `end`.
  void confirm_until(QueuePosition end);
  bool has_unconfirmed() const { return !unconfirmed_runs_.empty(); }
  // Calls `then` from the confirm_until() that covers all messages so far.
  void when_confirmed(std::function<void()> then);

  // ---- on the leader; see LeaderQueue ----
  using Judgement = LeaderQueue::Judgement;
  Judgement judge(const MessageRef& message, const StreamRun& run, Judgement judgement);
  void taken();
  void forget_uncommitted_ids() { publishing_ids_.forget(); }

 private:
  // Without replicas: a run, a duplicate or a question that waits until `end` is committed.
  struct UnconfirmedRun {
    QueuePosition end = 0;
    PublishId id{};
    MessageRef tracked{};  // Its publishing id counts from then on. May be null.
    std::function<void()> then{};
  };

  StreamQueue& stream_;
  PublishingIds publishing_ids_;
  MessageRef judged_;  // A run with a name, from judge() until taken().
  std::deque<UnconfirmedRun> unconfirmed_runs_;
};

}  // namespace coney
