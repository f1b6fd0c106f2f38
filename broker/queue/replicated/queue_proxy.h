#pragma once
// A replicated queue as the clients of one node see it, whichever node leads. The proxy sends their
// requests to the leader, and repeats unanswered requests to the next leader, so clients notice
// only a pause. If this node has a replica, the proxy owns it. Used on the queue's shard.

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "broker/queue/replicated/local_replica.h"
#include "broker/queue/replicated/proxy_alarm.h"
#include "broker/queue/replicated/proxy_calls.h"
#include "broker/queue/replicated/proxy_consumers.h"
#include "broker/queue/replicated/proxy_publishes.h"
#include "broker/queue/replicated/replica_survey.h"
#include "broker/queue/wire/call_coding.h"
#include "broker/replication/leader_session.h"

namespace coney {

class QueueProxy : public Queue, private SessionClients {
 public:
  // `place` lists the nodes that have replicas, and need not include this node. `in_use` is the
  // queue that was unreplicated on this node until now, whose clients the proxy takes over.
  QueueProxy(QueueHost& host, QueueJournal& journal, QueueId id,
             std::shared_ptr<const QueueRecord> record, QueueSettingsPtr settings,
             StoredQueueId stored_id, const ReplicaPlacement& place, MakeReplicaQueue make,
             ReplicaQueue in_use = {});

  // ---- the cluster ----
  // The nodes that are to have replicas; see ReplicaPlacement.
  void change_nodes(std::vector<MemberId> nodes, std::uint64_t bootstrap_count);
  void receive(NodeNumber from, GroupMessage message);
  void link_changed(NodeNumber node, bool is_linked);
  // A node has joined or left the cluster, its maintenance begins or ends, or it is about to stop.
  void nodes_changed();
  void alarms_changed();
  bool has_vote_to_hand_over() const {
    return local_.replica() && local_.replica()->has_vote_to_hand_over();
  }

  // ---- Queue ----
  void change_settings(QueueSettingsPtr settings) override;
  PublishOutcome publish(MessageRef message, const PublishId& id, BodyId body,
                         const MessageFacts& facts) override;
  bool take_dead_letter(const DeadLetterMail& letter) override;
  bool behind() const override;
  std::optional<Backlog> backlog() const override {
    return leads_here() ? local_.queue()->backlog() : std::nullopt;
  }
  void settle(QueuePosition first, std::uint64_t count, Settlement settlement, bool more) override;
  void settle_annotated(QueuePosition position, Settlement settlement,
                        std::string_view annotations) override;
  void grant(const ConsumerKey& key, const LinkGrant& grant) override {
    consumers_.grant(key, grant);
  }
  void credit(const ConsumerKey& key, std::uint64_t count) override {
    consumers_.credit(key, count);
  }
  void node_lost(NodeNumber node) override { consumers_.node_lost(node); }
  void resume(const ConsumerKey& consumer) override { consumers_.resume(consumer); }
  std::optional<QueueAnswer> call(const QueueCall& call, QueueCaller&& caller) override;
  void browse(const BrowseCall& call, BrowseThen then) override;
  void dead_letter_arrived(QueuePosition position, QueueId by, bool accepted) override;
  std::shared_ptr<const QueuePulse> pulse() override;
  void retry_dead_letters() override;
  void on_time() override;
  void end_turn() override;
  void scan() override;
  void retire() override;
  void compact() override;
  QueueUpdate report() override;
  StoredQueue& disk() override { return local_; }
  void bootstrap() override;
  void restore(std::vector<RecoveredLane>& lanes, std::optional<GroupStart> group) override;

 private:
  // ---- SessionClients ----
  void answered(Sequence sequence, bool stored) override;
  void lacked_disk(Sequence sequence) override { publishes_.answered(sequence, false); }
  void call_answered(Sequence number, const Payload& answer) override {
    calls_.answered(number, answer);
  }
  void flushed(Sequence number, bool is_whole) override { calls_.flushed(number, is_whole); }
  void deliver(const DeliveryNotice& delivery) override { consumers_.deliver(delivery); }
  void lost(QueuePosition /*position*/) override {}
  void cancelled(ProxyConsumer consumer) override { consumers_.cancel(consumer); }
  void told(const StatisticsNotice& notice) override;
  void notified(const ConsumerNotice& notice) override { consumers_.notified(notice); }
  std::vector<Payload> consumers() const override { return consumers_.subscriptions(); }

  NodeNumber self() const { return links_.self().node; }
  bool leads_here() const { return local_.queue() && session_.leader() == self(); }
  bool has_stepped_down() const;
  bool keeps_up(NodeNumber node) const;
  bool reads_here() const;
  bool knows_turns() const;
  std::optional<QueueAnswer> read_here(const QueueCall& call, QueueCaller caller);
  QueueAnswer locate() const;
  bool knows_links(NodeNumber node) const;
  void pass_on(MessageRef message, MessageFacts facts, const ProxyPublishes::Publisher& publisher);
  bool exchange_messages();
  void hear(NodeNumber from, const LeaderMessage& message);
  void ask_who_leads();
  void update_state();
  void note_leader(NodeNumber leader);
  void update_pulse();
  void wake_replica();
  void give_up_replica();
  std::optional<ReplicaReport> survey_report() const;
  void survey_if_leaderless();
  void hear(const SurveyMessage& message);
  void act_on(const std::optional<ReplicaReports>& reports);
  void measure(QueueGauges& gauges) override;
  void heed_alarms();
  void tell_statistics();
  void tell_of_first_consumer();
  void note_consumers();
  void delete_if_abandoned();

  GroupLinks& links_;
  LeaderSession session_{links_.self(), *this};
  ProxyPublishes publishes_{*this, session_};
  ProxyConsumers consumers_{*this, session_};
  ProxyCalls calls_{*this, session_, consumers_};
  ProxyAlarm alarm_{links_, publishes_};
  LocalReplica local_;
  ReplicaSurvey survey_{links_, stored_id_};
  std::uint64_t next_survey_at_ = 0;  // Milliseconds of QueueHost::uptime().
  const bool is_late_;  // Other nodes may have had the queue before this node knew of it.
  NodeNumber noted_leader_{};
  RaftTerm term_ = 0;               // The term of the last leader, or 0 if there was none.
  QueueStatistics statistics_;      // As the leader reports them.
  bool is_told_ = false;            // This node leads, and has sent statistics_ to the other nodes.
  bool has_checked_lease_ = false;  // In this turn, for the messages of other nodes.
  bool are_statistics_stale_ = true;  // None has come since the link to the leader was opened.
  bool has_been_away_ = false;        // This node has restarted, or has lost its link to a leader.
  bool is_attaching_again_ = false;   // The leader may be about to cancel consumers.
  bool was_surveyed_ = false;         // Since the last new leader. Each takeover follows a survey.
  std::shared_ptr<QueuePulse> pulse_;
  std::array<std::uint64_t, 3> last_beat_{};  // What QueuePulse::changes stands for.
  bool has_had_consumers_ = false;
  std::uint64_t abandoned_at_ = UINT64_MAX;  // Milliseconds of QueueHost::uptime().
};

}  // namespace coney
