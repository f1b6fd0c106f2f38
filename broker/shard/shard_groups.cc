#include "broker/shard/shard_groups.h"

#include <algorithm>

#include "broker/log/log.h"
#include "broker/queue/interfaces/queue.h"
#include "broker/replication/group_coding.h"
#include "broker/shard/peer.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard.h"
#include "broker/topology/bootstrapped_queues.h"
#include "broker/topology/topology.h"

namespace coney {
namespace {

constexpr std::size_t kMostEarly = 4096;

}  // namespace

ShardGroups::ShardGroups(Shard& shard) : shard_(shard), nodes_{shard.server().cluster.self} {}

ProxyId ShardGroups::self() const {
  const ClusterContext& cluster = shard_.server().cluster;
  return {cluster.self, cluster.run};
}

MemberId ShardGroups::member() const {
  return shard_.server().cluster.member;
}

MemberId ShardGroups::member_of(NodeNumber node) const {
  const auto& nodes = shard_.catalog().nodes();
  const auto found = nodes.find(node);
  const bool is_there = found != nodes.end() && !is_lost(found->second->member);
  return is_there ? found->second->member : MemberId{};
}

bool ShardGroups::has_lost() const {
  return !shard_.server().cluster.lost.empty();
}

bool ShardGroups::is_lost(MemberId member) const {
  return shard_.server().cluster.is_lost(member);
}

bool ShardGroups::is_drained(NodeNumber node) const {
  const auto& nodes = shard_.catalog().nodes();
  const auto found = nodes.find(node);
  return found != nodes.end() && found->second->drained;
}

void ShardGroups::put(StoredQueueId stored, QueueId queue) {
  queues_[stored] = queue;
  last_ = std::max(last_, stored);
  std::vector<Early> others;
  for (Early& each : std::exchange(early_, {})) {
    if (each.queue == stored) {
      hand_on(queue, each.from, *each.message, each.message);
    } else {
      others.push_back(std::move(each));
    }
  }
  early_ = std::move(others);
}

void ShardGroups::remove(StoredQueueId stored) {
  if (queues_.erase(stored) != 0) shard_.topology().bootstrapped_queues().remove(stored);
}

void ShardGroups::note_bootstrapped(StoredQueueId queue) {
  shard_.topology().bootstrapped_queues().add(queue);
}

void ShardGroups::send(NodeNumber to, StoredQueueId queue, const GroupMessage& message) {
  shard_.peer(to).post(queue, message);
}

void ShardGroups::receive(NodeNumber from, const GroupMail& mail, const Payload& batch) {
  const auto queue = queues_.find(mail.queue);
  if (queue != queues_.end()) return hand_on(queue->second, from, mail.message, batch);
  if (const auto shard = elsewhere_.find(mail.queue); shard != elsewhere_.end()) {
    return shard_.post(shard->second, GroupForwardMail{from, mail.queue, batch.part(mail.message)});
  }
  if (mail.queue <= last_) return;  // it is gone
  if (early_.size() >= kMostEarly) early_.erase(early_.begin(), early_.begin() + kMostEarly / 2);
  early_.push_back({from, mail.queue, batch.part(mail.message)});
}

void ShardGroups::hand_on(QueueId id, NodeNumber from, std::string_view bytes,
                          const Payload& batch) {
  auto message = decode_group_message(bytes, batch);
  Queue* queue = shard_.find(id);
  if (queue && message) return queue->receive(from, std::move(*message));
  if (queue) log::error(log::Category::kDefault, "another node speaks of a queue in a newer way");
}

void ShardGroups::nodes_changed() {
  for (const auto& [stored, id] : queues_) {
    if (Queue* queue = shard_.find(id)) queue->nodes_changed();
  }
}

void ShardGroups::link_changed(NodeNumber node, bool is_linked) {
  is_linked ? void(nodes_.insert(node)) : void(nodes_.erase(node));
  if (!is_linked) std::erase_if(early_, [node](const Early& each) { return each.from == node; });
  for (const auto& [stored, id] : queues_) {
    if (Queue* queue = shard_.find(id)) queue->link_changed(node, is_linked);
  }
}

}  // namespace coney
