#include "broker/queue/replicated/replica.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "broker/base/log/log.h"

namespace coney {
namespace {

constexpr Milliseconds kAwaitOthers = 4000;
// Thousands of groups have timers several times a second, so the times are rounded to coincide.
constexpr Milliseconds kTimerStep = 100, kQuiescentTimerStep = 1000;

}  // namespace

Replica::Replica(Queue& queue, GroupedQueue& grouped, LeaderQueue& leader, CopiedQueue& copied,
                 ReplicaPlacement place)
    : ProxiedGroup(grouped, leader),
      queue_(queue),
      copied_(copied),
      host_(queue.host()),
      journal_(queue.journal()),
      id_(queue.id()),
      stored_id_(queue.stored_id()),
      place_(std::move(place)) {
  assert(place_.links);
}

RaftOptions Replica::options() const {
  RaftOptions options;
  options.heartbeat = 400;
  options.in_flight = 64;  // An entry holds all operations of a turn.
  // The snapshot is resent after this time, as the replica may have been down.
  options.install = 2000;
  options.kept_when_shared = 4096;
  options.repeated = 1024;
  options.quiesce_after = 2000;
  options.slowdown = 15;
  // The id is hashed, because the ids of a shard's queues all have the same remainder.
  options.succession =
      static_cast<unsigned>(static_cast<std::uint64_t>(stored_id_) * 0x9E3779B9u >> 16);
  options.seed = static_cast<unsigned>(static_cast<std::uint64_t>(self()) * 0x9E3779B9u ^
                                       static_cast<std::uint64_t>(stored_id_));
  return options;
}

void Replica::begin(ReplicaStart start) {
  has_partial_copy_ = start.group.was_copying && start.discards_messages;
  if (has_partial_copy_) {
    copied_.doubt_messages();
  } else if (start.discards_messages) {
    copied_.begin_copy({});
    copied_.end_copy();
  }
  const bool is_new = start.is_new, is_alone = start.group.newest_members().size() == 1;
  const Milliseconds now = host_.uptime();
  begun_at_ = now;
  has_lost_others_ = start.has_lost_others;
  raft_ = std::make_unique<RaftGroup>(self(), options(), *this, std::move(start.group), now);
  // The group's first record in the log must be a checkpoint.
  if (is_new) checkpoint();
  // A lone replica may have lost transient messages, or the records of its last acks.
  needs_checkpoint_ = !is_new && is_alone;
  for (const NodeNumber node : place_.links->nodes()) connected(node);
  forget_promises_if_linked();
  const bool is_first = place_.bootstrap_count != 0 && place_.nodes.front() == self();
  if (is_new && is_first && !raft_->leads()) raft_->campaign(now);
  host_.end_turn_later(id_);
}

// ---- turns ----

void Replica::end_turn() {
  if (has_stopped()) {
    begin_turn(*raft_, host_.uptime());
    raft_->take_output();
    kept_.give_up();
    return uncommitted_.give_up();
  }
  ProxiedGroup::end_turn(*raft_, host_.uptime());
  if (has_stopped()) return;  // stop_at() has asked for another turn.
  if (needs_checkpoint_ && has_others()) checkpoint();
  if (tells_commits_) raft_->tell_commit(host_.uptime());
  flush_raft_output();
  arm_timer();
  account_for_memory();
  if (census_.update(*raft_, host_.uptime())) {
    // Only a leader's queue is asked for its report, after which touched() works again.
    leads() ? queue_.touched() : host_.queue_changed(id_);
  }
  if (log::enabled(log::Category::kRaft, log::Level::kDebug)) log_change_of_lead();
}

// A group may keep what the shard's other groups leave unused, and at least its even share.
void Replica::account_for_memory() {
  kept_.set(raft_->kept_bytes());
  uncommitted_.set(leads() ? raft_->unapplied_bytes() : 0);
  if (!has_postponed()) uncommitted_.stop_waiting();
  const std::size_t most = ReplicationMemory::most_kept(journal_.queue_window());
  const std::size_t even = most / place_.links->group_count();
  RaftLimits limits;
  limits.kept = std::min(limits.kept, even / 2);
  limits.kept_for_catching_up = std::max(even, most - std::min(most, kept_.of_others()));
  limits.window = std::min(limits.window, most / 2);
  if (leads() && !place_.links->alarms().empty()) limits.left_behind = left_behind();
  if (raft_->is_quiescent() && place_.links->versions().all_have(link_version::kBudgets))
    limits.slowdown = 300;
  raft_->set_limits(limits);
}

// A follower that is behind for lack of disk needs snapshots to delete what has left the queue.
std::vector<MemberId> Replica::left_behind() const {
  const GroupLinks& links = *place_.links;
  std::vector<MemberId> behind;
  std::size_t voters = 0, current = 0;
  for (const ReplicaState& replica : census_.replicas()) {
    const NodeNumber node = node_of(replica.id);
    voters += replica.votes ? 1 : 0;
    if (census_.is_current_voter(replica.id)) {
      current += links.nodes().contains(node) ? 1 : 0;
    } else if (links.has_disk_alarm(node) && replica.id != self()) {
      behind.push_back(replica.id);
    }
  }
  // Without a majority nothing leaves the queue, and the entries are the quickest way back to one.
  if (2 * current <= voters) behind.clear();
  return behind;
}

// Each queue copies a message into an entry, so the queues that share a large message take turns.
bool Replica::admits(const Message& message) {
  return uncommitted_.take(message.size(),
                           ReplicationMemory::most_uncommitted(journal_.queue_window()),
                           [this] { host_.wake_queue_at_uptime(id_, host_.uptime()); });
}

void Replica::note_decisions() {
  if (!has_decided()) return;
  if (journal_.open_transaction() != TxId{}) journal_.part_follows();
  queue_.request_end_turn();
}

void Replica::log_change_of_lead() {
  const auto state = std::tuple(raft_->term(), raft_->leader(), raft_->members().size());
  if (std::exchange(logged_state_, state) == state) return;
  std::string replicas;
  for (const Member& member : raft_->members()) {
    replicas += fmt::format(" {}{}", static_cast<int>(node_of(member.id)), member.votes ? "" : "?");
  }
  log::debug(log::Category::kRaft,
             "queue '{}' in vhost '{}': term {}, node {} leads, {} of {} entries are applied, the "
             "replicas are on the nodes{}",
             queue_.record().name, queue_.record().vhost, raft_->term(),
             static_cast<int>(node_of(raft_->leader())), raft_->applied(), raft_->last(), replicas);
}

void Replica::flush_raft_output() {
  RaftOutput output = raft_->take_output();
  log_.write_output(output, applied());
  for (RaftMessage& message : output.messages) {
    const NodeNumber to = node_of(message.to);
    place_.links->send(to, stored_id_, std::move(message));
  }
  if (output.install) copy_receiver_.begin(*raft_);
}

void Replica::logged(bool durable) {
  if (has_stopped()) return log_.skip_answer();
  const std::optional<std::uint64_t> records = log_.take_answer(durable);
  if (!records) return;
  check_lease();
  raft_->logged(*records, host_.uptime());
  if (copy_receiver_.is_active() && copy_receiver_.next_time() <= host_.uptime() + 1)
    copy_receiver_.ask(*raft_);
  host_.end_turn_later(id_);
}

void Replica::retry() {
  if (log_.begin_retry()) checkpoint();
}

void Replica::checkpoint() {
  if (has_stopped()) return;  // The snapshot would lack a committed message.
  needs_checkpoint_ = false;
  raft_->checkpoint(host_.uptime());
  flush_raft_output();
  if (has_partial_copy_ && raft_->needs_snapshot()) {  // See GroupStart::was_copying.
    OperationWriter nothing;
    nothing.add(AcceptOperation{});
    log_.write_copied(nothing.take());
  }
  log_.note_checkpoint();
}

// The group's records about messages in chunks are deleted with the log's old files.
void Replica::moved_out(LogEpoch up_to, bool whole) {
  if (whole || log_.checkpoint_epoch() <= up_to) checkpoint();
}

// ---- time ----

void Replica::arm_timer() {
  Milliseconds next = std::min(raft_->next_tick(), copy_sender_.next_time());
  if (repairs_.next_time() < next && may_end_repairs()) next = repairs_.next_time();
  if (leads() && !raft_->is_quiescent())
    next = std::min({next, members_.next_time(), next_turn() != 0 ? next_turn() : UINT64_MAX});
  next = std::min(next, copy_receiver_.next_time());
  const Milliseconds step = raft_->is_quiescent() ? kQuiescentTimerStep : kTimerStep;
  if (!raft_->hurries()) next = (next + step - 1) / step * step;
  next = std::min(next, decided().due_at());
  if (next >= wakes_at_) return;
  wakes_at_ = next;
  host_.wake_queue_at_uptime(id_, next);
}

void Replica::on_time() {
  if (has_stopped()) return;
  check_lease();
  const Milliseconds now = host_.uptime();
  if (has_postponed()) host_.end_turn_later(id_);
  if (now < wakes_at_) return;
  wakes_at_ = UINT64_MAX;
  begin_anew_if_lost(now);
  const bool was_quiescent = raft_->is_quiescent();
  if (now >= raft_->next_tick()) raft_->tick(now);
  if (!was_quiescent && raft_->is_quiescent()) {
    log::debug(log::Category::kQueue, "queue '{}' in vhost '{}' is quiescent", queue_.record().name,
               queue_.record().vhost);
  }
  if (leads() && now >= members_.next_time()) members_.look_after(*raft_, copied_);
  if (now >= copy_receiver_.next_time()) copy_receiver_.ask(*raft_);
  if (now >= repairs_.next_time() && may_end_repairs()) repairs_.on_time(other_nodes(), now);
  if (now >= copy_sender_.next_time()) resume_copies();
  host_.end_turn_later(id_);
}

// ---- members ----

bool Replica::awaits_promotion_of(NodeNumber node) const {
  return std::ranges::any_of(raft_->members(), [node](const Member& member) {
    return !member.votes && node_of(member.id) == node;
  });
}

NodeNumber Replica::behind() const {
  if (!leads()) return {};
  for (const MemberId wanted : place_.nodes) {
    const NodeNumber node = node_of(wanted);
    const MemberId present = place_.links->member_of(node);  // Not the id from before a lost disk.
    if (place_.links->nodes().contains(node) && !census_.is_current_voter(present)) return node;
  }
  return {};
}

// Without this record, a restart would find a replica that appears to have all messages.
std::size_t Replica::resign() {
  kept_.give_up();
  uncommitted_.give_up();
  log_.write(
      EntryRecord{kBlankPromise.index, 0, {kBlankPromise.term, RaftEntry::Kind::kCopied, nullptr}});
  return log_.unanswered();
}

GroupStatus Replica::status() const {
  GroupStatus status{raft_->term(), raft_->last(), raft_->applied(), {}};
  for (const Member& member : raft_->members()) {
    const NodeNumber node = node_of(member.id);
    // A node that has lost its disk does not count as a voter until its new member id has joined.
    const bool votes = member.votes && place_.links->member_of(node) == member.id;
    status.replicas.push_back({node, member.id == self(), votes, raft_->match(member.id)});
  }
  return status;
}

void Replica::propose_before_handover(Milliseconds now) {
  prepare_handover();
  propose_pending(*raft_, now);
}

bool Replica::hand_over(NodeNumber to) {
  if (!leads() || to == node_of(self())) return leads();
  for (const Member& member : raft_->members()) {
    if (node_of(member.id) != to || !member.votes) continue;
    host_.end_turn_later(id_);
    prepare_handover();
    propose_pending(*raft_, host_.uptime());
    return raft_->transfer(member.id, host_.uptime());
  }
  return false;
}

// ---- without a majority ----

// Handles a queue whose only replica was on a disk that this node has lost. Unlike a takeover,
// this works while other nodes are down. Replicas that were about to be dropped may still have the
// queue, and get some time to make contact.
void Replica::begin_anew_if_lost(Milliseconds now) {
  const bool was_only_here = place_.is_only_here(place_.nodes) && place_.nodes.front() != self();
  if (!was_only_here || !raft_->members().empty() || raft_->leader_heard_at(now) != 0) return;
  if (now < begun_at_ + kAwaitOthers || knows_other_copy_ || copy_receiver_.is_active() ||
      log_.unanswered() != 0 || !takes_messages())
    return;
  log::warning(log::Category::kQueue,
               "queue '{}' in vhost '{}' had its only replica on a disk that was lost, and starts "
               "again without messages",
               queue_.record().name, queue_.record().vhost);
  majority_lost_at_ = host_.wall_time();
  log_.restart_count();
  begin(start_after_lost_disk(place_));
}

bool Replica::lacks_leader() const {
  if (raft_->leads() || raft_->is_quiescent()) return false;
  const Milliseconds now = host_.uptime();
  return now >= std::max(begun_at_, raft_->leader_heard_at(now)) + RaftOptions().election;
}

std::optional<ReplicaReport> Replica::report() const {
  if (log_.unanswered() != 0 || log_.has_failed() || !takes_messages()) return std::nullopt;
  std::optional<ReplicaReport> own = raft_->report();
  if (own && has_partial_copy_) own->state = std::max(own->state, ReplicaReport::State::kPartial);
  return own;
}

void Replica::take_over(const Takeover& takeover) {
  const std::optional<ReplicaReport> own = report();
  assert(own && takeover.successor == self() && takeover.partial_copies.empty());
  const bool is_complete = own->state == ReplicaReport::State::kComplete;
  log::warning(log::Category::kQueue,
               "queue '{}' in vhost '{}' has lost its majority for good, and continues with this "
               "replica; {}",
               queue_.record().name, queue_.record().vhost,
               is_complete ? "any messages that were confirmed without this replica are lost"
                           : "no node has a complete copy, so some or all messages are lost");
  majority_lost_at_ = host_.wall_time();
  for (const QueuePosition position : takeover.delivered) skip_past(position);
  if (is_complete) {
    has_lost_others_ = true;
    raft_->continue_alone(takeover.term, host_.uptime());
    return host_.end_turn_later(id_);
  }
  copy_receiver_.cancel();
  log_.restart_count();
  begin(start_without_log(place_, takeover.term, std::max(own->last, applied()) + 1));
}

// ---- messages that cannot be decoded ----

void Replica::stop_at(QueuePosition position, std::string_view stored) {
  if (has_stopped()) return;
  stop_applying();
  log_undecodable(queue_.record(), position, stored,
                  "the replica has stopped and keeps its messages, and the node deletes no log "
                  "files until it is upgraded or the replica is removed");
  host_.queue_changed(id_);
  host_.end_turn_later(id_);
}

// ---- other nodes ----

void Replica::spare_disk(bool is_on) {
  if (!intake_.spare_disk(is_on)) return;
  alarms_changed();
  host_.end_turn_later(id_);
}

bool Replica::receive(RaftMessage message) {
  if (!takes_messages() || intake_.stays_behind(message, *raft_)) return true;
  // The sender may have been unreachable when it was removed from the group.
  const auto is_sender = [&message](const Member& member) { return member.id == message.from; };
  const bool is_member = std::ranges::any_of(raft_->members(), is_sender);
  if (message.kind == kEngineVoteRequest && !is_member) drop_if_unwanted(node_of(message.from));
  census_.hear(message);
  try {
    raft_->receive(std::move(message), host_.uptime());
  } catch (const RaftContradiction& error) {
    log::error(log::Category::kQueue,
               "queue '{}' in vhost '{}': this replica contradicts the leader ({}), as after a "
               "restore from backups; it discards its messages and copies the leader's",
               queue_.record().name, queue_.record().vhost, error.what());
    return false;
  }
  host_.end_turn_later(id_);
  return true;
}

void Replica::node_linked(NodeNumber node) {
  connected(node);
  forget_promises_if_linked();
  copy_sender_.node_linked(node);
  for (const Member& member : raft_->members()) {
    if (node_of(member.id) != node) continue;
    raft_->send_again_to(member.id);
    raft_->linked(host_.uptime());
  }
}

// A replica that has missed a change of members may have followed a node that it does not list.
void Replica::forget_promises_if_linked() {
  const auto is_linked = [this](MemberId id) {
    return place_.links->nodes().contains(node_of(id));
  };
  if (std::ranges::all_of(place_.nodes, is_linked) &&
      std::ranges::all_of(raft_->members(), is_linked, &Member::id))
    raft_->forget_earlier_promises();
}

void Replica::node_lost(NodeNumber node) {
  disconnected(node);
  copy_sender_.node_lost(node);
  for (const Member& member : raft_->members()) {
    if (node_of(member.id) == node) raft_->lost(member.id, host_.uptime());
  }
  host_.end_turn_later(id_);
}

void Replica::receive(NodeNumber from, const CopyRequest& request) {
  if (has_stopped() || !raft_->leads() || raft_->applied() < request.state) return;
  copy_sender_.answer(from, request);
}

void Replica::resume_copies() {
  for (const auto& [from, request] : copy_sender_.take_open()) receive(from, request);
}

void Replica::alarms_changed() {
  if (copy_receiver_.has_declined() && !has_stopped()) copy_receiver_.ask(*raft_);
}

void Replica::receive(NodeNumber from, const CopyPart& part) {
  if (!takes_messages() || !copy_receiver_.expects(part)) return;
  if (intake_.declines_part(from, part)) return copy_receiver_.decline();
  has_partial_copy_ = !part.is_last;
  copy_receiver_.store(part);
  if (has_stopped()) return;
  copy_receiver_.advance(part, *raft_);
  host_.end_turn_later(id_);
}

// ---- chunks that cannot be read ----

// The nodes of the cluster that have a replica or are to get one, except for this node.
std::set<NodeNumber> Replica::other_nodes() const {
  std::set<NodeNumber> nodes;
  for (const MemberId id : place_.nodes) nodes.insert(node_of(id));
  for (const Member& member : raft_->members()) nodes.insert(node_of(member.id));
  std::erase_if(nodes, [this](NodeNumber node) {
    return node == node_of(self()) || place_.links->member_of(node) == MemberId{};
  });
  return nodes;
}

// A new leader, or a follower that is out of touch, may not know yet that the messages of a repair
// were settled. If the repair timed out then, the replica would report them as lost. But a leader
// may be unable to commit anything before a copy is complete, and the copy waits for the repair.
bool Replica::may_end_repairs() const {
  if (raft_->leads()) return raft_->is_established_leader() || copy_sender_.has_open();
  return raft_->leader() != MemberId{} && !raft_->needs_snapshot() &&
         raft_->has_applied_current_term();
}

// After any error but a wrong checksum the local chunk may be whole, so no message is given up.
void Replica::repair(QueueLevel level, PositionRange positions, const StorageError& error,
                     QueueJournal::ChunkThen then) {
  const std::set<NodeNumber> nodes = other_nodes();
  if (nodes.empty()) return then(error);
  const std::string name =
      fmt::format("queue '{}' in vhost '{}'", queue_.record().name, queue_.record().vhost);
  log::warning(log::Category::kStorage,
               "{} asks the other replicas for messages that it cannot read: {}", name,
               error.message);
  const bool is_damaged = error.code == StorageErrorCode::kCorrupt;
  const auto finish = [this, name, error, is_damaged, level, positions,
                       then = std::move(then)](ChunkRepairs::Outcome outcome) {
    const bool is_deleted = outcome.is_whole && copied_.removal() == MessageRemoval::kByRetention;
    if (outcome.chunk ? !(outcome.is_whole || is_damaged) : !is_deleted) {
      journal_.retry_soon();
      // A follower may be far behind the entries that have settled the messages elsewhere.
      if (outcome.is_whole && !raft_->leads())
        return then(
            StorageError{StorageErrorCode::kIo, "other replicas have settled the messages"});
      return then(error);
    }
    if (outcome.chunk) {
      log::notice(log::Category::kStorage, "{}: other replicas have supplied {} messages", name,
                  outcome.chunk->header().count);
    } else if (!outcome.is_in_run) {
      log::notice(log::Category::kStorage,
                  "{}: retention has deleted these messages on the other replicas", name);
    }
    if (!outcome.is_whole && copied_.has_any(level, positions)) {
      // See may_end_repairs() for why a leader cannot always wait until it knows.
      const bool knows = !raft_->leads() || raft_->is_established_leader();
      log::error(log::Category::kStorage,
                 "{}: no replica has the rest of a chunk, so messages may be lost{}: {}", name,
                 knows ? "" : ", unless the last entries of the log have settled them",
                 error.message);
    }
    copy_sender_.resume_soon();
    host_.end_turn_later(id_);
    then(std::move(outcome.chunk));
  };
  repairs_.begin({at_level(level, positions.first), at_level(level, positions.last)}, is_damaged,
                 copied_.removal(), nodes, host_.uptime(), finish);
  host_.end_turn_later(id_);
}

// A replica that is only behind answers a later request. A replica that needs a snapshot answers at
// once, because its copy may be waiting for this very repair.
void Replica::receive(NodeNumber from, const RepairRequest& request) {
  if (has_stopped()) return;
  const bool is_complete = !raft_->needs_snapshot();
  if (is_complete && copied_.lacks_from(request.first) <= request.last) return;
  const auto send = [this, from, request, is_complete](const BrowseSlice& slice) {
    std::optional<RepairPart> part = ChunkRepairs::answer(request, slice);
    if (!part) return;
    part->is_whole = part->is_whole && is_complete;
    place_.links->send(from, stored_id_, *part);
  };
  copied_.read_slice({.from = MessagePlace{level_of(request.first), place_of(request.first)}},
                     lifetime_.guard(send));
}

}  // namespace coney
