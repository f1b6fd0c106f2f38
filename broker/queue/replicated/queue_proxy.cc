#include "broker/queue/replicated/queue_proxy.h"

#include <algorithm>
#include <cassert>

#include "broker/message/stored_message.h"
#include "broker/message/waiting_message.h"

namespace coney {
namespace {

// Of messages that the leader has not answered: then publishers wait.
constexpr std::size_t kMostUnanswered = std::size_t{16} << 20;
// Answers of the disk to a member that has left would be taken for those to the next one.
constexpr std::uint64_t kUntilAnswered = 10'000;  // milliseconds
// For so many milliseconds an auto-delete queue waits for the consumers of a node that is away.
constexpr std::uint64_t kUntilAbandoned = 10'000;

// The leader names the node of every client; to that node itself its number is 0.
void see_from(NodeNumber self, std::optional<ConsumerKey>& consumer) {
  if (!consumer || node_of(consumer->connection.shard) != self) return;
  ShardId& shard = consumer->connection.shard;
  shard = local_shard(static_cast<std::size_t>(shard) % kMaxShards);
}

bool follows(const DeliveryNotice& next, const DeliverMail& run) {
  return next.position == run.position + run.messages.size() &&
         next.redelivered == run.redelivered && next.counts == run.counts;
}

}  // namespace

QueueProxy::QueueProxy(QueueHost& host, QueueJournal& journal, QueueId id,
                       std::shared_ptr<const QueueRecord> record, QueueSettingsPtr settings,
                       StoredQueueId stored_id, QueuePlace place, MakeMember make)
    : Queue(host, journal, id, std::move(record), stored_id),
      links_(*place.links),
      settings_(std::move(settings)),
      nodes_(std::move(place.nodes)),
      make_(std::move(make)),
      member_(is_here() ? make_member(place.founders) : nullptr),
      front_(links_.self(), *this),
      // A single founder may have been a plain queue, which is older than its group.
      is_late_(place.founders != nodes_.size() || place.founders == 1) {
  replicated_ = true;
}

QueueProxy::QueueProxy(QueueHost& host, QueueJournal& journal, std::unique_ptr<ReplicaQueue> plain,
                       QueueSettingsPtr settings, QueuePlace place, MakeMember make)
    : Queue(host, journal, plain->id(), plain->shared_record(), plain->stored_id()),
      links_(*place.links),
      settings_(std::move(settings)),
      nodes_(place.nodes),
      make_(std::move(make)),
      member_(std::move(plain)),
      front_(links_.self(), *this),
      is_ready_(true) {
  replicated_ = true;
  await_restore();
  take_over(member_->replicate(std::move(place)));
  turn_ends();
}

// ---- members ----

bool QueueProxy::is_here() const {
  const NodeNumber self = links_.self().node;
  return std::ranges::any_of(nodes_, [self](MemberId id) { return node_of(id) == self; });
}

std::unique_ptr<ReplicaQueue> QueueProxy::make_member(std::uint64_t founders) {
  QueuePlace place{&links_, nodes_, founders};
  if (make_) return make_(settings_, std::move(place));
  return std::make_unique<MessageQueue>(host_, journal_, id_, record_, settings_, stored_id_,
                                        std::move(place));
}

// To the group they are the clients of this front, which has taken them over from a leader.
void QueueProxy::take_over(const ReplicaQueue::Clients& clients) {
  assert(consumers_.empty() && numbers_.empty());
  for (const QueueCore::Subscription& each : clients.consumers) {
    consumers_.emplace(++last_consumer_, Consumer{.key = each.key,
                                                  .options = each.options,
                                                  .is_known = true,
                                                  .has_begun = each.has_room,
                                                  .reading = each.reading,
                                                  .unsettled = each.unsettled});
    numbers_[each.key] = last_consumer_;
    note_node(last_consumer_, each.key);
  }
  std::map<ConsumerKey, ProxyConsumer> holders = numbers_;
  for (const auto& [position, key] : clients.held) {
    if (key && !holders.contains(*key)) note_node(holders[*key] = ++last_consumer_, *key);
    front_.take(position, key ? holders.at(*key) : ProxyConsumer{0});
  }
}

void QueueProxy::note_node(ProxyConsumer number, const ConsumerKey& key) {
  const NodeNumber node = node_of(key.connection.shard);
  if (node != NodeNumber{}) of_other_nodes_.emplace(node, number);
}

// One that goes stays until the others have agreed on it: without it they may be no majority.
void QueueProxy::change_nodes(std::vector<MemberId> nodes) {
  nodes_ = std::move(nodes);
  if (member_) {
    if (group()) group()->set_nodes(nodes_);
  } else {
    join();
  }
  turn_ends();
}

void QueueProxy::join() {
  if (member_ || is_being_deleted_ || until_resigned_ != 0 || !is_here()) return;
  if (former_ && host_.uptime() < left_at_ + kUntilAnswered) {
    return host_.wake_queue_at_uptime(id_, left_at_ + kUntilAnswered);
  }
  member_ = make_member(0);
  if (!is_ready_) return;
  std::vector<RecoveredLane> nothing;
  former_ ? member_->restore(nothing, Replica::resigned()) : member_->found();
}

// If the node is still to have a replica, join() follows with an empty one.
void QueueProxy::leave() {
  assert(group());
  front_.disconnected(links_.self().node);
  assert(until_resigned_ == 0);
  until_resigned_ = group()->resign();
  former_ = std::move(member_);
  left_at_ = host_.uptime();
}

// ---- turns ----

void QueueProxy::turn_ends() {
  if (!std::exchange(turn_ends_, true)) host_.end_turn_later(id_);
}

// What is said to the leader, or to other fronts, may be said in this node.
void QueueProxy::end_turn() {
  turn_ends_ = false;
  if (is_being_deleted_) return;
  do {
    while (exchange_messages()) {
    }
    if (group()) member_->end_turn();
    tell_publishers();
    serve_gathered();
    give_credit();
  } while (front_.has_messages() || (group() && group()->has_messages()));
  open_or_close();
}

bool QueueProxy::exchange_messages() {
  const NodeNumber self = links_.self().node, leader = front_.leader();
  auto to_leader = front_.take_messages();
  for (ProxyMessage& message : to_leader) {
    if (leader != self) {
      links_.send(leader, stored_id_, std::move(message));
    } else if (group()) {
      group()->receive(message);
    }
  }
  if (!group()) return false;
  auto to_fronts = group()->take_messages();
  for (ProxiedGroup::Outgoing& each : to_fronts) {
    if (each.to == self) {
      hear(self, each.message);
    } else {
      links_.send(each.to, stored_id_, std::move(each.message));
    }
  }
  return !to_leader.empty() || !to_fronts.empty();
}

void QueueProxy::hear(NodeNumber from, const LeaderMessage& message) {
  const bool leads = std::holds_alternative<LeadsNotice>(message.what) && message.term > term_;
  if (leads) abandoned_gets_.clear();
  if (leads && term_ == 0) links_.note_bootstrapped(stored_id_);
  if (leads && std::exchange(term_, message.term) != 0) cancel_who_asked();
  front_.receive(from, message);
  // The replica reports no further change until report() has asked it, which needs the lead.
  if (leads) touched();
}

// By x-cancel-on-ha-failover. One that has no answer yet begins with the new leader.
void QueueProxy::cancel_who_asked() {
  for (auto next = numbers_.begin(); next != numbers_.end();) {
    const auto [key, number] = *next++;
    const Consumer& consumer = consumers_.at(number);
    if (!consumer.is_known || !consumer.options.cancel_on_failover) continue;
    numbers_.erase(key);
    remove(number);
    cancel({key});
  }
}

// What has waited for room goes back to the queue if it can, else to the consumer without room.
void QueueProxy::remove(ProxyConsumer number) {
  serve_gathered();
  const auto removed = consumers_.extract(number);
  if (!removed) return;
  Consumer& consumer = removed.mapped();
  while (consumer.is_owed_all() && !consumer.waiting.empty()) {
    send(next_mail(consumer, 0), consumer.options);
  }
  for (const DeliveryNotice& delivery : consumer.waiting) {
    front_.settle(delivery.position, 1, Settlement::kReturnUnseen);
  }
}

// While nobody leads all that is meant for the queue waits at its publishers' expense.
void QueueProxy::open_or_close() {
  const std::size_t most = restoring() ? kMostUnanswered / 2 : kMostUnanswered;
  const bool is_open =
      is_ready_ && front_.leader() != NodeNumber{} && front_.unanswered_bytes() < most;
  if (is_open && restoring()) {
    end_restore();
  } else if (!is_open && !restoring()) {
    await_restore();
    host_.interrupted(id_);
  }
}

void QueueProxy::receive(NodeNumber from, GroupMessage message) {
  if (const auto* said = std::get_if<LeaderMessage>(&message)) hear(from, *said);
  turn_ends();
  if (!group()) return;
  if (std::holds_alternative<DroppedNotice>(message) && !is_here()) return leave();
  if (auto* raft = std::get_if<RaftMessage>(&message)) {
    if (!group()->receive(std::move(*raft))) leave();
    return;
  }
  if (const auto* wanted = std::get_if<CopyRequest>(&message)) {
    return group()->receive(from, *wanted);
  }
  if (const auto* part = std::get_if<CopyPart>(&message)) return group()->receive(*part);
  const auto* asked = std::get_if<ProxyMessage>(&message);
  if (!asked) return;
  group()->receive(*asked);
  if (!std::holds_alternative<AttachRequest>(asked->what)) return;
  group()->drop_if_unwanted(from);
  is_told_ = false;
  touched();
}

void QueueProxy::link_changed(NodeNumber node, bool is_linked) {
  if (!is_linked && node == front_.leader()) {
    abandoned_gets_.clear();
    touched();
  }
  if (!is_linked) front_.disconnected(node);
  if (group()) is_linked ? group()->connected(node) : group()->node_lost(node);
  turn_ends();
}

// ---- publishers ----

void QueueProxy::pass_on(MessageRef message, MessageFacts facts, const Publisher& publisher) {
  assert(!is_being_deleted_);
  turn_ends();
  if (settings_->relays()) [[unlikely]] {
    facts = {.time = host_.wall_time()};
    message = begin_wait(*message, settings_->purpose, facts.time);
  }
  const Sequence sequence = front_.publish(StoredMessage::as_persistent(std::move(message)), facts);
  if (publishers_.empty()) first_publisher_ = sequence;
  assert(sequence == first_publisher_ + publishers_.size());
  publishers_.emplace_back(publisher);
}

PublishOutcome QueueProxy::publish(MessageRef message, const PublishId& id, BodyId,
                                   const MessageFacts& facts) {
  host_.check_thread();
  if (is_being_deleted_) return PublishOutcome::kTaken;
  pass_on(std::move(message), facts, id);
  if (front_.leader() != links_.self().node) host_.publishes_to(front_.leader(), id.connection);
  return id.sequence == 0 ? PublishOutcome::kTaken : PublishOutcome::kLater;
}

bool QueueProxy::take_letter(const DeadLetterMail& letter) {
  if (is_being_deleted_) return false;
  pass_on(letter.message, letter.facts, Letter{letter.source, letter.position});
  return true;
}

void QueueProxy::answered(Sequence sequence, bool stored) {
  if (sequence - first_publisher_ >= publishers_.size()) return;  // the queue is gone
  const Publisher publisher =
      *std::exchange(publishers_[sequence - first_publisher_], std::nullopt);
  for (; !publishers_.empty() && !publishers_.front(); ++first_publisher_) publishers_.pop_front();
  const auto* letter = std::get_if<Letter>(&publisher);
  if (!letter) return confirm(std::get<PublishId>(publisher), stored);
  if (letter->source.valid()) host_.answer_letter(letter->source, letter->position, id_, stored);
}

void QueueProxy::confirm(const PublishId& id, bool accepted) {
  if (id.sequence == 0) return;
  const ConfirmMail next{.first = id, .accepted = accepted};
  if (confirms_.empty() || !confirms_.back().join(next)) confirms_.push_back(next);
}

void QueueProxy::tell_publishers() {
  for (const ConfirmMail& confirm : std::exchange(confirms_, {})) host_.confirm(confirm);
}

bool QueueProxy::behind() const {
  if (leads_here()) return member_->behind();
  if (settings_->type == QueueType::kStream) return false;
  const QueueGauges& gauges = statistics_.gauges;
  return gauges.messages_ready > Backlog::kBehindFrom && gauges.consumers != 0;
}

// ---- consumers ----

void QueueProxy::settle(QueuePosition first, std::uint64_t count, Settlement settlement,
                        bool more) {
  host_.check_thread();
  front_.settle(first, count, settlement, more);
  turn_ends();
}

// Of one whose clients had the queue before it was replicated, and use it by way of this node.
void QueueProxy::node_lost(NodeNumber node) {
  serve_gathered();
  const auto [first, end] = of_other_nodes_.equal_range(node);
  for (auto each = first; each != end; ++each)
    front_.settle_all(each->second, Settlement::kRequeue);
  of_other_nodes_.erase(node);
  turn_ends();
}

void QueueProxy::resume(const ConsumerKey& key) {
  const auto number = numbers_.find(key);
  if (number == numbers_.end()) return;
  Consumer& consumer = consumers_.at(number->second);
  consumer.has_begun = true;
  serve(number->second, consumer);
}

void QueueProxy::deliver(const DeliveryNotice& delivery) {
  const auto consumer = consumers_.find(delivery.consumer);
  if (consumer == consumers_.end()) {
    front_.settle(delivery.position, 1, Settlement::kReturnUnseen);
    return;
  }
  if (consumer->second.takes(delivery.position)) {
    if (gathers_ != delivery.consumer) serve_gathered();
    gathers_ = delivery.consumer;
    consumer->second.waiting.push_back(delivery);
  } else {
    credit_of(consumer->first, consumer->second).bytes += delivery.message->size();
  }
}

// A leader may have been asked for the same twice, and a stream has it for both.
bool QueueProxy::Consumer::takes(QueuePosition position) {
  if (!reading) return true;
  StreamStart& start = reading->start;
  if (start.kind == StreamStart::Kind::kOffset && position < start.value) return false;
  start = {StreamStart::Kind::kOffset, position + 1};
  return true;
}

void QueueProxy::credit(const ConsumerKey& key, std::uint64_t count) {
  const auto number = numbers_.find(key);
  if (number == numbers_.end()) return;
  Consumer& consumer = consumers_.at(number->second);
  consumer.unsettled -= std::min(count, consumer.unsettled);
  credit_of(number->second, consumer).settled += count;
  serve(number->second, consumer);
}

void QueueProxy::serve(ProxyConsumer number, Consumer& consumer) {
  while (consumer.has_begun && !consumer.waiting.empty() && consumer.has_room() &&
         admits(consumer.options)) {
    DeliverMail mail = next_mail(consumer, consumer.reading ? 0 : room_of(consumer.options));
    credit_of(number, consumer).bytes += mail.messages.bytes();
    ++consumer.unsettled;
    send(std::move(mail), consumer.options);
  }
}

// Before anything else is said to a client, so that gathering changes no order.
void QueueProxy::serve_gathered() {
  const auto consumer = consumers_.find(std::exchange(gathers_, 0));
  if (consumer != consumers_.end()) serve(consumer->first, consumer->second);
}

// One message, and those that make a run with it until that has `room` bytes.
DeliverMail QueueProxy::next_mail(Consumer& consumer, std::uint64_t room) {
  assert(!consumer.waiting.empty());
  auto& waiting = consumer.waiting;
  DeliveryNotice& next = waiting.front();
  DeliverMail mail{.consumer = consumer.key,
                   .queue = {},
                   .position = next.position,
                   .redelivered = next.redelivered,
                   .counts = next.counts,
                   .messages = std::move(next.message)};
  waiting.pop_front();
  for (; !waiting.empty() && mail.messages.bytes() < room && follows(waiting.front(), mail);
       waiting.pop_front()) {
    mail.messages.add(std::move(waiting.front().message));
  }
  return mail;
}

CreditRequest& QueueProxy::credit_of(ProxyConsumer number, Consumer& consumer) {
  if (consumer.credit.consumer == 0) {
    consumer.credit.consumer = number;
    to_credit_.push_back(number);
    turn_ends();
  }
  return consumer.credit;
}

void QueueProxy::give_credit() {
  for (const ProxyConsumer number : std::exchange(to_credit_, {})) {
    const auto consumer = consumers_.find(number);
    if (consumer == consumers_.end()) continue;
    front_.give_credit(std::exchange(consumer->second.credit, {}));
  }
}

std::vector<Payload> QueueProxy::consumers() const {
  std::vector<Payload> known;
  for (const auto& [number, consumer] : consumers_) {
    if (consumer.is_known) known.push_back(subscription(number, consumer));
  }
  return known;
}

// ---- calls: as they go to the leader ----

Payload QueueProxy::wired(const SubscribeCall& call, Asked& asked) {
  asked.consumer = ++last_consumer_;
  Consumer consumer{.key = call.key, .options = call.options};
  if (call.reading) consumer.reading = *call.reading;
  Payload bytes = subscription(asked.consumer, consumer);
  consumers_.emplace(asked.consumer, std::move(consumer));
  numbers_[call.key] = asked.consumer;
  note_node(asked.consumer, call.key);
  return bytes;
}

// As the leader is to know it.
Payload QueueProxy::subscription(ProxyConsumer number, const Consumer& consumer) {
  SubscribeCall call{{.number = number}, consumer.options, nullptr, consumer.key};
  if (consumer.reading) {
    call.options.prefetch = 0;
    call.reading = std::make_unique<const StreamReading>(*consumer.reading);
  }
  return encode_call(QueueCall(std::move(call)));
}

Payload QueueProxy::wired(const CancelCall& call, Asked& asked) {
  CancelCall wired;
  if (const auto number = numbers_.extract(call.key)) {
    wired.key.number = number.mapped();
    asked.cancels = number.mapped();
    Consumer& consumer = consumers_.at(asked.cancels);
    consumer.is_known = false;
    if (!consumer.is_owed_all()) remove(asked.cancels);
  }
  return encode_call(QueueCall(wired));
}

Payload QueueProxy::wired(const GetCall& call, Asked& asked) {
  asked.keeps = !call.no_ack;
  return encode_call(QueueCall(call));
}

Payload QueueProxy::wired(const DeleteCall& call, Asked& asked) {
  asked.deletes = asked.caller.is_nobody();
  return encode_call(QueueCall(call));
}

template <typename Call>
Payload QueueProxy::wired(const Call& call, Asked&) {
  return encode_call(QueueCall(call));
}

std::optional<QueueAnswer> QueueProxy::call(const QueueCall& call, QueueCaller&& caller) {
  host_.check_thread();
  if (is_being_deleted_) return QueueAnswer{.status = QueueStatus::kGone};
  Asked asked{.caller = std::move(caller)};
  const auto wire = [&](const auto& each) { return wired(each, asked); };
  const auto* flush = std::get_if<FlushCall>(&call);
  const std::optional<Sequence> number =
      flush ? front_.flush(flush->positions) : front_.call(std::visit(wire, call));
  if (!number) return QueueAnswer{.status = QueueStatus::kTakenBack};
  if (!asked.caller.is_nobody()) give_up_after(patience_of(call), asked);
  asked_.emplace(*number, std::move(asked));
  turn_ends();
  return std::nullopt;
}

void QueueProxy::give_up_after(std::uint64_t patience, Asked& asked) {
  asked.deadline = host_.uptime() + patience;
  wake_for(asked.deadline);
}

// One timer serves all calls.
void QueueProxy::wake_for(std::uint64_t deadline) {
  if (deadline >= gives_up_at_) return;
  gives_up_at_ = deadline;
  host_.wake_queue_at_uptime(id_, deadline);
}

void QueueProxy::give_up_calls() {
  const std::uint64_t now = host_.uptime();
  if (now < gives_up_at_) return;
  gives_up_at_ = UINT64_MAX;
  std::vector<Sequence> overdue;
  for (const auto& [number, asked] : asked_) {
    asked.deadline <= now ? overdue.push_back(number) : wake_for(asked.deadline);
  }
  for (const Sequence number : overdue) give_up(number);
}

void QueueProxy::give_up(Sequence number) {
  const auto found = asked_.extract(number);
  if (!found) return;
  Asked& asked = found.mapped();
  turn_ends();
  if (asked.cancels != 0) {
    remove(asked.cancels);  // The call stays, so that a leader learns of it.
  } else {
    front_.forget_call(number);
    if (asked.keeps && front_.leader() != NodeNumber{}) abandoned_gets_.insert(number);
    cancel_unanswered(asked);
  }
  if (asked.browse) return asked.browse({.failed = true});
  host_.answer(std::move(asked.caller), id_, {.status = QueueStatus::kNoLeader});
}

// The next leader may know the consumer all the same.
void QueueProxy::cancel_unanswered(Asked& asked) {
  const auto consumer = consumers_.find(asked.consumer);
  if (consumer != consumers_.end()) front_.call(wired(CancelCall{consumer->second.key}, asked));
}

// The proxy takes its own node for the leader until it hears of another one.
bool QueueProxy::has_stepped_down() {
  return leads_here() && group() && !group()->leads();
}

void QueueProxy::browse(const BrowseCall& call, BrowseThen then) {
  if (is_being_deleted_) return then({.gone = true});
  then = [self = links_.self().node, show = std::move(then)](BrowseSlice slice) {
    for (BrowsedMessage& message : slice.messages) see_from(self, message.consumer);
    show(std::move(slice));
  };
  if (leads_here() && !has_stepped_down()) return member_->browse(call, std::move(then));
  Asked asked{.caller = {}, .browse = std::move(then)};
  give_up_after(kBrowsePatience, asked);
  asked_.emplace(front_.call(encode_call(call)), std::move(asked));
  turn_ends();
}

void QueueProxy::call_answered(Sequence number, const Payload& payload) {
  serve_gathered();
  if (abandoned_gets_.erase(number) != 0) return return_unseen(*payload);
  const auto found = asked_.extract(number);
  if (!found) return;
  Asked& asked = found.mapped();
  if (asked.browse) {
    return asked.browse(decode_slice(*payload).value_or(BrowseSlice{.gone = true}));
  }
  QueueAnswer answer = decode_answer(*payload).value_or(QueueAnswer{.status = QueueStatus::kGone});
  if (asked.consumer != 0) subscribed(asked.consumer, answer);
  if (asked.cancels != 0) remove(asked.cancels);
  if (asked.keeps && answer.delivery) front_.take(answer.delivery->position);
  if (asked.deletes) answer.delete_now = true;
  host_.answer(std::move(asked.caller), id_, std::move(answer));
}

// The leader has served a basic.get whose client no longer waits.
void QueueProxy::return_unseen(std::string_view late_answer) {
  const std::optional<QueueAnswer> answer = decode_answer(late_answer);
  if (!answer || !answer->delivery) return;
  front_.take(answer->delivery->position);
  front_.settle(answer->delivery->position, 1, Settlement::kReturnUnseen);
}

void QueueProxy::flushed(Sequence number, bool is_whole) {
  const auto found = asked_.extract(number);
  if (!found) return;
  const QueueStatus status = is_whole ? QueueStatus::kOk : QueueStatus::kTakenBack;
  host_.answer(std::move(found.mapped().caller), id_, {.status = status});
}

void QueueProxy::subscribed(ProxyConsumer number, const QueueAnswer& answer) {
  const auto consumer = consumers_.find(number);
  if (consumer == consumers_.end()) return;
  consumer->second.is_known = answer.status == QueueStatus::kOk;
  auto& reading = consumer->second.reading;
  if (reading && answer.messages != SubscribeCall::kNotPlaced) {
    reading->start = {StreamStart::Kind::kOffset, answer.messages};
  }
  if (consumer->second.is_known) return;
  numbers_.erase(consumer->second.key);
  consumers_.erase(consumer);
}

// What was published to a queue that is gone was taken.
void QueueProxy::retire() {
  serve_gathered();
  is_being_deleted_ = true;
  for (const auto& [key, number] : std::exchange(numbers_, {})) cancel({key});
  for (auto& [number, asked] : std::exchange(asked_, {})) {
    if (asked.browse) {
      asked.browse({.gone = true});
    } else {
      host_.answer(std::move(asked.caller), id_, {.status = QueueStatus::kGone});
    }
  }
  while (!publishers_.empty()) answered(first_publisher_, true);
  tell_publishers();
  if (member_) member_->retire();
  if (std::exchange(until_resigned_, 0) != 0) former_->retire();
}

// ---- statistics ----

void QueueProxy::told(const StatisticsNotice& notice) {
  auto told = leads_here() ? std::nullopt : decode_statistics(*notice.statistics);
  if (!told) return;
  statistics_ = *told;
  note_consumers();
  touched();
}

// The last consumer of an auto-delete queue may vanish with its node, and so may the leader that
// knew of it. Every node therefore watches the count.
void QueueProxy::note_consumers() {
  if (!record_->auto_delete) return;
  if (statistics_.gauges.consumers != 0) {
    has_had_consumers_ = true;
    abandoned_at_ = UINT64_MAX;
  } else if (has_had_consumers_ && abandoned_at_ == UINT64_MAX) {
    abandoned_at_ = host_.uptime() + kUntilAbandoned;
    host_.wake_queue_at_uptime(id_, abandoned_at_);
  }
}

// This is repeated until the queue is gone or has a consumer. Every node asks, because the leader
// may have restarted and never have seen a consumer.
void QueueProxy::delete_if_abandoned() {
  if (host_.uptime() < abandoned_at_) return;
  abandoned_at_ = UINT64_MAX;
  note_consumers();
  const auto then = [&host = host_, id = id_](const QueueAnswer& answer) {
    if (answer.status == QueueStatus::kOk) host.delete_queue(id);
  };
  call(DeleteCall{.if_unused = true}, {.then = then});
}

// The leader's are the queue's.
QueueUpdate QueueProxy::report() {
  if (leads_here() && group()) {
    const QueueUpdate update = member_->report();
    QueueStatistics now{update.counters, update.gauges};
    now.gauges.leader = front_.leader();
    now.gauges.behind = group()->behind();
    if (!is_told_ || now != statistics_) {
      group()->tell_all({encode_statistics(now)});
      turn_ends();
    }
    statistics_ = now;
    note_consumers();
    is_told_ = true;
  }
  QueueUpdate update = Queue::report();
  update.counters = statistics_.counters;
  update.replicated = stored_id_;
  return update;
}

void QueueProxy::measure(QueueGauges& gauges) {
  const bool restoring = gauges.restoring;
  gauges = statistics_.gauges;
  gauges.restoring = restoring;
  gauges.leader = has_stepped_down() ? NodeNumber{} : front_.leader();
  see_from(links_.self().node, gauges.active_consumer);
}

// ---- for the member ----

void QueueProxy::change_settings(QueueSettingsPtr settings) {
  settings_ = settings;
  if (member_) member_->change_settings(std::move(settings));
  wake_member();
}

// Something has happened to its queue that no front has asked for.
void QueueProxy::wake_member() {
  if (group()) group()->use();
  turn_ends();
}

void QueueProxy::found() {
  await_restore();
  is_ready_ = true;
  if (member_) member_->found();
  if (is_late_) ask_who_leads();
  turn_ends();
}

// It may have said so before this node knew the queue.
void QueueProxy::ask_who_leads() {
  for (const NodeNumber node : links_.nodes()) {
    if (node != links_.self().node) {
      links_.send(node, stored_id_, ProxyMessage{links_.self(), 0, AttachRequest{}});
    }
  }
}

// A node that was about to leave goes on until it is told: see change_nodes().
void QueueProxy::restore(std::vector<RecoveredLane>& lanes, std::optional<GroupStart> group) {
  is_ready_ = true;
  const auto is_empty = [](const RecoveredLane& lane) { return lane.queue.is_empty(); };
  if (!member_ && (group || !std::ranges::all_of(lanes, is_empty))) member_ = make_member(0);
  if (member_) {
    member_->restore(lanes, std::move(group));
    member_->group().set_nodes(nodes_);  // they may have changed since it was made
  }
  turn_ends();
}

void QueueProxy::compact() {
  if (member_) member_->compact();
}
void QueueProxy::dead_letter_arrived(QueuePosition position, QueueId by, bool accepted) {
  if (member_) member_->dead_letter_arrived(position, by, accepted);
  wake_member();
}
void QueueProxy::retry_dead_letters() {
  if (member_) member_->retry_dead_letters();
}
void QueueProxy::on_time() {
  join();
  give_up_calls();
  delete_if_abandoned();
  if (group()) member_->on_time();
}
void QueueProxy::visit_tenants(const std::function<void(DiskTenant&)>& visit) {
  if (member_) member_->visit_tenants(visit);
}
void QueueProxy::logged(bool durable) {
  if (member_) return member_->logged(durable);
  if (until_resigned_ == 0 || --until_resigned_ != 0) return;
  former_->retire();
  join();
}
void QueueProxy::chunk_written(QueueLevel level, ChunkNumber number,
                               StorageResult<ChunkRef> place) {
  if (member_) member_->chunk_written(level, number, std::move(place));
}
void QueueProxy::chunk_read(QueueLevel level, ChunkNumber number,
                            StorageResult<std::shared_ptr<const Chunk>> chunk) {
  if (member_) member_->chunk_read(level, number, std::move(chunk));
}
void QueueProxy::retry_disk() {
  if (member_) member_->retry_disk();
}

}  // namespace coney
