#include "broker/queue/replicated/message_leader.h"

#include <algorithm>
#include <cassert>

#include "broker/model/message/waiting_message.h"
#include "broker/queue/core/message_sorter.h"
#include "broker/queue/local/queue_tap.h"
#include "broker/queue/replicated/joined_slices.h"
#include "broker/queue/wire/call_coding.h"

namespace coney {

void MessageLeader::begin_to_serve() {
  queue_.core().lead_as_of(std::exchange(unserved_expiry_, UINT64_MAX));
}

void MessageLeader::note_committed(std::uint64_t expiry) {
  if (replica_.leads() && !queue_.core().leads())
    unserved_expiry_ = std::min(unserved_expiry_, expiry);
}

void MessageLeader::stop_leading() {
  unserved_expiry_ = UINT64_MAX;
  consumers_.clear();
  got_.clear();
  browses_.clear();
  latest_ = {};
}

// ---- publishers ----

bool MessageLeader::holds_publishes() {
  return queue_.closing() && !queue_.closing()->refuses_messages();
}

MessageLeader::Judgement MessageLeader::judge(const PublishRequest& publish) {
  assert(replica_.leads());
  queue_.count_publish();
  MessageRef message = publish.message;
  if (queue_.closing()) return {.refused = true};
  if (queue_.relays() || queue_.core().has_ttl(*message)) queue_.set_time();
  if (queue_.core().refuses(message->body().size()) ||
      (publish.facts.is_transferred && queue_.core().would_drop_for(message->body().size()))) {
    if (queue_.host().tap()) tap_refused(queue_, message);
    if (!publish.facts.is_transferred) queue_.core().refuse(std::move(message));
    queue_.changed();
    return {.refused = true};
  }
  Judgement judgement{.facts = publish.facts};
  // A delay ends by the leader's clock, so it has to begin by that clock.
  if (queue_.relays() && publish.facts.time != queue_.host().wall_time()) {
    judgement.facts.time = queue_.host().wall_time();
    message = judgement.changed =
        begin_wait(*message, queue_.core().settings().purpose, judgement.facts.time);
  }
  judgement.level = queue_.core().judge(*message, judgement.facts);
  queue_.lanes().storage_of(judgement.level);
  horizon_.plan_for(judgement.level);
  const bool takes_room = !queue_.core().will_expire_on_arrival(judgement.level, judgement.facts);
  if (MessageSorter* sorter = queue_.core().choice().sorter();
      sorter && takes_room && queue_.core().settings().overflow != Overflow::kDropHead)
    sorter->expect(*message, uncommitted_.count(), queue_.core().deliveries_close_groups());
  judged_ = {0, std::move(message), takes_room, publish.facts.is_transferred};
  return judgement;
}

void MessageLeader::taken(QueuePosition position) {
  if (!judged_.message) return;
  judged_.position = position;
  uncommitted_.add(std::move(judged_));
  queue_.core().set_under_way(uncommitted_.count(), uncommitted_.bytes());
  replica_.note_decisions();
}

// ---- consumers ----

// A message beyond the horizon shows that the former leader has passed over others.
std::uint64_t MessageLeader::prepare_to_attach(std::span<const QueuePosition> held) {
  if (held.empty()) return 0;
  MessageChoice& choice = queue_.core().choice();
  std::vector<QueuePosition> highest;
  for (auto end = held.end(); end != held.begin();) {
    highest.push_back(end[-1]);
    end = std::ranges::lower_bound(held, at_level(level_of(end[-1]), 0));
  }
  const bool has_skipped =
      !horizon_.seen().empty() &&
      !std::ranges::all_of(highest, std::bind_front(&HorizonKeeper::was_seen, &horizon_));
  std::uint64_t unread = 0;
  if (choice.needs_sorting() || has_skipped) {
    for (const QueuePosition position : held)
      unread += choice.begin_sorting().prepare_claim(position);
    queue_.cache().wake();
    queue_.core().follow_rules();
    queue_.lanes().store_changes();
    return unread;
  }
  for (const QueuePosition position : highest) {
    QueueStorage* const storage = queue_.lanes().find_storage(level_of(position));
    if (!storage || storage->read_up_to(place_of(position))) continue;
    unread += place_of(position) + 1 - queue_.core().lanes().of(position).first_paged().first;
  }
  return unread;
}

// A proxy attaches to a new leader, and again after its link was lost. Its consumers keep their
// messages unless another client has got them meanwhile, so deliveries pause during the claims.
void MessageLeader::attach(const ProxyId& proxy, const AttachRequest& request) {
  const bool serves = queue_.core().leads();
  queue_.core().lead(false);
  give_back(proxy.node, Settlement::kReturnUnseen);
  for (const Payload& consumer : request.consumers) {
    auto decoded = decode_call(*consumer);
    auto* call = decoded ? std::get_if<QueueCall>(&*decoded) : nullptr;
    if (!call) continue;
    QueueAnswer answer;
    auto& wanted = std::get<SubscribeCall>(*call);
    subscribe(proxy, wanted, answer);
    if (answer.status != QueueStatus::kOk && request.takes_cancels)
      replica_.send(proxy, CancelNotice{wanted.key.number});
    queue_.core().resume(wanted.key);
  }
  for (const auto& [position, consumer] : request.held) {
    const ConsumerKey key = LeaderConsumers::key_of(proxy.node, consumer);
    const bool is_there = consumers_.contains(key);
    if (!queue_.core().claim(position, is_there ? &key : nullptr)) {
      if (!has_left(position)) replica_.send(proxy, LostNotice{position});
    } else if (!is_there) {
      got_.emplace(position, proxy.node);
    }
  }
  queue_.core().end_claims();
  // A proxy that attaches late does not displace a single active consumer that is being served.
  if (!serves) find_active_consumer(proxy.node, request);
  queue_.core().lead(serves);
  queue_.changed();
}

void MessageLeader::find_active_consumer(NodeNumber node, const AttachRequest& request) {
  const ConsumerKey key = LeaderConsumers::key_of(node, request.latest.consumer);
  const auto is_its = [&](const HeldMessage& each) {
    return each.consumer == request.latest.consumer && holds(node, each.position);
  };
  const Service service{std::ranges::any_of(request.held, is_its), request.latest.position};
  if (!consumers_.contains(key) || service < latest_) return;
  latest_ = service;
  queue_.core().go_on_with(key);
}

// A proxy repeats the settlements whose answers it has missed. Their messages are not lost.
bool MessageLeader::has_left(QueuePosition position) {
  MessageLane& lane = queue_.core().lanes().at(level_of(position));
  const MessageLane::Entry* entry = lane.find(place_of(position));
  if (lane.is_parked(place_of(position))) return false;
  if (!entry) {
    const PagedRange* paged = lane.paged_at_or_behind(place_of(position));
    return !paged || paged->first > place_of(position);
  }
  return entry->state() == MessageLane::State::kLeaving ||
         (entry->state() == MessageLane::State::kUnacked &&
          queue_.core().whose(*entry) == QueueCore::Whose::kDead);
}

void MessageLeader::detach(const ProxyId& proxy) {
  give_back(proxy.node, Settlement::kRequeue);
}

// Requeues the node's messages and cancels its consumers. Its calls are dropped too, because the
// proxy repeats them when it attaches again.
void MessageLeader::give_back(NodeNumber node, Settlement how) {
  queue_.calls().drop_from(node);
  std::erase_if(browses_, [node](const Browse& each) { return each.proxy.node == node; });
  for (const ConsumerKey& key : queue_.core().consumers().keys()) {
    if (LeaderConsumers::node_of(key) == node && queue_.core().cancel(key, Outstanding::kReturned))
      queue_.used();
  }
  std::vector<QueuePosition> lost;
  queue_.core().lanes().for_each([&](QueueLevel level, MessageLane& lane) {
    for (auto at = lane.next_resident(0); at < lane.next_fresh(); at = lane.next_resident(at + 1)) {
      if (holds(node, at_level(level, at))) lost.push_back(at_level(level, at));
    }
  });
  for (std::size_t n = 0; n != lost.size(); ++n)
    queue_.settle(lost[n], 1, how, n + 1 != lost.size());
  std::erase_if(got_, [node](const auto& each) { return each.second == node; });
  consumers_.remove_all(node);
  queue_.changed();
}

bool MessageLeader::holds(NodeNumber node, QueuePosition position) {
  const MessageLane::Entry* entry = queue_.core().lanes().of(position).find(place_of(position));
  if (!entry || entry->state() != MessageLane::State::kUnacked) return false;
  if (const ConsumerKey* holder = queue_.core().holder(*entry)) {
    return LeaderConsumers::node_of(*holder) == node;
  }
  const auto got = got_.find(position);
  return got != got_.end() && got->second == node;
}

void MessageLeader::settle(const ProxyId& proxy, const SettleRequest& request) {
  std::vector<PositionRun> runs;
  for (QueuePosition at = request.first; at != request.first + request.count; ++at) {
    if (!holds(proxy.node, at)) continue;
    if (runs.empty() || runs.back().end() != at) runs.push_back({at, 0});
    ++runs.back().count;
    got_.erase(at);
  }
  if (request.annotations && !runs.empty())
    return queue_.settle_annotated(request.first, request.how, *request.annotations);
  for (const PositionRun& run : runs) {
    queue_.settle(run.first, run.count, request.how, request.more || &run != &runs.back());
  }
}

void MessageLeader::deliver(const ConsumerKey& key, const ConsumerOptions& consumer,
                            QueuePosition position, const MessageFacts& facts,
                            const MessageRef& message) {
  assert(replica_.leads());
  DeliveryNotice notice{.position = position,
                        .redelivered = facts.redelivered || horizon_.was_seen(position),
                        .message = message,
                        .consumer = key.number,
                        .kept = !consumer.no_ack};
  latest_ = {true, std::max(latest_.highest, position)};
  notice.counts = queue_.core().counts_for(consumer, facts.counts);
  consumer.gate->window->mailed(static_cast<std::int64_t>(message->size()));
  queue_.counters().deliveries.delivered(consumer.no_ack, notice.redelivered);
  queue_.request_end_turn();
  replica_.deliver(LeaderConsumers::node_of(key), std::move(notice));
}

void MessageLeader::credit(const ProxyId& proxy, const CreditRequest& request) {
  const ConsumerKey key = LeaderConsumers::key_of(proxy.node, request.consumer);
  if (request.grant) queue_.grant(key, *request.grant);
  if (consumers_.credit(key, request.bytes)) queue_.resume(key);
}

// ---- calls ----

void MessageLeader::subscribe(const ProxyId& proxy, SubscribeCall& call, QueueAnswer& answer) {
  consumers_.add(proxy.node, call);
  answer = queue_.calls().answer(call);
  if (answer.status != QueueStatus::kOk) consumers_.remove(call.key);
  horizon_.plan();
}

void MessageLeader::answer_browses() {
  assert(replica_.serves());
  const auto read_slice = [this](const BrowseCall& call, BrowseThen then) {
    if (!replica_.serves()) return then({.gone = true});
    queue_.browse(call, lifetime_.guard(std::move(then)));
  };
  for (const Browse& browse : std::exchange(browses_, {})) {
    const auto then = [this, proxy = browse.proxy, number = browse.number](BrowseSlice slice) {
      slice.time = queue_.host().wall_time();
      slice.steady_origin = clock_origin_;
      slice.steady_time = clock_origin_ + queue_.host().uptime();
      replica_.send(proxy, CallAnswer{number, encode_slice(std::move(slice))});
      queue_.host().end_turn_later(queue_.id());
    };
    join_slices(read_slice, browse.call, then);
  }
}

void MessageLeader::call(const ProxyId& proxy, const CallRequest& request) {
  auto decoded = decode_call(*request.call);
  if (!decoded) return;
  if (const auto* browse = std::get_if<BrowseCall>(&*decoded)) {
    browses_.push_back({proxy, request.number, *browse});
    return queue_.request_end_turn();
  }
  QueueCall& call = std::get<QueueCall>(*decoded);
  if (auto* wanted = std::get_if<SubscribeCall>(&call); wanted && !queue_.is_being_deleted()) {
    QueueAnswer answer;
    subscribe(proxy, *wanted, answer);
    answer_proxy(proxy, request.number, false, answer);
    return queue_.resume(wanted->key);
  }
  if (auto* cancel = std::get_if<CancelCall>(&call)) {
    cancel->key = LeaderConsumers::key_of(proxy.node, cancel->key.number);
    consumers_.remove(cancel->key);
  }
  const auto* get = std::get_if<GetCall>(&call);
  const bool keeps = get && !get->no_ack;
  const auto then = [this, proxy, keeps, number = request.number](const QueueAnswer& answer) {
    answer_proxy(proxy, number, keeps, answer);
  };
  if (const auto answer = queue_.calls().take(proxy.node, call, QueueCaller{{}, then}))
    then(*answer);
}

void MessageLeader::answer_proxy(const ProxyId& proxy, Sequence number, bool keeps,
                                 const QueueAnswer& answer) {
  const bool is_there = replica_.is_attached(proxy);
  if (keeps && answer.delivery && is_there) {
    got_.emplace(answer.delivery->position, proxy.node);
  } else if (keeps && answer.delivery) {
    queue_.settle(answer.delivery->position, 1, Settlement::kReturnUnseen, false);
  }
  replica_.send(proxy, CallAnswer{number, encode_answer(answer)});
  queue_.host().end_turn_later(queue_.id());
}

}  // namespace coney
