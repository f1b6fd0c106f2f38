// How a stream joins its Raft group, and takes turns with it.

#include "broker/queue/stream/stream_queue.h"

namespace coney {

void StreamQueue::bootstrap() {
  if (replica_) replica_->start();
}

void StreamQueue::join_group(ReplicaPlacement place) {
  replicated_ = true;
  replica_ = std::make_unique<Replica>(*this, machine_, leader_, machine_, std::move(place));
}

// Writes in progress must finish first. Publishers are paused, or there would always be new writes.
bool StreamQueue::may_be_replicated() {
  if (state() == QueueState::kRecovering) return false;
  if (storage_->is_settled() && !importer_.is_busy()) return true;
  set_state(QueueState::kConverting);
  return false;
}

// The mail that has waited for the stream waits on for its proxy.
ReplicaQueue StreamQueue::take_over(std::unique_ptr<StreamQueue> stream, ReplicaPlacement place) {
  QueueClients clients{stream->core_.subscriptions(), {}};
  stream->leader_.resign();
  stream->set_state(QueueState::kServing);
  stream->join_group(std::move(place));
  Replica& replica = *stream->replica_;
  stream->storage_->join(replica);
  replica.start();
  return {std::move(stream), &replica, std::move(clients)};
}

void StreamQueue::end_turn() {
  core_.use_grants();
  end_turn_begins();
  if (!replica_) return serve_readers();
  replica_->tell_commits_at_once(readers_ != 0);
  replica_->end_turn();
  if (core_.committed() != core_.end()) commit();
  core_.use_grants();  // The group may have postponed them until now.
  serve_readers();
}

QueueAnswer StreamQueue::answer(const StatusCall&) {
  QueueAnswer answer = counts();
  if (replica_) answer.group = replica_->status();
  return answer;
}

QueueAnswer StreamQueue::answer(const TransferCall& call) {
  const bool begins = replica_ && replica_->hand_over(call.to);
  return {.status = begins ? QueueStatus::kOk : QueueStatus::kInUse};
}

}  // namespace coney
