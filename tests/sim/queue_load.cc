#include "tests/sim/queue_load.h"

#include <algorithm>

namespace coney::sim {
namespace {

constexpr std::size_t kUnanswered = 10;

}  // namespace

// --- a node --------------------------------------------------------------------------------------

QueueService::QueueService(World& world, QueueLedger& ledger, const FrontId& self, Send send)
    : world_(world),
      ledger_(ledger),
      self_(self),
      send_(std::move(send)),
      queue_(world, ledger),
      group_(queue_, world.options.rules),
      front_(self, *this) {
  queue_.belongs_to(group_);
}

void QueueService::publish() {
  if (front_.unanswered() >= kUnanswered) return;
  const MessageNumber number = ++ledger_.published;
  waiting_.emplace(front_.publish(encode_number(number)), number);
}

void QueueService::settle_one() {
  if (held_.empty()) return;
  const auto one = std::next(held_.begin(), static_cast<int>(world_.dice.below(held_.size())));
  const bool acknowledges = !world_.dice.one_in(5);
  if (acknowledges) ledger_.acknowledged.insert(one->second);
  front_.settle(one->first, 1, acknowledges ? Settlement::kAcknowledge : Settlement::kRequeue);
  held_.erase(one);
}

void QueueService::connection_changed(int peer, bool connected) {
  const auto node = static_cast<NodeNumber>(peer);
  queue_.connection_changed(node, connected);
  if (connected) return group_.connected(node);
  group_.disconnected(node);
  front_.disconnected(node);
}

void QueueService::turn(RaftGroup& group, Milliseconds now) {
  group_.end_turn(group, now);
  const auto from = self_.node;
  for (FrontedGroup::Outgoing& one : group_.take_messages())
    send_(static_cast<int>(one.to), [from, message = std::move(one.message)](QueueService& to) {
      to.front_.receive(from, message);
    });
  for (FrontMessage& one : front_.take_messages())
    send_(static_cast<int>(front_.leader()),
          [message = std::move(one)](QueueService& to) { to.group_.receive(message); });
}

void QueueService::apply(RaftIndex index, const RaftEntry& entry) {
  world_.history.committed(index, entry);
  group_.apply(index, entry);
}

void QueueService::answered(Sequence sequence, bool stored) {
  const auto waiting = waiting_.find(sequence);
  if (waiting == waiting_.end()) throw Violation("a publish was answered twice");
  world_.trace.say(static_cast<int>(self_.node), "message {} is {}", waiting->second,
                   stored ? "confirmed" : "refused");
  (stored ? ledger_.confirmed : ledger_.refused).insert(waiting->second);
  waiting_.erase(waiting);
}

void QueueService::deliver(const DeliveryNotice& delivery) {
  const MessageNumber number = decode_number(delivery.message->body());
  world_.trace.say(static_cast<int>(self_.node), "message {} is delivered{}", number,
                   delivery.redelivered ? " again" : "");
  if (!ledger_.delivered.insert(number).second && !delivery.redelivered)
    throw Violation(fmt::format("message {} is delivered again and not said to be", number));
  held_.emplace(delivery.position, number);
}

void QueueService::lost(QueuePosition position) {
  held_.erase(position);
}

// --- all nodes -----------------------------------------------------------------------------------

std::unique_ptr<Service> QueueLoad::make_service(int node) {
  const FrontId self{static_cast<NodeNumber>(node), ++runs_};
  return std::make_unique<QueueService>(
      world_, ledger_, self, [this, node](int to, std::function<void(QueueService&)> arrive) {
        if (to != 0)
          links_->send(node, to, [this, to, arrive = std::move(arrive)] {
            arrive(service(cluster_->node(to)));
          });
      });
}

void QueueLoad::begin(Cluster& cluster) {
  cluster_ = &cluster;
  links_ = std::make_unique<Links>(world_, cluster, [this](int node, int peer, bool connected) {
    service(cluster_->node(node)).connection_changed(peer, connected);
    if (!connected) cluster_->node(node).group()->lost(cluster_->node(peer).member(), world_.now());
  });
  links_->watch();
  pause_ = world_.dice.between(10, world_.dice.percent(50) ? 50 : 500) * kMillisecond;
  settles_ = world_.dice.between(2, 6);
  for (int node = 1; node <= kNodes; ++node) work(node);
}

void QueueLoad::work(int number) {
  world_.schedule.after(1 + world_.dice.below(pause_), [this, number] {
    Node& node = cluster_->node(number);
    node.act([&] {
      if (stopped_) return;
      service(node).publish();
      for (std::uint64_t left = world_.dice.below(settles_); left > 0; --left)
        service(node).settle_one();
    });
    work(number);
  });
}

bool QueueLoad::is_answered(Cluster& cluster) {
  for (int number = 1; number <= kNodes; ++number) {
    Node& node = cluster.node(number);
    if (node.up() && service(node).front().unanswered() > 0) return false;
  }
  return true;
}

void QueueLoad::check(Cluster& cluster) {
  const Node& leader = *cluster.leader();
  const SimulatedQueue& queue = service(*cluster.leader()).queue();
  for (int number = 1; number <= kNodes; ++number) {
    Node& node = cluster.node(number);
    if (node.up() && &node != &leader &&
        *node.service()->state() != *cluster.leader()->service()->state())
      throw Violation(fmt::format("node {} has another queue than the leader", number));
  }
  for (const MessageNumber number : ledger_.confirmed)
    if (!ledger_.acknowledged.contains(number) && !queue.has(number))
      throw Violation(fmt::format("message {} was confirmed and is lost", number));
  for (const MessageNumber number : ledger_.refused)
    if (ledger_.stored.contains(number))
      throw Violation(fmt::format("message {} was refused and is stored", number));
}

}  // namespace coney::sim
