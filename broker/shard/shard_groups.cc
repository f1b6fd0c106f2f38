#include "broker/shard/shard_groups.h"

#include <algorithm>
#include <random>

#include "broker/base/log/log.h"
#include "broker/queue/replicated/queue_proxy.h"
#include "broker/replication/group_coding.h"
#include "broker/shard/peer.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard.h"
#include "broker/shard/shard_connections.h"
#include "broker/topology/bootstrapped_queues.h"
#include "broker/topology/topology.h"

namespace coney {
namespace {

// The log stores the incarnation with each publish, and 42 bits take six bytes there.
std::uint64_t draw_proxy_incarnation() {
  std::random_device random;
  return std::uniform_int_distribution<std::uint64_t>(1, (std::uint64_t{1} << 42) - 1)(random);
}

}  // namespace

ShardGroups::ShardGroups(Shard& shard)
    : shard_(shard), incarnation_(draw_proxy_incarnation()), nodes_{shard.server().cluster.self} {}

ProxyId ShardGroups::self() const {
  return {shard_.server().cluster.self, incarnation_};
}

RaftTerm ShardGroups::fresh_term() const {
  return shard_.server().cluster.incarnation;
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

std::vector<MemberId> ShardGroups::whole_cluster() const {
  const PeerLinks& links = *shard_.server().cluster.links;
  if (!links.has_current_definitions() || member_of(self().node) != member()) return {};
  std::vector<MemberId> members;
  for (const auto& [number, node] : shard_.catalog().nodes()) {
    const bool answers = nodes_.contains(number) && versions().has(number, link_version::kSurveys);
    if (!answers && number != self().node) return {};
    members.push_back(node->member);
  }
  return members;
}

const NodeVersions& ShardGroups::versions() const {
  return versions_of(shard_.server().cluster.links);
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

void ShardGroups::put(QueueProxy& proxy) {
  const StoredQueueId stored = proxy.stored_id();
  queues_[stored] = &proxy;
  last_ = std::max(last_, stored);
  for (const GroupForwardMail& each : early_.take(stored)) {
    hand_on(proxy, each.from, *each.message, each.message);
  }
}

void ShardGroups::put_elsewhere(StoredQueueId stored, ShardId shard) {
  elsewhere_[stored] = shard;
  for (GroupForwardMail& each : early_.take(stored)) shard_.post(shard, std::move(each));
}

void ShardGroups::remove(const Queue& queue) {
  if (find(queue.stored_id()) != &queue) return;
  queues_.erase(queue.stored_id());
  shard_.topology().bootstrapped_queues().remove(queue.stored_id());
}

QueueProxy* ShardGroups::find(StoredQueueId stored) const {
  const auto found = queues_.find(stored);
  return found == queues_.end() ? nullptr : found->second;
}

void ShardGroups::note_leader(StoredQueueId queue, NodeNumber leader) {
  shard_.topology().bootstrapped_queues().add(queue, leader);
}

void ShardGroups::send(NodeNumber to, StoredQueueId queue, const GroupMessage& message) {
  shard_.peer(to).post(queue, message);
}

void ShardGroups::receive(NodeNumber from, const GroupMail& mail, const Payload& batch) {
  if (QueueProxy* proxy = find(mail.queue)) return hand_on(*proxy, from, mail.message, batch);
  if (const auto shard = elsewhere_.find(mail.queue); shard != elsewhere_.end()) {
    return shard_.post(shard->second, GroupForwardMail{from, mail.queue, batch.part(mail.message)});
  }
  if (mail.queue <= last_) return;  // The queue was deleted.
  // Before a proxy has attached, only entries and snapshots are large, and Raft sends those again.
  if (mail.message.size() > kLargestEarly) return;
  early_.hold(mail.queue, {from, mail.queue, batch.part(mail.message)});
}

void ShardGroups::hand_on(QueueProxy& proxy, NodeNumber from, std::string_view bytes,
                          const Payload& batch) {
  auto message = decode_group_message(bytes, batch);
  if (message) return proxy.receive(from, std::move(*message));
  log::error(
      log::Category::kDefault,
      "cannot decode a replication message from another node, which may run a newer version");
}

void ShardGroups::nodes_changed() {
  for (const auto& [stored, proxy] : queues_) proxy->nodes_changed();
}

void ShardGroups::set_alarm(NodeNumber node, const std::string& reason) {
  if (node == NodeNumber{}) node = self().node;
  if (alarms_.empty()) passed_alarms_ = 0;
  reason.empty() ? void(alarms_.erase(node)) : void(alarms_[node] = reason);
  for (const auto& [stored, proxy] : queues_) proxy->alarms_changed();
}

// A publisher of another node is blocked by the proxy there.
void ShardGroups::block(ConnectionId publisher, const std::string& reason) {
  if (!publisher.valid() || node_of(publisher.shard) != NodeNumber{}) return;
  Shard* const its = shard_.server().shards[index_of(publisher.shard)];
  shard_.post(publisher.shard, TaskMail{[its, publisher, reason] {
                if (ShardClient* client = its->connections().find(publisher))
                  client->on_alarm_elsewhere(reason);
              }});
}

void ShardGroups::set_stopping_node(NodeNumber node) {
  stopping_node_ = node;
  nodes_changed();
}

bool ShardGroups::has_votes_to_hand_over() const {
  return std::ranges::any_of(queues_,
                             [](const auto& each) { return each.second->has_vote_to_hand_over(); });
}

void ShardGroups::link_changed(NodeNumber node, bool is_linked) {
  is_linked ? void(nodes_.insert(node)) : void(nodes_.erase(node));
  if (!is_linked) alarms_.erase(node);
  if (!is_linked) early_.drop_if([node](const auto& each) { return each.from == node; });
  for (const auto& [stored, proxy] : queues_) proxy->link_changed(node, is_linked);
}

}  // namespace coney
