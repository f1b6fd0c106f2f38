#include "broker/client/transaction.h"

#include <algorithm>
#include <map>

#include "broker/queue/storage/shard_storage.h"
#include "broker/shard/server_context.h"

namespace coney {
namespace {

bool takes_out(const Unacked& delivery, Settlement settlement) {
  return !delivery.stream && removes(settlement);
}

}  // namespace

bool Transaction::select() {
  if (!router_.confirms()) return uncommitted_.transactional = true;
  client_.fail(
      channel_error(ReplyCode::kPreconditionFailed, "cannot switch from confirm to tx mode"));
  return false;
}

// False: failed.
bool Transaction::check_selected() {
  if (uncommitted_.transactional) return true;
  client_.fail(channel_error(ReplyCode::kPreconditionFailed, "channel is not transactional"));
  return false;
}

void Transaction::commit(std::function<void()> then) {
  if (!check_selected()) return;
  if (removes_lost_message()) {
    return client_.fail(channel_error(
        ReplyCode::kPreconditionFailed,
        "a message that the transaction acknowledges or rejects has already been requeued"));
  }
  Uncommitted work = std::exchange(uncommitted_, {.transactional = true});
  Shard& shard = client_.shard();
  if (begun_.empty()) begun_at_ = shard.ticks();
  begun_.push_back(std::move(then));
  commit_request_ = client_.request();
  if (!shard.storage().attached()) {
    carry_out(work);
    ++stored_;
    return go_on();
  }
  // Every shard that has a part of it logs that part under the same id.
  const std::vector<ShardId> others = other_shards(work);
  const TxId id = shard.storage().new_transaction();
  for (ShardId other : others) shard.post(other, TransactionMail{id, true, shard.id()});
  announce_removals(work);
  shard.storage().begin_part(id);
  carry_out(work);
  const bool logged = shard.storage().end_part();
  for (ShardId other : others) shard.post(other, TransactionMail{id, false, shard.id()});
  client_.requests().await_commit(id, logged, others, [this](bool durable) {
    ++stored_;
    go_on_if(durable);
  });
}

// The link to the queue's node was lost, so the queue has taken the message back.
bool Transaction::removes_lost_message() {
  return std::ranges::any_of(uncommitted_.settled, [this](const auto& each) {
    const Unacked& delivery = *unacked_.find(each.first);
    return delivery.is_lost() && takes_out(delivery, each.second);
  });
}

// The queues of this node may be replicated. They answer when they have committed the removals.
void Transaction::announce_removals(const Uncommitted& work) {
  const ServerContext& server = client_.shard().server();
  if (server.cluster.self == NodeNumber{} && !server.config.replicates_queues) return;
  std::map<QueueId, FlushCall> calls;
  for (const auto& [tag, settlement] : work.settled) {
    const Unacked& delivery = *unacked_.find(tag);
    if (node_of(delivery.queue.shard) != NodeNumber{} || !takes_out(delivery, settlement)) continue;
    calls[delivery.queue].positions.push_back(delivery.position);
  }
  unflushed_ += calls.size();
  for (auto& [queue, call] : calls) {
    client_.ask(queue, std::move(call), [this](const QueueAnswer& answer) {
      --unflushed_;
      has_lost_message_ = has_lost_message_ || answer.status == QueueStatus::kTakenBack;
      go_on_if(answer.status != QueueStatus::kNoLeader);
    });
  }
}

void Transaction::go_on_if(bool is_stored) {
  if (client_.closing()) return;
  if (is_stored) return go_on();
  client_.handles(commit_request_);
  client_.fail(connection_error(ReplyCode::kInternalError, "the transaction could not be stored"));
}

void Transaction::enforce_deadline(TickCount now) {
  constexpr auto kPatience = std::chrono::seconds(55);
  if (!begun_.empty() && (now - begun_at_) * Shard::kTickInterval >= kPatience) go_on_if(false);
}

void Transaction::go_on() {
  if (stored_ != begun_.size() || unflushed_ != 0 || router_.awaits_queues()) return;
  const bool is_partial = router_.has_refusal() || has_lost_message_;
  if (!begun_.empty() && is_partial && !client_.closing()) {
    stored_ = 0;
    begun_.clear();
    client_.handles(commit_request_);
    return client_.fail(channel_error(ReplyCode::kPreconditionFailed, "partial tx completion"));
  }
  stored_ = 0;
  for (const auto& answer : std::exchange(begun_, {})) answer();
}

std::vector<ShardId> Transaction::other_shards(const Uncommitted& work) {
  std::vector<ShardId> others;
  const auto add = [&, here = client_.shard().id()](QueueId queue) {
    if (queue.shard != here && std::ranges::find(others, queue.shard) == others.end()) {
      others.push_back(queue.shard);
    }
  };
  for (const Uncommitted::Publish& publish : work.publishes) {
    for (QueueId queue : publish.queues) add(queue);
  }
  for (const auto& [tag, settlement] : work.settled) add(unacked_.find(tag)->queue);
  return others;
}

void Transaction::carry_out(Uncommitted& work) {
  for (Uncommitted::Publish& publish : work.publishes) router_.publish(publish);
  UnackedRuns one;
  for (const auto& [tag, settlement] : work.settled) {
    one.runs.assign(1, {unacked_.take(tag), 1});
    settlements_.tell_queues(one, settlement);
  }
}

bool Transaction::roll_back() {
  if (!check_selected()) return false;
  forget_work();
  return true;
}

void Transaction::forget_work() {
  for (const auto& [tag, settlement] : uncommitted_.settled) {
    unacked_.find(tag)->in_transaction = false;
  }
  uncommitted_ = {.transactional = uncommitted_.transactional};
}

}  // namespace coney
