#include <algorithm>
#include <cassert>

#include "broker/queue/replicated/message_queue_group.h"
#include "broker/queue/wire/call_coding.h"

// What fronts ask of a replicated queue that leads.

namespace coney {

// Nothing waits for a time, for the disk or for another queue.
bool MessageQueue::is_idle() {
  const bool waits_for_time =
      wakes_at_ != UINT64_MAX || wakes_at_uptime_ != UINT64_MAX || is_unused();
  const PendingLetters* letters = pending_letters();
  return !waits_for_time && waiting_calls_.empty() && !core_.is_stalled() &&
         !(relay_ && core_.ready_count() + core_.unacked_count() != 0) &&
         (!letters || letters->count() == 0);
}

// ---- publishers ----

MessageQueue::Judgement MessageQueue::judge(const PublishRequest& publish) {
  assert(group_->member.leads());
  count_publish();
  MessageRef message = publish.message;
  if (!core_.leads()) group_->unserved_since = std::min(group_->unserved_since, host_.wall_time());
  if (relay_ || core_.has_ttl(*message)) set_time();
  if (core_.refuses(message->body().size())) {
    core_.refuse(std::move(message));
    changed();
    return {.refused = true};
  }
  Judgement judgement{.facts = publish.facts};
  judgement.level = core_.judge(*message, judgement.facts);
  storage_of(judgement.level);
  // The horizon of a new lane is to be committed before its first message.
  if (!group_->horizon.has(judgement.level)) plan_horizon();
  const bool takes_room = !core_.will_expire_on_arrival(judgement.level, judgement.facts);
  group_->judged = {0, {}, std::move(message), takes_room};
  return judgement;
}

void MessageQueue::taken(QueuePosition position) {
  if (!group_->judged.message) return;
  group_->judged.position = position;
  group_->add(std::move(group_->judged));
  core_.set_under_way(group_->count, group_->bytes);
  group_decides();
}

// ---- consumers ----

bool MessageQueue::prepare_to_attach(const AttachRequest& request) {
  const auto is_in_memory = [this](const auto& held) {
    const QueueLevel level = level_of(held.position);
    QueueStorage* const storage = find_storage(level);
    return !storage || storage->read_up_to(place_of(held.position));
  };
  return std::ranges::all_of(request.held, is_in_memory);
}

// A node attaches to a new leader, and again after its link was lost. Its consumers keep what they
// hold unless another client has got it meanwhile, so nothing is delivered before they have
// claimed.
void MessageQueue::attach(const ProxyId& front, const AttachRequest& request) {
  const bool serves = core_.leads();
  core_.lead(false);
  give_back(front.node, Settlement::kReturnUnseen);
  for (const Payload& consumer : request.consumers) {
    auto decoded = decode_call(*consumer);
    auto* call = decoded ? std::get_if<QueueCall>(&*decoded) : nullptr;
    if (!call) continue;
    QueueAnswer answer;
    auto& wanted = std::get<SubscribeCall>(*call);
    subscribe(front, wanted, answer);
    core_.resume(wanted.key);
  }
  for (const auto& [position, consumer] : request.held) {
    const ConsumerKey key = LeaderConsumers::key_of(front.node, consumer);
    const bool is_there = group_->consumers.contains(key);
    if (!core_.claim(position, is_there ? &key : nullptr)) {
      if (!has_left(position)) group_->member.send(front, LostNotice{position});
    } else if (!is_there) {
      group_->got.emplace(position, front.node);
    }
  }
  core_.end_claims();
  // A node that comes late does not take the turn from a single active consumer that is served.
  if (!serves && request.latest.position >= group_->latest) {
    group_->latest = request.latest.position;
    core_.go_on_with(LeaderConsumers::key_of(front.node, request.latest.consumer));
  }
  core_.lead(serves);
  changed();
}

// A front repeats the settlements whose answers it has missed. Their messages are not lost.
bool MessageQueue::has_left(QueuePosition position) {
  MessageLane& lane = core_.lane(level_of(position));
  const MessageLane::Entry* entry = lane.find(place_of(position));
  if (!entry) {
    const PagedRange* paged = lane.paged_at_or_behind(place_of(position));
    return !paged || paged->first > place_of(position);
  }
  return entry->state() == MessageLane::State::kLeaving ||
         (entry->state() == MessageLane::State::kUnacked &&
          core_.whose(*entry) == QueueCore::Whose::kDead);
}

ConsumerKey MessageQueue::client_of(const ConsumerKey& consumer) const {
  return group_ ? group_->consumers.client_of(consumer) : consumer;
}

void MessageQueue::detach(const ProxyId& front) {
  give_back(front.node, Settlement::kRequeue);
}

// The node's messages return and its consumers go. Its calls go too, because it repeats them when
// it attaches again.
void MessageQueue::give_back(NodeNumber node, Settlement how) {
  std::erase_if(waiting_calls_, [node](const WaitingCall& each) { return each.proxy == node; });
  for (const ConsumerKey& key : core_.consumers()) {
    if (LeaderConsumers::node_of(key) == node && core_.cancel(key)) used();
  }
  std::vector<QueuePosition> lost;
  core_.for_each_lane([&](QueueLevel level, MessageLane& lane) {
    for (auto at = lane.next_resident(0); at < lane.next_fresh(); at = lane.next_resident(at + 1)) {
      if (has(node, at_level(level, at))) lost.push_back(at_level(level, at));
    }
  });
  for (std::size_t n = 0; n != lost.size(); ++n) settle(lost[n], 1, how, n + 1 != lost.size());
  std::erase_if(group_->got, [node](const auto& each) { return each.second == node; });
  group_->consumers.remove_all(node);
  changed();
}

bool MessageQueue::has(NodeNumber node, QueuePosition position) {
  const MessageLane::Entry* entry = core_.lane_of(position).find(place_of(position));
  if (!entry || entry->state() != MessageLane::State::kUnacked) return false;
  if (const ConsumerKey* holder = core_.holder(*entry)) {
    return LeaderConsumers::node_of(*holder) == node;
  }
  const auto got = group_->got.find(position);
  return got != group_->got.end() && got->second == node;
}

void MessageQueue::settle(const ProxyId& front, const SettleRequest& request) {
  std::vector<PositionRun> runs;
  for (QueuePosition at = request.first; at != request.first + request.count; ++at) {
    if (!has(front.node, at)) continue;
    if (runs.empty() || runs.back().end() != at) runs.push_back({at, 0});
    ++runs.back().count;
    group_->got.erase(at);
  }
  for (const PositionRun& run : runs) {
    settle(run.first, run.count, request.how, request.more || &run != &runs.back());
  }
}

void MessageQueue::deliver_to_proxy(const ConsumerKey& key, const ConsumerOptions& consumer,
                                    QueuePosition position, const MessageFacts& facts,
                                    const MessageRef& message) {
  assert(group_->member.leads());
  DeliveryNotice notice{.position = position,
                        .redelivered = facts.redelivered || was_seen(position),
                        .message = message,
                        .consumer = key.number,
                        .kept = !consumer.no_ack};
  group_->latest = std::max(group_->latest, position);
  if (core_.shows_counts()) notice.counts = facts.counts;
  consumer.gate->window->mailed(static_cast<std::int64_t>(message->size()));
  counters_.deliveries.delivered(consumer.no_ack, notice.redelivered);
  if (!std::exchange(group_->decides, true)) host_.end_turn_later(id_);
  group_->member.deliver(LeaderConsumers::node_of(key), std::move(notice));
}

void MessageQueue::credit(const ProxyId& front, const CreditRequest& request) {
  const ConsumerKey key = LeaderConsumers::key_of(front.node, request.consumer);
  if (group_->consumers.credit(key, request.bytes)) resume(key);
}

// ---- calls ----

void MessageQueue::subscribe(const ProxyId& front, SubscribeCall& call, QueueAnswer& answer) {
  group_->consumers.add(front.node, call);
  answer = this->answer(call);
  if (answer.status != QueueStatus::kOk) group_->consumers.remove(call.key);
  plan_horizon();
}

void MessageQueue::call(const ProxyId& front, const CallRequest& request) {
  auto decoded = decode_call(*request.call);
  if (!decoded) return;
  if (const auto* browse = std::get_if<BrowseCall>(&*decoded)) {
    const auto then = [this, front, number = request.number](BrowseSlice slice) {
      group_->member.send(front, CallAnswer{number, encode_slice(std::move(slice))});
      host_.end_turn_later(id_);
    };
    return this->browse(*browse, while_here(then));
  }
  QueueCall& call = std::get<QueueCall>(*decoded);
  if (auto* wanted = std::get_if<SubscribeCall>(&call)) {
    QueueAnswer answer{.status = QueueStatus::kGone};
    if (!is_being_deleted_) subscribe(front, *wanted, answer);
    answer_front(front, request.number, false, answer);
    return resume(wanted->key);
  }
  if (auto* cancel = std::get_if<CancelCall>(&call)) {
    cancel->key = LeaderConsumers::key_of(front.node, cancel->key.number);
    group_->consumers.remove(cancel->key);
  }
  const auto* get = std::get_if<GetCall>(&call);
  const bool keeps = get && !get->no_ack;
  const auto then = [this, front, keeps, number = request.number](const QueueAnswer& answer) {
    answer_front(front, number, keeps, answer);
  };
  if (const auto answer = call_from(front.node, call, QueueCaller{{}, then})) then(*answer);
}

void MessageQueue::answer_front(const ProxyId& front, Sequence number, bool keeps,
                                const QueueAnswer& answer) {
  const bool is_there = group_->member.is_attached(front);
  if (keeps && answer.delivery && is_there) {
    group_->got.emplace(answer.delivery->position, front.node);
  } else if (keeps && answer.delivery) {
    settle(answer.delivery->position, 1, Settlement::kReturnUnseen, false);
  }
  group_->member.send(front, CallAnswer{number, encode_answer(answer)});
  host_.end_turn_later(id_);
}

}  // namespace coney
