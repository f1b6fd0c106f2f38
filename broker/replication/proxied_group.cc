#include "broker/replication/proxied_group.h"

#include <algorithm>
#include <cassert>
#include <iterator>

#include "broker/message/stored_message.h"

namespace coney {
namespace {

constexpr Milliseconds kAttachWithin = 1000;

}  // namespace

// --- leadership ----------------------------------------------------------------------------------

void ProxiedGroup::began_to_lead(Milliseconds now) {
  assert(attached_.empty() && settled_.empty() && while_waking_.empty());
  waiting_ = links_;
  wait_until_ = now + kAttachWithin;
  for (const NodeNumber node : links_) announce(node);
}

void ProxiedGroup::stopped_leading() {
  waiting_.clear();
  preparing_.clear();
  attached_.clear();
  settled_.clear();
  deferred_.clear();
  while_waking_.clear();
  last_stored_ = {};
}

// Until all proxies have attached, the queue could redeliver messages that their consumers hold.
bool ProxiedGroup::knows_consumers(Milliseconds now) {
  if (now >= wait_until_) waiting_.clear();
  return waiting_.empty();
}

// A follower may have paged out messages that the former leader had delivered.
bool ProxiedGroup::must_wait(const ProxyMessage& message) {
  const auto* request = std::get_if<AttachRequest>(&message.what);
  return request && waiting_.contains(message.from.node) && !queue_.prepare_to_attach(*request);
}

void ProxiedGroup::attach_prepared(Milliseconds now) {
  const bool is_late = knows_consumers(now);
  for (auto each = preparing_.begin(); each != preparing_.end();) {
    if (!is_late && must_wait(each->second.front())) {
      ++each;
      continue;
    }
    const std::vector<ProxyMessage> messages = std::move(each->second);
    each = preparing_.erase(each);
    for (const ProxyMessage& message : messages) receive(message);
  }
}

void ProxiedGroup::end_turn(RaftGroup& group, Milliseconds now) {
  if (!preparing_.empty()) attach_prepared(now);
  if (!deferred_.empty()) decided().hurry();
  if (leads() && (std::exchange(is_used_, false) || !queue_.is_idle())) group.stay_awake(now);
  QueueGroup::end_turn(group, now);
  was_quiescent_ = leads() && (group.is_quiescent() || (was_quiescent_ && !group.holds_lease(now)));
  if (!was_quiescent_ && !while_waking_.empty()) {
    for (const ProxyMessage& message : std::exchange(while_waking_, {})) receive(message);
    QueueGroup::end_turn(group, now);
  }
  if (!leads()) return;
  if (const RaftIndex index = written_in(); index != 0) {
    for (auto& [node, attached] : attached_)
      if (attached.settled != 0)
        settled_.push_back({index, node, std::exchange(attached.settled, 0)});
    for (Deferred& each : deferred_) {
      if (each.index == 0) each.index = index;
    }
  }
  answer_committed();
}

void ProxiedGroup::answer_committed() {
  assert(leads());
  for (; !settled_.empty() && settled_.front().index <= applied(); settled_.pop_front())
    send(attached_[settled_.front().node].proxy, SettleAnswer{settled_.front().sequence});
  for (; !deferred_.empty(); deferred_.pop_front()) {
    Deferred& next = deferred_.front();
    if (next.index == 0 || next.index > applied()) return;
    next.then();
  }
}

// --- proxies -------------------------------------------------------------------------------------

void ProxiedGroup::connected(NodeNumber node) {
  use();
  links_.insert(node);
  if (leads()) announce(node);
}

void ProxiedGroup::disconnected(NodeNumber node) {
  use();
  // These answers would follow the next LeadsNotice, and might reach another incarnation of the
  // node.
  std::erase_if(answers_, [node](const Outgoing& one) { return one.to == node; });
  last_stored_ = {};
  std::erase_if(while_waking_, [node](const ProxyMessage& one) { return one.from.node == node; });
  links_.erase(node);
  waiting_.erase(node);
  preparing_.erase(node);
  const auto attached = attached_.find(node);
  if (attached == attached_.end() || !attached->second.here) return;
  attached->second.here = false;
  attached->second.settled = 0;
  std::erase_if(settled_, [node](const Settled& one) { return one.node == node; });
  queue_.detach(attached->second.proxy);
}

void ProxiedGroup::receive(const ProxyMessage& message) {
  if (leads() && message.term == 0) return announce(message.from.node);
  if (!leads() || message.term != term()) return;
  use();
  if (was_quiescent_) return while_waking_.push_back(message);
  if (!waiting_.empty() && (preparing_.contains(message.from.node) || must_wait(message))) {
    return preparing_[message.from.node].push_back(message);
  }
  // Nodes of 0.2.0 may send a message over a new link that they wrote for the previous link.
  // Earlier messages are then missing, and the proxy resends all of them after it attaches again.
  if (!is_attached(message.from) && !std::holds_alternative<AttachRequest>(message.what)) return;
  std::visit([&](const auto& what) { handle(message.from, what); }, message.what);
}

void ProxiedGroup::handle(const ProxyId& from, const AttachRequest& request) {
  assert(leads() && !was_quiescent_);
  Attached& attached = attached_[from.node];
  if (attached.proxy != from) attached = {from, false, 0, 0};
  attached.here = true;
  attached.takes_own = request.takes_own;
  attached.taken = std::max(attached.taken, request.answered);
  for (const QueuePosition position : request.highest_positions()) skip_past(position);
  queue_.attach(from, request);
  waiting_.erase(from.node);
}

void ProxiedGroup::handle(const ProxyId& from, const PublishRequest& request) {
  const std::optional<PublishSessions::Outcome> outcome = sessions().find(from, request.sequence);
  if (!outcome) return;
  Attached& attached = attached_[from.node];
  if (*outcome != PublishSessions::Outcome::kUnknown)
    send(from, PublishedNotice{request.sequence, *outcome == PublishSessions::Outcome::kStored});
  else if (request.sequence > attached.taken)
    take(from, request);
  attached.taken = std::max(attached.taken, request.sequence);
}

void ProxiedGroup::take(const ProxyId& from, const PublishRequest& request) {
  assert(leads() && !was_quiescent_);
  const LeaderQueue::Judgement judgement = queue_.judge(request);
  const PublishOrigin origin{from, request.sequence, request.answered};
  // A refusal is replicated too, or the next leader could store a message that was refused.
  if (judgement.refused) return log(RefuseOperation{origin});
  const StoredMessage stored(*request.message);
  queue_.taken(
      publish(judgement.level, {0, origin, judgement.facts, stored.prefix(), stored.data()}));
}

void ProxiedGroup::handle(const ProxyId& from, const SettleRequest& request) {
  Attached& attached = attached_[from.node];
  decided().set_deferring(request.may_wait);
  queue_.settle(from, request);
  decided().set_deferring(false);
  if (!request.may_wait) decided().hurry();
  attached.settled = request.sequence;
}

void ProxiedGroup::handle(const ProxyId& from, const CallRequest& request) {
  decided().hurry();
  queue_.call(from, request);
}

bool ProxiedGroup::is_attached(const ProxyId& proxy) const {
  const auto attached = attached_.find(proxy.node);
  return attached != attached_.end() && attached->second.here && attached->second.proxy == proxy;
}

void ProxiedGroup::send(const ProxyId& proxy, decltype(LeaderMessage::what) what) {
  if (is_attached(proxy)) messages_.push_back({proxy.node, {term(), std::move(what)}});
}

void ProxiedGroup::when_committed(std::function<void()> then) {
  assert(leads());
  deferred_.push_back({0, std::move(then)});
}

void ProxiedGroup::stop_waiting_for_commits() {
  for (; !deferred_.empty(); deferred_.pop_front()) deferred_.front().then();
}

void ProxiedGroup::deliver(NodeNumber node, DeliveryNotice delivery) {
  const auto attached = attached_.find(node);
  if (attached == attached_.end() || !attached->second.here) return;
  const bool is_own = last_stored_.node == node && last_stored_.position == delivery.position;
  if (is_own && attached->second.takes_own) {
    delivery.message.reset();
    messages_.push_back({node, {term(), OwnDeliveryNotice{last_stored_.publish, delivery}}});
  } else {
    messages_.push_back({node, {term(), std::move(delivery)}});
  }
}

void ProxiedGroup::tell_all(const StatisticsNotice& statistics) {
  for (const auto& [node, attached] : attached_) send(attached.proxy, statistics);
}

void ProxiedGroup::noted(const PublishOrigin& origin, std::optional<QueuePosition> stored) {
  if (!leads() || !is_attached(origin.proxy)) return;
  const NodeNumber node = origin.proxy.node;
  if (stored) last_stored_ = {node, origin.sequence, *stored};
  if (!answers_.empty() && answers_.back().to == node && answers_.back().message.term == term()) {
    auto& run = std::get<PublishedNotice>(answers_.back().message.what);
    if (run.stored == stored.has_value() && run.sequence + run.count == origin.sequence)
      return void(++run.count);
  }
  answers_.push_back({node, {term(), PublishedNotice{origin.sequence, stored.has_value()}}});
}

std::vector<ProxiedGroup::Outgoing> ProxiedGroup::take_messages() {
  last_stored_ = {};
  std::ranges::move(std::exchange(answers_, {}), std::back_inserter(messages_));
  return std::exchange(messages_, {});
}

}  // namespace coney
