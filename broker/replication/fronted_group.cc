#include "broker/replication/fronted_group.h"

#include <algorithm>

#include "broker/message/stored_message.h"

namespace coney {
namespace {

constexpr Milliseconds kAttachWithin = 1000;

}  // namespace

// --- the lead ------------------------------------------------------------------------------------

void FrontedGroup::began_to_lead(Milliseconds now) {
  waiting_ = links_;
  wait_until_ = now + kAttachWithin;
  for (const NodeNumber node : links_) announce(node);
}

void FrontedGroup::stopped_leading() {
  waiting_.clear();
  attached_.clear();
  settled_.clear();
  while_waking_.clear();
  last_published_ = SIZE_MAX;
}

// Before all have attached the queue would give to others what consumers of a front have.
bool FrontedGroup::knows_consumers(Milliseconds now) {
  if (now >= wait_until_ || !keeps(RaftRule::kAttach)) waiting_.clear();
  return waiting_.empty();
}

void FrontedGroup::end_turn(RaftGroup& group, Milliseconds now) {
  if (leads() && (std::exchange(is_used_, false) || !queue_.is_idle())) group.stay_awake(now);
  QueueGroup::end_turn(group, now);
  has_rested_ = leads() && (group.rests() || (has_rested_ && !group.leads_alone(now)));
  if (!has_rested_ && !while_waking_.empty()) {
    for (const FrontMessage& message : std::exchange(while_waking_, {})) receive(message);
    QueueGroup::end_turn(group, now);
  }
  if (!leads()) return;
  if (const RaftIndex index = written_in(); index != 0) {
    for (auto& [node, attached] : attached_)
      if (attached.settled != 0)
        settled_.push_back({index, node, std::exchange(attached.settled, 0)});
  }
  answer_settlements();
}

void FrontedGroup::answer_settlements() {
  for (; !settled_.empty() && settled_.front().index <= applied(); settled_.pop_front())
    send(attached_[settled_.front().node].front, SettleAnswer{settled_.front().sequence});
}

// --- fronts --------------------------------------------------------------------------------------

void FrontedGroup::connected(NodeNumber node) {
  use();
  links_.insert(node);
  if (leads()) announce(node);
}

void FrontedGroup::disconnected(NodeNumber node) {
  use();
  last_published_ = SIZE_MAX;
  std::erase_if(while_waking_, [node](const FrontMessage& one) { return one.from.node == node; });
  links_.erase(node);
  waiting_.erase(node);
  const auto attached = attached_.find(node);
  if (attached == attached_.end() || !attached->second.here) return;
  attached->second.here = false;
  attached->second.settled = 0;
  std::erase_if(settled_, [node](const Settled& one) { return one.node == node; });
  queue_.detach(attached->second.front);
}

void FrontedGroup::receive(const FrontMessage& message) {
  if (leads() && message.term == 0) return announce(message.from.node);
  if (!leads() || (message.term != term() && keeps(RaftRule::kTerm))) return;
  use();
  if (has_rested_) return while_waking_.push_back(message);
  std::visit([&](const auto& what) { handle(message.from, what); }, message.what);
}

void FrontedGroup::handle(const FrontId& from, const AttachRequest& request) {
  Attached& attached = attached_[from.node];
  if (attached.front != from) attached = {from, false, 0, 0};
  attached.here = true;
  attached.taken = std::max(attached.taken, request.answered);
  queue_.attach(from, request);
  waiting_.erase(from.node);
}

void FrontedGroup::handle(const FrontId& from, const PublishRequest& request) {
  const std::optional<PublishSessions::Outcome> outcome = sessions().find(from, request.sequence);
  if (!outcome) return;
  if (!keeps(RaftRule::kOutcomes) && request.sequence <= sessions().last(from))
    return send(from, PublishedNotice{request.sequence, true});
  Attached& attached = attached_[from.node];
  if (*outcome != PublishSessions::Outcome::kUnknown)
    send(from, PublishedNotice{request.sequence, *outcome == PublishSessions::Outcome::kStored});
  else if (request.sequence > attached.taken)
    take(from, request);
  attached.taken = std::max(attached.taken, request.sequence);
}

void FrontedGroup::take(const FrontId& from, const PublishRequest& request) {
  const FrontedQueue::Judgement judgement = queue_.judge(request);
  const PublishOrigin origin{from, request.sequence, request.answered};
  if (judgement.refused) {
    if (!keeps(RaftRule::kRefusals)) return send(from, PublishedNotice{request.sequence, false});
    return log(RefuseOperation{origin});
  }
  const StoredMessage stored(*request.message);
  queue_.taken(
      publish(judgement.level, {0, origin, judgement.facts, stored.prefix(), stored.data()}));
}

void FrontedGroup::handle(const FrontId& from, const SettleRequest& request) {
  Attached& attached = attached_[from.node];
  queue_.settle(from, request);
  attached.settled = request.sequence;
}

bool FrontedGroup::is_attached(const FrontId& front) const {
  const auto attached = attached_.find(front.node);
  return attached != attached_.end() && attached->second.here && attached->second.front == front;
}

void FrontedGroup::send(const FrontId& front, decltype(LeaderMessage::what) what) {
  if (is_attached(front)) messages_.push_back({front.node, {term(), std::move(what)}});
}

void FrontedGroup::send(NodeNumber node, decltype(LeaderMessage::what) what) {
  const auto attached = attached_.find(node);
  if (attached != attached_.end()) send(attached->second.front, std::move(what));
}

void FrontedGroup::tell_all(const StatisticsNotice& statistics) {
  for (const auto& [node, attached] : attached_) send(attached.front, statistics);
}

void FrontedGroup::noted(const PublishOrigin& origin, bool stored) {
  if (!leads() || !is_attached(origin.front)) return;
  // Deliveries come in between; that its publisher hears of a message a little sooner does no harm.
  Outgoing* last = last_published_ < messages_.size() ? &messages_[last_published_] : nullptr;
  auto* run = last && last->to == origin.front.node
                  ? std::get_if<PublishedNotice>(&last->message.what)
                  : nullptr;
  if (run && run->stored == stored && run->sequence + run->count == origin.sequence)
    return void(++run->count);
  last_published_ = messages_.size();
  send(origin.front, PublishedNotice{origin.sequence, stored});
}

}  // namespace coney
