#include "broker/queue/replicated/queue_proxy.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "broker/base/log/log.h"
#include "broker/model/message/stored_message.h"
#include "broker/model/message/waiting_message.h"
#include "broker/queue/wire/call_coding.h"

namespace coney {
namespace {

// Publishers wait while this many bytes of messages have no answer from the leader.
constexpr std::size_t kMostUnanswered = std::size_t{16} << 20;
// An auto-delete queue waits this many milliseconds for the consumers of an unreachable node.
constexpr std::uint64_t kUntilAbandoned = 10'000;
constexpr std::uint64_t kBetweenSurveys = 1000;  // milliseconds

// The leader reports each client with its node's number, but a node refers to itself as 0.
void see_from(NodeNumber self, std::optional<ConsumerKey>& consumer) {
  if (!consumer || node_of(consumer->connection.shard) != self) return;
  ShardId& shard = consumer->connection.shard;
  shard = local_shard(static_cast<std::size_t>(shard) % kMaxShards);
}

MessageRef* message_in(GroupMessage& message) {
  if (auto* asked = std::get_if<ProxyMessage>(&message)) {
    if (auto* publish = std::get_if<PublishRequest>(&asked->what)) return &publish->message;
  } else if (auto* said = std::get_if<LeaderMessage>(&message)) {
    if (auto* delivery = std::get_if<DeliveryNotice>(&said->what)) return &delivery->message;
  }
  return nullptr;
}

}  // namespace

// ---- creation and deletion ----

QueueProxy::QueueProxy(QueueHost& host, QueueJournal& journal, QueueId id,
                       std::shared_ptr<const QueueRecord> record, QueueSettingsPtr settings,
                       StoredQueueId stored_id, const ReplicaPlacement& place,
                       MakeReplicaQueue make, ReplicaQueue in_use)
    : Queue(host, journal, id, std::move(record), stored_id),
      links_(*place.links),
      local_(*this, std::move(settings), place, std::move(make),
             {std::move(in_use.queue), in_use.replica}),
      // A node that bootstraps alone may have had the queue before its Raft group existed.
      is_late_(place.bootstrap_count != place.nodes.size() || place.bootstrap_count == 1) {
  replicated_ = true;
  set_state(QueueState::kLeaderless);
  if (!local_.is_ready()) return;
  consumers_.take_over(in_use.clients);
  // A node that was restored from a backup may learn only now that its queue has been replicated.
  if (!local_.replica() || !local_.replica()->leads()) ask_who_leads();
  request_end_turn();
}

void QueueProxy::bootstrap() {
  local_.bootstrap();
  if (is_late_) ask_who_leads();
  request_end_turn();
}

// The leader may have announced itself before this node knew the queue.
void QueueProxy::ask_who_leads() {
  for (const NodeNumber node : links_.nodes()) {
    if (node == self()) continue;
    links_.send(node, stored_id_, ProxyMessage{links_.self(), 0, AttachRequest{}});
  }
}

void QueueProxy::restore(std::vector<RecoveredLane>& lanes, std::optional<GroupStart> group) {
  has_been_away_ = true;
  local_.restore(lanes, std::move(group));
  request_end_turn();
}

void QueueProxy::retire() {
  consumers_.send_gathered();
  is_being_deleted_ = true;
  consumers_.cancel_all();
  calls_.fail_all();
  alarm_.unblock_all();
  publishes_.queue_deleted();
  local_.retire();
}

// ---- turns ----

// The leader, and the proxies that it writes to, may be on this node.
void QueueProxy::end_turn() {
  end_turn_begins();
  has_checked_lease_ = false;
  if (is_being_deleted_) return;
  if (local_.replica() && session_.has_messages()) local_.replica()->check_lease();
  do {
    while (exchange_messages()) {
    }
    if (local_.replica()) local_.queue()->end_turn();
    if (local_.replica() && local_.replica()->take_has_attached()) {
      is_told_ = false;
      touched();
    }
    if (record_->auto_delete) tell_of_first_consumer();
    publishes_.send_confirms();
    consumers_.send_gathered();
    consumers_.give_credit();
    heed_alarms();
  } while (session_.has_messages() || (local_.replica() && local_.replica()->has_messages()));
  update_state();
  if (term_ != 0) note_leader(has_stepped_down() ? NodeNumber{} : session_.leader());
  if (pulse_) update_pulse();
}

std::shared_ptr<const QueuePulse> QueueProxy::pulse() {
  if (!pulse_) pulse_ = std::make_shared<QueuePulse>();
  update_pulse();
  return pulse_;
}

// The statistics are slower, but also come while this node's replica is missing or behind.
void QueueProxy::update_pulse() {
  const decltype(last_beat_) beat{term_,
                                  local_.replica() ? local_.replica()->end_of_first_lane() : 0,
                                  statistics_.counters.publish};
  if (std::exchange(last_beat_, beat) != beat) ++pulse_->changes;
  pulse_->has_disk_alarm = alarm_.is_of_disk();
}

bool QueueProxy::exchange_messages() {
  const NodeNumber here = self(), leader = session_.leader();
  Replica* const replica = local_.replica();
  auto to_leader = session_.take_messages();
  for (ProxyMessage& message : to_leader) {
    if (leader != here) {
      links_.send(leader, stored_id_, std::move(message));
    } else if (replica) {
      replica->receive(message);
    }
  }
  if (!replica) return false;
  auto to_proxies = replica->take_messages();
  for (ProxiedGroup::Outgoing& each : to_proxies) {
    if (each.to == here) {
      hear(here, each.message);
    } else {
      links_.send(each.to, stored_id_, std::move(each.message));
    }
  }
  return !to_leader.empty() || !to_proxies.empty();
}

void QueueProxy::hear(NodeNumber from, const LeaderMessage& message) {
  const bool leads = std::holds_alternative<LeadsNotice>(message.what) && message.term > term_;
  if (leads) calls_.forget_timed_out();
  if (leads && term_ != 0) is_attaching_again_ = true;
  if (leads && std::exchange(was_surveyed_, false) && pulse_) ++pulse_->history;
  if (leads) note_leader(from);
  if (leads && std::exchange(term_, message.term) != 0) consumers_.cancel_on_failover();
  const bool may_subscribe = std::holds_alternative<LeadsNotice>(message.what) ||
                             std::holds_alternative<CallAnswer>(message.what);
  session_.receive(from, message);
  if (may_subscribe && !knows_links(session_.leader())) consumers_.cancel_links();
  // The replica reports no further change until report() has asked it, which only a leader does.
  if (leads) touched();
}

void QueueProxy::note_leader(NodeNumber leader) {
  if (std::exchange(noted_leader_, leader) != leader) links_.note_leader(stored_id_, leader);
}

// A node may have been taken back to a version that would ignore link credit.
bool QueueProxy::knows_links(NodeNumber node) const {
  return node == NodeNumber{} || node == self() ||
         links_.versions().has(node, link_version::kAmqp10);
}

// While the queue does not serve, its mail is buffered and counts against the publishers' credit.
void QueueProxy::update_state() {
  const std::size_t most = serves() ? kMostUnanswered : kMostUnanswered / 2;
  if (!local_.is_ready()) {
    set_state(QueueState::kRecovering);
  } else if (session_.leader() == NodeNumber{}) {
    set_state(QueueState::kLeaderless);
  } else if (session_.unanswered_bytes() >= most) {
    set_state(QueueState::kBackPressured);
  } else if (!serves()) {
    begin_to_serve();
  }
}

void QueueProxy::scan() {
  if (local_.queue()) local_.queue()->scan();
}

void QueueProxy::on_time() {
  calls_.on_time();
  delete_if_abandoned();
  survey_if_leaderless();
  local_.on_time();
}

// ---- the cluster ----

void QueueProxy::change_nodes(std::vector<MemberId> nodes, std::uint64_t bootstrap_count) {
  local_.change_nodes(std::move(nodes), bootstrap_count);
  request_end_turn();
}

void QueueProxy::receive(NodeNumber from, GroupMessage message) {
  if (MessageRef* const carried = message_in(message)) links_.memory().recent.share(*carried);
  if (const auto* said = std::get_if<LeaderMessage>(&message)) hear(from, *said);
  if (const auto* survey = std::get_if<SurveyMessage>(&message)) hear(*survey);
  request_end_turn();
  Replica* const replica = local_.replica();
  if (!replica) return;
  if (!std::exchange(has_checked_lease_, true)) replica->check_lease();
  if (std::holds_alternative<DroppedNotice>(message) && !local_.is_wanted()) {
    return give_up_replica();
  }
  if (auto* raft = std::get_if<RaftMessage>(&message)) {
    if (!replica->receive(std::move(*raft))) give_up_replica();
    return;
  }
  if (const auto* wanted = std::get_if<CopyRequest>(&message)) {
    return replica->receive(from, *wanted);
  }
  if (const auto* part = std::get_if<CopyPart>(&message)) return replica->receive(from, *part);
  if (const auto* wanted = std::get_if<RepairRequest>(&message)) {
    return replica->receive(from, *wanted);
  }
  if (const auto* part = std::get_if<RepairPart>(&message)) {
    return replica->receive(from, *part);
  }
  const auto* asked = std::get_if<ProxyMessage>(&message);
  if (!asked) return;
  replica->receive(*asked);
  if (std::holds_alternative<AttachRequest>(asked->what)) replica->drop_if_unwanted(from);
}

void QueueProxy::give_up_replica() {
  session_.disconnected(self());
  local_.leave();
  touched();
}

void QueueProxy::link_changed(NodeNumber node, bool is_linked) {
  if (!is_linked && node == session_.leader()) {
    calls_.forget_timed_out();
    are_statistics_stale_ = has_been_away_ = is_attaching_again_ = true;
    touched();
  }
  if (!is_linked) session_.disconnected(node);
  if (Replica* replica = local_.replica()) {
    replica->check_lease();
    is_linked ? replica->node_linked(node) : replica->node_lost(node);
    if (is_linked && replica->awaits_promotion_of(node)) replica->review_members();
  }
  request_end_turn();
}

void QueueProxy::nodes_changed() {
  if (Replica* replica = local_.replica()) replica->review_members();
  request_end_turn();
}

// All nodes judge by the leader's statistics, so that a follower with a disk alarm stays behind
// exactly while its queue's publishers go on.
void QueueProxy::heed_alarms() {
  const bool spares_full_disks =
      !links_.alarms().empty() && links_.has_majority_with_room(statistics_.gauges.replicas);
  alarm_.update(session_.leader(),
                spares_full_disks ? std::span<const MemberId>() : local_.nodes());
  if (Replica* replica = local_.replica())
    replica->spare_disk(spares_full_disks && links_.has_disk_alarm(self()));
}

void QueueProxy::alarms_changed() {
  if (Replica* replica = local_.replica()) replica->alarms_changed();
  request_end_turn();
}

// ---- without a majority ----

std::optional<ReplicaReport> QueueProxy::survey_report() const {
  std::optional<ReplicaReport> own = local_.report();
  if (!own || is_being_deleted_) return std::nullopt;
  own->cluster = links_.whole_cluster();
  if (own->cluster.empty()) return std::nullopt;
  own->term = std::max(own->term, term_);
  own->delivered = session_.attach_request().highest_positions();
  return own;
}

void QueueProxy::survey_if_leaderless() {
  if (!local_.replica() || !local_.replica()->lacks_leader() || host_.uptime() < next_survey_at_)
    return;
  next_survey_at_ = host_.uptime() + kBetweenSurveys;
  if (const auto own = survey_report()) act_on(survey_.begin(*own));
}

void QueueProxy::hear(const SurveyMessage& message) {
  if (local_.replica() && message.report.state >= ReplicaReport::State::kPartial)
    local_.replica()->note_other_copy();
  if (const auto own = survey_report()) act_on(survey_.receive(message, *own));
}

void QueueProxy::act_on(const std::optional<ReplicaReports>& reports) {
  was_surveyed_ = true;
  const std::optional<Takeover> takeover = reports ? plan_takeover(*reports) : std::nullopt;
  if (!takeover) return;
  if (std::ranges::count(takeover->partial_copies, links_.member()) != 0) {
    log::warning(
        log::Category::kQueue,
        "queue '{}' in vhost '{}' has lost its majority for good; this replica discards its "
        "unfinished copy, and another replica continues",
        record_->name, record_->vhost);
    give_up_replica();
  } else if (takeover->successor == links_.member() && takeover->partial_copies.empty()) {
    local_.replica()->take_over(*takeover);
  }
  request_end_turn();
}

// ---- clients ----

void QueueProxy::pass_on(MessageRef message, MessageFacts facts,
                         const ProxyPublishes::Publisher& publisher) {
  assert(!is_being_deleted_);
  request_end_turn();
  if (local_.settings().relays()) [[unlikely]] {
    facts = {.time = host_.wall_time()};
    message = begin_wait(*message, local_.settings().purpose, facts.time);
  }
  if (!message->persistent()) {
    message = StoredMessage::as_persistent(std::move(message));
    links_.memory().recent.share(message);
  }
  // A commit cannot wait, because it has a deadline.
  const auto* id = alarm_.is_on() ? std::get_if<PublishId>(&publisher) : nullptr;
  if (id && id->connection.valid())
    return alarm_.publish(std::move(message), facts, *id, journal_.open_transaction() == TxId{});
  publishes_.send(std::move(message), facts, publisher);
}

PublishOutcome QueueProxy::publish(MessageRef message, const PublishId& id, BodyId /*body*/,
                                   const MessageFacts& facts) {
  host_.check_thread();
  if (is_being_deleted_) return PublishOutcome::kTaken;
  pass_on(std::move(message), facts, id);
  return id.sequence == 0 ? PublishOutcome::kTaken : PublishOutcome::kLater;
}

// A leader that repeats its predecessor's refusal does not know the reason, so the settings decide.
void QueueProxy::answered(Sequence sequence, bool stored) {
  const bool is_full = !stored && local_.settings().overflow != Overflow::kDropHead;
  publishes_.answered(sequence, stored, is_full ? QueueRefusal::kFull : QueueRefusal::kUnavailable);
}

bool QueueProxy::take_dead_letter(const DeadLetterMail& letter) {
  if (is_being_deleted_) return false;
  pass_on(letter.message, letter.facts, ProxyPublishes::DeadLetter{letter.source, letter.position});
  return true;
}

bool QueueProxy::behind() const {
  if (leads_here()) return local_.queue()->behind();
  if (local_.settings().type == QueueType::kStream) return false;
  const QueueGauges& gauges = statistics_.gauges;
  return gauges.messages_ready > Backlog::kBehindFrom && gauges.consumers != 0 &&
         gauges.delivery.empty();
}

void QueueProxy::settle(QueuePosition first, std::uint64_t count, Settlement settlement,
                        bool more) {
  host_.check_thread();
  // A node that stops cancels its consumers, which makes the leader log the deferred acks.
  const bool may_wait = settlement == Settlement::kAcknowledge && consumers_.has_subscribed();
  session_.settle(first, count, settlement, more, may_wait);
  request_end_turn();
}

void QueueProxy::settle_annotated(QueuePosition position, Settlement settlement,
                                  std::string_view annotations) {
  if (local_.settings().type != QueueType::kQuorum || !knows_links(session_.leader()))
    return settle(position, 1, settlement, false);
  session_.settle_annotated(position, settlement, Payload::of(std::string(annotations)));
  request_end_turn();
}

std::optional<QueueAnswer> QueueProxy::call(const QueueCall& call, QueueCaller&& caller) {
  host_.check_thread();
  if (is_being_deleted_) return QueueAnswer{.status = QueueStatus::kGone};
  if (stream_call_in<LocateStream>(call)) return locate();
  if (stream_call_in<ReadEntries>(call) && reads_here() && knows_turns())
    return read_here(call, std::move(caller));
  return calls_.call(call, std::move(caller));
}

// The replica may catch up before a member of a group hears that it has been replaced. The leader's
// answers and statistics come behind that news.
bool QueueProxy::knows_turns() const {
  return !is_attaching_again_ && local_.replica() && local_.replica()->raft_term() == term_;
}

std::optional<QueueAnswer> QueueProxy::read_here(const QueueCall& call, QueueCaller caller) {
  auto then = [this, reader = std::move(caller)](QueueAnswer answer) {
    if (!knows_turns()) answer = {.status = QueueStatus::kNoLeader};
    if (answer.stream) session_.note_end(answer.stream->extent.end);
    host_.answer(reader, id_, std::move(answer));
  };
  return local_.queue()->call(call, {.then = std::move(then)});
}

// As far as the leader has said. A node that returns does not trust its replica until then.
bool QueueProxy::keeps_up(NodeNumber node) const {
  if (node == self() && has_been_away_ && are_statistics_stale_) return false;
  return std::ranges::none_of(statistics_.gauges.replicas, [node](const ReplicaState& replica) {
    return node_of(replica.id) == node && replica.progress == ReplicaState::Progress::kBehind;
  });
}

bool QueueProxy::reads_here() const {
  return local_.replica() && local_.replica()->is_readable() && (leads_here() || keeps_up(self()));
}

QueueAnswer QueueProxy::locate() const {
  if (session_.leader() == NodeNumber{} || has_stepped_down())
    return {.status = QueueStatus::kNoLeader};
  StreamAnswer answer{.leader = session_.leader(), .is_read_here = reads_here()};
  for (const MemberId member : local_.nodes()) {
    const NodeNumber node = node_of(member);
    if (node != answer.leader && links_.nodes().contains(node) && keeps_up(node))
      answer.replicas.push_back(node);
  }
  return {.stream = std::make_shared<const StreamAnswer>(std::move(answer))};
}

// The proxy considers its own node the leader until it hears of another leader.
bool QueueProxy::has_stepped_down() const {
  return leads_here() && local_.replica() && !local_.replica()->leads();
}

void QueueProxy::browse(const BrowseCall& call, BrowseThen then) {
  if (is_being_deleted_) return then({.gone = true});
  then = [here = self(), show = std::move(then)](BrowseSlice slice) {
    for (BrowsedMessage& message : slice.messages) see_from(here, message.consumer);
    show(std::move(slice));
  };
  calls_.browse(call, std::move(then));
}

// ---- statistics ----

void QueueProxy::told(const StatisticsNotice& notice) {
  auto told = leads_here() ? std::nullopt : decode_statistics(*notice.statistics);
  if (!told) return;
  // A leader that has restarted no longer knows of the loss.
  told->gauges.majority_lost_at =
      std::max(told->gauges.majority_lost_at, statistics_.gauges.majority_lost_at);
  statistics_ = *told;
  are_statistics_stale_ = is_attaching_again_ = false;
  if (Replica* replica = local_.replica())
    replica->note_leaders_first_offset(told->gauges.first_offset);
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

// The attempt is repeated until the queue is gone or has a consumer. Every node asks, because the
// leader may have restarted and never have seen a consumer.
void QueueProxy::delete_if_abandoned() {
  if (host_.uptime() < abandoned_at_) return;
  abandoned_at_ = UINT64_MAX;
  note_consumers();
  const auto then = [&host = host_, id = id_](const QueueAnswer& answer) {
    if (answer.status == QueueStatus::kOk) host.delete_queue(id, deletion_reason::kAutoDelete);
  };
  call(DeleteCall{.if_unused = true}, {.then = then});
}

// The leader's statistics are those of the queue.
void QueueProxy::tell_statistics() {
  const QueueUpdate update = local_.queue()->report();
  QueueStatistics now{update.counters, update.gauges};
  now.gauges.leader = session_.leader();
  now.gauges.behind = local_.replica()->behind();
  now.gauges.replicas = local_.replica()->census().replicas();
  now.gauges.majority_lost_at =
      std::max(statistics_.gauges.majority_lost_at, local_.replica()->majority_lost_at());
  if (!is_told_ || now != statistics_) {
    local_.replica()->tell_all({encode_statistics(now)});
    request_end_turn();
  }
  statistics_ = now;
  are_statistics_stale_ = is_attaching_again_ = false;
  note_consumers();
  is_told_ = true;
}

// The regular statistics would miss a consumer that vanishes with its node soon after it came. The
// other nodes may attach only after that consumer, so each of them is told when it attaches.
void QueueProxy::tell_of_first_consumer() {
  if (has_had_consumers_ && is_told_) return;
  if (leads_here() && local_.replica() && local_.replica()->take_was_called()) tell_statistics();
}

QueueUpdate QueueProxy::report() {
  if (leads_here() && local_.replica()) tell_statistics();
  QueueUpdate update = Queue::report();
  update.counters = statistics_.counters;
  update.replicated = stored_id_;
  return update;
}

// A node knows the leader a moment before it has the leader's statistics.
void QueueProxy::measure(QueueGauges& gauges) {
  const bool restoring = gauges.restoring || statistics_.gauges.leader == NodeNumber{};
  gauges = statistics_.gauges;
  gauges.restoring = restoring;
  gauges.votes_here = local_.replica() && local_.replica()->votes_here();
  gauges.leader = has_stepped_down() ? NodeNumber{} : session_.leader();
  see_from(self(), gauges.active_consumer);
  if (!are_statistics_stale_ || gauges.leader == NodeNumber{} || leads_here()) return;
  // The leader's statistics may be under way behind the very entries that this replica lacks.
  if (local_.replica()) gauges.behind = self();
  for (ReplicaState& replica : gauges.replicas) {
    if (node_of(replica.id) == self()) replica.progress = ReplicaState::Progress::kBehind;
  }
}

// ---- for the replica ----

void QueueProxy::change_settings(QueueSettingsPtr settings) {
  local_.change_settings(std::move(settings));
  wake_replica();
}

// Ends the replica's quiescence after an event that did not come from a proxy's request.
void QueueProxy::wake_replica() {
  if (local_.replica()) local_.replica()->use();
  request_end_turn();
}

void QueueProxy::compact() {
  if (local_.queue()) local_.queue()->compact();
}

void QueueProxy::dead_letter_arrived(QueuePosition position, QueueId by, bool accepted) {
  if (local_.queue()) local_.queue()->dead_letter_arrived(position, by, accepted);
  wake_replica();
}

void QueueProxy::retry_dead_letters() {
  if (local_.queue()) local_.queue()->retry_dead_letters();
}

}  // namespace coney
