#include "broker/replication/proxied_group.h"

#include <algorithm>
#include <cassert>
#include <iterator>

#include "broker/model/message/recent_messages.h"
#include "broker/model/message/stored_message.h"

namespace coney {
namespace {

// A new leader waits so long for a sign of each proxy, and for each step of a proxy's attaching.
constexpr Milliseconds kAttachWithin = 1000, kAdvanceWithin = 8000;

}  // namespace

// --- leadership ----------------------------------------------------------------------------------

void ProxiedGroup::began_to_lead(Milliseconds now) {
  assert(attached_.empty() && settled_.empty() && postponed_.empty());
  waiting_ = links_;
  wait_until_ = now + kAttachWithin;
  for (const NodeNumber node : links_) announce(node);
}

void ProxiedGroup::stopped_leading() {
  waiting_.clear();
  preparing_.clear();
  attached_.clear();
  settled_.clear();
  without_disk_.clear();
  deferred_.clear();
  postponed_.clear();
  last_stored_ = {};
}

// Until all proxies have attached, the queue could redeliver messages that their consumers hold.
bool ProxiedGroup::knows_consumers(Milliseconds now) {
  if (std::exchange(attaching_advances_, false)) advance_until_ = now + kAdvanceWithin;
  if (now < wait_until_) return waiting_.empty();
  std::erase_if(waiting_, [&](NodeNumber node) {
    return now >= advance_until_ || !preparing_.contains(node);
  });
  wait_until_ = advance_until_;
  return waiting_.empty();
}

// A follower may have paged out messages that the former leader had delivered.
bool ProxiedGroup::waits_for_reading(const ProxyMessage& message) {
  const NodeNumber node = message.from.node;
  if (!waiting_.contains(node) && !preparing_.contains(node)) return false;
  Preparing& preparing = preparing_[node];
  if (preparing.messages.empty()) {
    attaching_advances_ = true;
    const auto* request = std::get_if<AttachRequest>(&message.what);
    if (!request) return true;  // The message announces a large request.
    for (const HeldMessage& each : request->held) preparing.held.push_back(each.position);
    std::ranges::sort(preparing.held);
    preparing.unread = queue_.prepare_to_attach(preparing.held);
  }
  if (preparing.unread == 0) {
    preparing_.erase(node);
    return false;
  }
  preparing.messages.push_back(message);
  return true;
}

void ProxiedGroup::attach_prepared(Milliseconds now) {
  for (auto& [node, preparing] : preparing_) {
    const std::uint64_t unread = queue_.prepare_to_attach(preparing.held);
    attaching_advances_ |= unread < std::exchange(preparing.unread, unread);
  }
  const bool is_late = knows_consumers(now);
  for (auto each = preparing_.begin(); each != preparing_.end();) {
    if (!is_late && (each->second.unread != 0 || each->second.messages.empty())) {
      ++each;
      continue;
    }
    const std::vector<ProxyMessage> messages = std::move(each->second.messages);
    waiting_.erase(each->first);
    each = preparing_.erase(each);
    for (const ProxyMessage& message : messages) dispatch(message);
  }
}

void ProxiedGroup::end_turn(RaftGroup& group, Milliseconds now) {
  if (!preparing_.empty()) attach_prepared(now);
  if (!deferred_.empty()) decided().hurry();
  if (!waiting_.empty()) use();
  if (leads() && (std::exchange(is_used_, false) || has_postponed() || !queue_.is_idle()))
    group.stay_awake(now);
  QueueGroup::end_turn(group, now);
  was_quiescent_ = leads() && (group.is_quiescent() || (was_quiescent_ && !group.holds_lease(now)));
  if (!was_quiescent_ && !postponed_.empty()) {
    for (; has_postponed() && !must_postpone(postponed_.front()); postponed_.pop_front())
      dispatch(postponed_.front());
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
  std::erase_if(postponed_, [node](const ProxyMessage& one) { return one.from.node == node; });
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
  if (was_quiescent_ || has_postponed() || must_postpone(message))
    return postponed_.push_back(message);
  dispatch(message);
}

bool ProxiedGroup::must_postpone(const ProxyMessage& message) {
  if (const auto* call = std::get_if<CallRequest>(&message.what))
    return !holds_lease() && queue_.needs_lease(*call);
  const auto* publish = std::get_if<PublishRequest>(&message.what);
  return publish && (queue_.holds_publishes() ||
                     (publish->message->size() >= kLargeMessage && !admits(*publish->message)));
}

void ProxiedGroup::dispatch(const ProxyMessage& message) {
  if (waits_for_reading(message)) return;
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
  was_called_ = has_attached_ = true;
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
  const bool fits = fits_on_disk(*request.message);
  const LeaderQueue::Judgement judgement =
      fits ? queue_.judge(request) : LeaderQueue::Judgement{.refused = true};
  if (!fits && takes_reasons(from.node)) without_disk_.emplace(from.node, request.sequence);
  const PublishOrigin origin{from, request.sequence, request.answered};
  // A refusal is replicated too, or the next leader could store a message that was refused.
  if (judgement.refused) return log(RefuseOperation{origin});
  if (judgement.is_duplicate) return log(AcceptOperation{origin});
  const StoredMessage stored(judgement.changed ? *judgement.changed : *request.message);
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
  was_called_ = true;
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

void ProxiedGroup::notify(NodeNumber node, const ConsumerNotice& notice) {
  const auto attached = attached_.find(node);
  if (attached != attached_.end()) send(attached->second.proxy, notice);
}

void ProxiedGroup::tell_all(const StatisticsNotice& statistics) {
  for (const auto& [node, attached] : attached_) send(attached.proxy, statistics);
}

void ProxiedGroup::noted(const PublishOrigin& origin, bool is_accepted,
                         std::optional<QueuePosition> stored) {
  const bool lacks_disk =
      !is_accepted && without_disk_.erase({origin.proxy.node, origin.sequence}) != 0;
  if (!leads() || !is_attached(origin.proxy)) return;
  const NodeNumber node = origin.proxy.node;
  if (stored) last_stored_ = {node, origin.sequence, *stored};
  if (!answers_.empty() && answers_.back().to == node && answers_.back().message.term == term()) {
    auto& run = std::get<PublishedNotice>(answers_.back().message.what);
    const bool is_alike = run.stored == is_accepted && run.lacks_disk == lacks_disk;
    if (is_alike && run.sequence + run.count == origin.sequence) return void(++run.count);
  }
  answers_.push_back(
      {node, {term(), PublishedNotice{origin.sequence, is_accepted, 1, lacks_disk}}});
}

std::vector<ProxiedGroup::Outgoing> ProxiedGroup::take_messages() {
  last_stored_ = {};
  std::ranges::move(std::exchange(answers_, {}), std::back_inserter(messages_));
  return std::exchange(messages_, {});
}

}  // namespace coney
