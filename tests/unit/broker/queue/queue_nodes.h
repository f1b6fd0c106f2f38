#pragma once
// A replicated queue on three nodes, without the nodes: what one part says arrives at the others
// when the test lets it.

#include <gtest/gtest.h>

#include <array>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/queue/interfaces/consumer_gate.h"
#include "broker/queue/replicated/message_replica.h"
#include "broker/queue/replicated/queue_proxy.h"
#include "broker/queue/stream/stream_queue.h"
#include "tests/unit/broker/queue/queue_ports.h"

namespace coney::test {

inline constexpr std::size_t kNodes = 3;

inline MemberId member(std::size_t node) {
  return MemberId{0x100 + node};
}
inline NodeNumber number(std::size_t node) {
  return static_cast<NodeNumber>(node);
}

struct OnItsWay {
  NodeNumber from{}, to{};
  GroupMessage message;
};

class Links final : public GroupLinks, private NodeVersions {
 public:
  Links(std::size_t node, std::deque<OnItsWay>& wire) : node_(node), wire_(wire) {}

  ProxyId self() const override { return {number(node_), 1}; }
  MemberId member() const override { return test::member(node_); }
  RaftTerm fresh_term() const override { return 1; }
  const std::set<NodeNumber>& nodes() const override { return linked; }
  MemberId member_of(NodeNumber node) const override {
    return forgotten.contains(node) ? MemberId{} : test::member(static_cast<std::size_t>(node));
  }
  std::vector<MemberId> whole_cluster() const override {
    std::vector<MemberId> members;
    members.reserve(linked.size());
    for (const NodeNumber node : linked) members.push_back(member_of(node));
    return linked.size() + forgotten.size() == kNodes ? members : std::vector<MemberId>{};
  }
  const NodeVersions& versions() const override { return *this; }
  bool has(NodeNumber node, std::uint64_t version) const override {
    if (older.contains(node)) return version < link_version::kAmqp10;
    return version <= link_version::kCurrent + (newer.contains(node) ? 1 : 0);
  }
  bool all_have(std::uint64_t version) const override {
    return older.empty() ? version <= link_version::kCurrent : version < link_version::kAmqp10;
  }
  void send(NodeNumber to, StoredQueueId, const GroupMessage& message) override {
    if (linked.contains(to)) wire_.push_back({number(node_), to, message});
  }

  std::set<NodeNumber> linked{number(1), number(2), number(3)};
  std::set<NodeNumber> forgotten;
  std::set<NodeNumber> newer;  // These nodes run the next version.
  std::set<NodeNumber> older;  // These nodes do not know AMQP 1.0.

 private:
  const std::size_t node_;
  std::deque<OnItsWay>& wire_;
};

class Node {
 public:
  Node(std::size_t node, std::deque<OnItsWay>& wire, std::uint64_t bootstrap_count = kNodes,
       bool single_active = false, QueueType type = QueueType::kQuorum)
      : links(node, wire), place{&links, {member(1), member(2), member(3)}, bootstrap_count} {
    settings->type = type;
    settings->single_active_consumer = single_active;
    settings->dead_letter_exchange = "";
    settings->dead_letter_routing_key = "dead";
    host.catalog().apply(VhostPut{share(VhostRecord{.name = "/"})});
    host.catalog().apply(QueuePut{.record = queue_record("dead"), .id = {ShardId{0}, 1, 1}});
    put_proxy();
  }

  void put_proxy(ReplicaQueue in_use = {}) {
    queue = std::make_unique<QueueProxy>(host, journal, kQueue, queue_record("q"), settings,
                                         kStored, place, std::bind_front(&Node::make_replica, this),
                                         std::move(in_use));
  }
  ReplicaQueue make_replica(QueueSettingsPtr its, ReplicaPlacement where) {
    newest_settings = its = QueueSettingsPtr(std::make_shared<QueueSettingsPtr>(its), its.get());
    if (its->type == QueueType::kStream) {
      auto stream = std::make_unique<StreamQueue>(host, journal, pages, kQueue, queue_record("q"),
                                                  std::move(its), kStored, std::move(where));
      Replica* const replica = stream->replica();
      return {std::move(stream), replica};
    }
    auto made = std::make_unique<MessageQueue>(host, journal, kQueue, queue_record("q"),
                                               std::move(its), kStored);
    Replica& replica = MessageReplica::attach(*made, std::move(where)).replica();
    return {std::move(made), &replica};
  }

  static constexpr QueueId kQueue{ShardId{0}, 0, 1};
  static constexpr StoredQueueId kStored{7};

  FakeHost host;
  FakeJournal journal{true};
  PageCache pages;
  Links links;
  ReplicaPlacement place;
  std::shared_ptr<QueueSettings> settings = std::make_shared<QueueSettings>();
  std::weak_ptr<const QueueSettings> newest_settings;  // It expires with the newest replica.
  std::unique_ptr<QueueProxy> queue;
  bool is_up = true, log_fails = false, log_stalls = false;
  PublishSequence published = 0;
};

class QueueNodes : public testing::Test {
 protected:
  explicit QueueNodes(QueueType type = QueueType::kQuorum) {
    for (std::size_t n = 1; n <= kNodes; ++n) {
      nodes_[n] = std::make_unique<Node>(n, wire_, kNodes, false, type);
    }
    for (std::size_t n = 1; n <= kNodes; ++n) node(n).queue->bootstrap();
    run();
  }

  Node& node(std::size_t n) { return *nodes_[n]; }

  // All that is said arrives, and all that is written is on disk.
  void run() {
    while (step()) {
    }
  }
  // What was said arrives, and each node has a turn. False: there was nothing to do.
  bool step() {
    bool more = !wire_.empty();
    for (OnItsWay& each : std::exchange(wire_, {})) {
      Node& to = node(static_cast<std::size_t>(each.to));
      if (change_on_wire_) change_on_wire_(each);
      if (held_raft_ && std::holds_alternative<RaftMessage>(each.message)) {
        held_raft_->push_back(std::move(each));
      } else if (to.is_up) {
        to.queue->receive(each.from, std::move(each.message));
      }
    }
    for (std::size_t n = 1; n <= kNodes; ++n) more = turn(node(n)) || more;
    return more;
  }
  static bool turn(Node& node) {
    if (!node.is_up) return false;
    node.queue->compact();  // as a shard does at any time
    const bool ends = std::exchange(node.host.turn_ends, false);
    if (ends) node.queue->end_turn();
    const bool logs = !node.log_stalls && node.journal.submit();
    if (logs) node.queue->disk().logged(!node.log_fails);
    return ends || logs;
  }
  void wait(std::uint64_t milliseconds) {
    for (const std::uint64_t end = node(1).host.time + milliseconds; node(1).host.time < end;) {
      for (std::size_t n = 1; n <= kNodes; ++n) {
        node(n).host.time += 10;
        if (node(n).is_up) node(n).queue->on_time();
      }
      run();
    }
  }
  // Changes the queue's settings on all nodes, as a policy does.
  template <typename Edit>
  void configure(Edit edit) {
    for (std::size_t n = 1; n <= kNodes; ++n) {
      node(n).settings = std::make_shared<QueueSettings>(*node(n).settings);
      edit(*node(n).settings);
      node(n).queue->change_settings(node(n).settings);
    }
    run();
  }
  void transfer_to(std::size_t leader) {
    EXPECT_EQ(ask(leader, TransferCall{number(leader)}).status, QueueStatus::kOk);
    wait(500);
  }
  void lose(std::size_t gone) {
    node(gone).is_up = false;
    change_links(gone, false);
  }
  // The node runs again, and finds out that its former links are gone.
  void bring_back(std::size_t lost) {
    node(lost).is_up = true;
    set_reachable(lost, false);
    set_reachable(lost, true);
  }
  // Both ends of the node's links notice, and the node keeps running.
  void set_reachable(std::size_t changed, bool linked) {
    change_links(changed, linked);
    for (std::size_t n = 1; n <= kNodes; ++n) {
      if (n == changed) continue;
      std::set<NodeNumber>& links = node(changed).links.linked;
      linked ? void(links.insert(number(n))) : void(links.erase(number(n)));
      node(changed).queue->link_changed(number(n), linked);
    }
    run();
  }
  void acknowledge(std::size_t at, std::size_t delivery) {
    const QueuePosition position = node(at).host.delivered.at(delivery).position;
    node(at).queue->settle(position, 1, Settlement::kAcknowledge, false);
    run();
  }
  void change_links(std::size_t changed, bool linked) {
    for (std::size_t n = 1; n <= kNodes; ++n) {
      if (n == changed) continue;
      linked ? void(node(n).links.linked.insert(number(changed)))
             : void(node(n).links.linked.erase(number(changed)));
      if (node(n).is_up) node(n).queue->link_changed(number(changed), linked);
    }
  }

  void publish(std::size_t at, std::string_view body) {
    EXPECT_EQ(
        node(at).queue->publish(queue_message(body), {kClient, 1, ++node(at).published}, {}, {}),
        PublishOutcome::kLater);
  }
  std::uint64_t confirmed(std::size_t at) {
    std::uint64_t count = 0;
    for (const ConfirmMail& confirm : node(at).host.confirms)
      count += confirm.accepted ? confirm.count : 0;
    return count;
  }
  static ConsumerOptions options(std::uint32_t prefetch) {
    return {.gate = std::make_shared<ConsumerGate>(
                ConsumerGate{std::make_shared<DeliveryWindow>(), std::make_shared<ChannelLimit>()}),
            .prefetch = prefetch};
  }
  void consume(std::size_t at, std::uint32_t prefetch = 0) {
    const ConsumerKey key{kClient, 1, 1};
    node(at).queue->call(SubscribeCall{key, options(prefetch), nullptr},
                         {.then = [](const auto&) {}});
    run();
    node(at).queue->resume(key);
    run();
  }
  std::vector<std::string> delivered(std::size_t at) {
    std::vector<std::string> bodies;
    for (const DeliverMail& mail : node(at).host.delivered) {
      bodies.push_back(std::string(mail.messages.front()->body()) +
                       (mail.redelivered ? " again" : ""));
    }
    return bodies;
  }
  QueueAnswer ask(std::size_t at, const QueueCall& call) {
    QueueAnswer answer{.status = QueueStatus::kGone};
    node(at).queue->call(call,
                         {.then = [&answer](QueueAnswer given) { answer = std::move(given); }});
    run();
    return answer;
  }

  static constexpr ConnectionId kClient{ShardId{0}, 0, 1};
  std::deque<OnItsWay> wire_;
  // If it is set, what replicas say to each other waits here, while proxies are still served.
  std::optional<std::deque<OnItsWay>> held_raft_;
  std::function<void(OnItsWay&)> change_on_wire_;
  std::array<std::unique_ptr<Node>, kNodes + 1> nodes_;
};

}  // namespace coney::test
