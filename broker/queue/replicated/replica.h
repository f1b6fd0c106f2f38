#pragma once
// The replica of a queue on this node. The queue proposes its decisions to the Raft group, and they
// take effect once they are committed, that is, on disk on a majority of the replicas. Used on the
// queue's shard.

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/queue/interfaces/disk_tenant.h"
#include "broker/queue/interfaces/lifetime.h"
#include "broker/queue/interfaces/queue.h"
#include "broker/queue/replicated/chunk_repairs.h"
#include "broker/queue/replicated/copied_queue.h"
#include "broker/queue/replicated/copy_receiver.h"
#include "broker/queue/replicated/copy_sender.h"
#include "broker/queue/replicated/follower_intake.h"
#include "broker/queue/replicated/group_links.h"
#include "broker/queue/replicated/member_keeper.h"
#include "broker/queue/replicated/replica_census.h"
#include "broker/queue/replicated/replica_log.h"
#include "broker/queue/replicated/replica_start.h"
#include "broker/queue/replicated/takeover.h"
#include "broker/replication/proxied_group.h"
#include "persistence/definitions/records.h"

namespace coney {

class Replica final : public ProxiedGroup, public DiskTenant {
 public:
  // The three roles are parts of `queue`, which outlives the replica.
  Replica(Queue& queue, GroupedQueue& grouped, LeaderQueue& leader, CopiedQueue& copied,
          ReplicaPlacement place);

  // Bootstraps the queue's Raft group.
  void start() { begin(first_start(place_)); }
  // Replaces start() after a restart. `found` is the recovered Raft state, or nullopt if the queue
  // had no group.
  void restart(std::optional<GroupStart> found) { begin(start_from_log(place_, std::move(found))); }
  // Logs operations on this node only, such as messages that the queue had before it had a group.
  // To be called after start().
  void keep(const Payload& operations) { log_.write_copied(operations); }
  // Writes this turn's decisions to the log, and sends them to the other replicas.
  // Has to precede the first event of a turn, because a leader that was paused may have a
  // successor.
  void check_lease() {
    if (leads()) begin_turn(*raft_, host_.uptime());
  }
  void end_turn();
  // Followers otherwise learn of a commit with the next entry or heartbeat, which their readers
  // would have to wait for.
  void tell_commits_at_once(bool is_on) { tells_commits_ = is_on; }
  // The queue may have logged decisions, which then have to go into an entry in this turn.
  void note_decisions();
  void logged(bool durable);
  void on_time();
  // The log has failed, and may work again.
  void retry();
  // Some decisions may be lost, so the queue accepts nothing more.
  bool has_failed() const { return log_.has_failed(); }
  // The queue cannot decode the `stored` bytes of a committed message. Until the node restarts, the
  // replica then behaves as if it had crashed: it does not apply, log, vote, lead or answer. The
  // log's files stay, because the message may be in no other file. May be called before start().
  void stop_at(QueuePosition position, std::string_view stored);
  // The entry that is being applied was logged in this epoch, or in a later one.
  LogEpoch epoch() const { return log_.epoch_of(applied()); }
  // If there are other replicas, they may have delivered the messages that a new leader finds.
  bool has_others() const { return raft_->members().size() > 1; }
  // In this incarnation, the replica has dropped members that may have delivered its messages.
  bool has_lost_others() const { return has_lost_others_; }
  // Sets the nodes that should have replicas from now on.
  void set_nodes(std::vector<MemberId> nodes, std::uint64_t bootstrap_count) {
    members_.set_nodes(std::move(nodes), bootstrap_count);
  }
  // On the leader: a node that should have no replica is notified once it has left the group.
  void drop_if_unwanted(NodeNumber node) { members_.drop_if_unwanted(node); }
  // Logs that this replica has left the group and has no data. Returns the number of outstanding
  // log answers; the messages must stay until those have arrived. No other call may follow.
  std::size_t resign();
  // Meaningful on the leader.
  GroupStatus status() const;
  QueuePosition end_of_first_lane() { return copied_.lacks_from(0); }
  RaftTerm raft_term() const { return raft_->term(); }
  const ReplicaCensus& census() const { return census_; }
  bool votes_here() const { return !has_stopped() && census_.votes_here(); }
  // The replica is a member that is given each entry, and has no gaps that a copy has yet to fill.
  bool is_readable() const {
    return votes_here() && !raft_->needs_snapshot() && !intake_.spares_disk();
  }
  bool is_quiescent() const { return raft_ && raft_->is_quiescent(); }
  // A reachable node that lacks much or all of the queue, or 0 if there is none.
  NodeNumber behind() const;
  // Of a stream: the first offset that the leader has last reported, or 0 before its first report.
  QueuePosition leaders_first_offset() const { return leaders_first_offset_; }
  void note_leaders_first_offset(QueuePosition offset) { leaders_first_offset_ = offset; }
  bool hand_over(NodeNumber to);
  // Submits the queue's last decisions, so that they reach the next leader.
  void propose_before_handover(Milliseconds now);
  bool has_vote_to_hand_over() const { return !has_stopped() && raft_->has_vote_to_hand_over(); }
  bool awaits_promotion_of(NodeNumber node) const;
  // A node has come, gone or changed its state, so a leader compares its members with the nodes.
  void review_members() { members_.review(); }
  // A chunk could not be read. Calls `then` with a chunk of the other replicas' messages at these
  // positions, or else with `error`. The chunk is null if their retention has deleted the messages.
  // Without other replicas the call is immediate.
  void repair(QueueLevel level, PositionRange positions, const StorageError& error,
              QueueJournal::ChunkThen then);

  // ---- without a majority ----
  bool lacks_leader() const;
  // Returns nullopt while the replica leads or writes, and after stop_at().
  std::optional<ReplicaReport> report() const;
  // Another node has messages of the queue, so this replica must not start again without them.
  void note_other_copy() { knows_other_copy_ = true; }
  // REQUIRES: this replica is the successor, and report() still returns what the plan is based on.
  void take_over(const Takeover& takeover);
  // See QueueGauges; covers only this incarnation of this replica.
  std::uint64_t majority_lost_at() const { return majority_lost_at_; }

  // ---- from other nodes ----
  using ProxiedGroup::receive;
  // Returns false if the leader contradicts this replica, which must then resign() and not be used
  // again.
  [[nodiscard]] bool receive(RaftMessage message);
  void receive(NodeNumber from, const CopyRequest& request);
  void receive(NodeNumber from, const CopyPart& part);
  void receive(NodeNumber from, const RepairRequest& request);
  void receive(NodeNumber from, const RepairPart& part) {
    repairs_.receive(from, part, raft_ && may_end_repairs());
  }
  void node_linked(NodeNumber node);
  void node_lost(NodeNumber node);
  void alarms_changed();
  // While this is on, a follower stores no messages, because the queue can do without it.
  void spare_disk(bool is_on);
  bool all_keep_dead_letters() const {
    return place_.links->versions().all_have(link_version::kWaitingDeadLetters);
  }
  bool all_know_epochs() const { return place_.links->versions().all_have(link_version::kEpochs); }
  bool all_know_close() const {
    return place_.links->versions().all_have(link_version::kClosedQueues);
  }
  bool all_keep_annotations() const {
    return place_.links->versions().all_have(link_version::kAmqp10);
  }
  // See RecentMessages.
  void share(MessageRef& message) const { place_.links->memory().recent.share(message); }

  // ---- DiskTenant ----
  bool logs() const override { return true; }
  void move_out(LogEpoch) override {}
  bool has_moved_out(LogEpoch) override { return !log_.has_failed() && !has_stopped(); }
  void moved_out(LogEpoch up_to, bool whole) override;
  void leave(const std::shared_ptr<SegmentFile>&) override {}
  bool is_leaving(const std::shared_ptr<SegmentFile>&) const override { return false; }
  void left(const std::shared_ptr<SegmentFile>&) override {}
  QueueSpace space() const override { return {}; }

 private:
  MemberId self() const { return place_.self(); }
  void begin(ReplicaStart start);
  void begin_anew_if_lost(Milliseconds now);
  RaftOptions options() const;
  bool admits(const Message& message) override;
  bool fits_on_disk(const Message& message) override { return journal_.admits_to_entry(message); }
  bool takes_reasons(NodeNumber node) const override {
    return node == node_of(self()) || place_.links->versions().has(node, link_version::kAmqp10);
  }
  void account_for_memory();
  std::vector<MemberId> left_behind() const;
  void checkpoint();
  void flush_raft_output();
  void log_change_of_lead();
  void forget_promises_if_linked();
  void arm_timer();
  void resume_copies();
  bool may_end_repairs() const;
  bool takes_messages() const { return !has_stopped() && !journal_.has_stale_chunks(stored_id_); }
  std::set<NodeNumber> other_nodes() const;

  Queue& queue_;
  CopiedQueue& copied_;
  QueueHost& host_;
  QueueJournal& journal_;
  const QueueId id_;
  const StoredQueueId stored_id_;
  ReplicaPlacement place_;
  std::unique_ptr<RaftGroup> raft_;
  ReplicaLog log_{queue_};
  bool needs_checkpoint_ = false;  // It is due as soon as the group has other members.

  std::tuple<RaftTerm, MemberId, std::size_t> logged_state_;  // see log_change_of_lead()
  bool tells_commits_ = false;
  bool has_lost_others_ = false;
  bool knows_other_copy_ = false;
  bool has_partial_copy_ = false;
  std::uint64_t majority_lost_at_ = 0;
  Milliseconds begun_at_ = 0;
  Milliseconds wakes_at_ = UINT64_MAX;
  ReplicaCensus census_;
  QueuePosition leaders_first_offset_ = 0;
  MemberKeeper members_{*this, queue_, place_};
  FollowerIntake intake_{queue_, *place_.links};
  CopyReceiver copy_receiver_{queue_, copied_, *place_.links, log_};
  CopySender copy_sender_{queue_, copied_, *place_.links};
  SharedBudget::Share kept_{place_.links->memory().kept};
  SharedBudget::Share uncommitted_{place_.links->memory().uncommitted};
  ChunkRepairs repairs_{place_.links, stored_id_};
  Lifetime lifetime_;
};

}  // namespace coney
