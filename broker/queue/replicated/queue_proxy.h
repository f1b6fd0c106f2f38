#pragma once
// A replicated queue as the clients of one node see it, whichever node leads. What they ask for is
// passed on to the queue that leads, and said again to the next one when that is gone: they notice
// no more than a pause. Where the node is a member, that one's queue is here, too.
//
// Of a stream the front knows where each consumer reads on, and holds to its prefetch.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <variant>
#include <vector>

#include "broker/fifo.h"
#include "broker/queue/local/message_queue.h"
#include "broker/queue/wire/call_coding.h"
#include "broker/replication/leader_session.h"

namespace coney {

class QueueProxy final : public Queue, private SessionClients {
 public:
  // The queue of this node's part; none: a MessageQueue.
  using MakeMember = std::function<std::unique_ptr<ReplicaQueue>(QueueSettingsPtr, QueuePlace)>;

  // `place`: the nodes that have the queue, this one among them or not.
  QueueProxy(QueueHost& host, QueueJournal& journal, QueueId id,
             std::shared_ptr<const QueueRecord> record, QueueSettingsPtr settings,
             StoredQueueId stored_id, QueuePlace place, MakeMember make = {});
  // Of a queue in use that lived on this node alone. REQUIRES: it may be replicated.
  QueueProxy(QueueHost& host, QueueJournal& journal, std::unique_ptr<ReplicaQueue> plain,
             QueueSettingsPtr settings, QueuePlace place, MakeMember make = {});

  void change_settings(QueueSettingsPtr settings) override;
  void change_nodes(std::vector<MemberId> nodes) override;
  PublishOutcome publish(MessageRef message, const PublishId& id, BodyId body,
                         const MessageFacts& facts) override;
  bool take_letter(const DeadLetterMail& letter) override;
  bool behind() const override;
  std::optional<Backlog> backlog() const override {
    return leads_here() ? member_->backlog() : std::nullopt;
  }
  void settle(QueuePosition first, std::uint64_t count, Settlement settlement, bool more) override;
  void credit(const ConsumerKey& consumer, std::uint64_t count) override;
  void node_lost(NodeNumber node) override;
  void resume(const ConsumerKey& consumer) override;
  std::optional<QueueAnswer> call(const QueueCall& call, QueueCaller&& caller) override;
  void browse(const BrowseCall& call, BrowseThen then) override;
  void retire() override;
  void compact() override;
  void receive(NodeNumber from, GroupMessage message) override;
  void link_changed(NodeNumber node, bool is_linked) override;
  void nodes_changed() override { wake_member(); }
  void end_turn() override;
  void found() override;
  QueueUpdate report() override;

  // ---- for the member ----
  void dead_letter_arrived(QueuePosition position, QueueId by, bool accepted) override;
  void retry_dead_letters() override;
  void on_time() override;
  void visit_tenants(const std::function<void(DiskTenant&)>& visit) override;
  void transaction_ended(TxId) override {}
  void logged(bool durable) override;
  void restore(std::vector<RecoveredLane>& lanes, std::optional<GroupStart> group) override;
  void chunk_written(QueueLevel level, ChunkNumber number, StorageResult<ChunkRef> place) override;
  void chunk_read(QueueLevel level, ChunkNumber number,
                  StorageResult<std::shared_ptr<const Chunk>> chunk) override;
  void retry_disk() override;

 private:
  // Who wants to know what became of a message.
  struct Letter {
    QueueId source;
    QueuePosition position = 0;
  };
  using Publisher = std::variant<PublishId, Letter>;
  struct Consumer {
    ConsumerKey key;
    ConsumerOptions options;
    bool is_known = false;                 // to the queue
    bool has_begun = false;                // its channel has announced it
    std::deque<DeliveryNotice> waiting;    // for it to have room
    CreditRequest credit;                  // for the leader; without a consumer there is none
    std::optional<StreamReading> reading;  // of a stream: what it is to get next
    std::uint64_t unsettled = 0;           // of a stream

    bool has_room() const {
      return !reading || options.prefetch == 0 || unsettled < options.prefetch;
    }
    // The queue has let go of all that it has delivered.
    bool is_owed_all() const { return options.no_ack && has_begun; }
    // False: it has had the message.
    bool takes(QueuePosition position);
  };
  struct Asked {
    QueueCaller caller;
    ProxyConsumer consumer = 0;  // that subscribes
    ProxyConsumer cancels = 0;   // and gets what is delivered until the answer comes
    bool deletes = false;
    bool keeps = false;  // what it gets is to be settled
    BrowseThen browse{};
    std::uint64_t deadline = UINT64_MAX;  // Of QueueHost::uptime(); see patience_of().
  };

  // SessionClients
  void answered(Sequence sequence, bool stored) override;
  void call_answered(Sequence number, const Payload& answer) override;
  void flushed(Sequence number, bool is_whole) override;
  void deliver(const DeliveryNotice& delivery) override;
  void lost(QueuePosition) override {}
  void told(const StatisticsNotice& notice) override;
  std::vector<Payload> consumers() const override;

  void pass_on(MessageRef message, MessageFacts facts, const Publisher& publisher);
  void confirm(const PublishId& id, bool accepted);
  void tell_publishers();
  void return_unseen(std::string_view late_answer);
  Payload wired(const SubscribeCall& call, Asked& asked);
  Payload wired(const CancelCall& call, Asked& asked);
  Payload wired(const GetCall& call, Asked& asked);
  Payload wired(const DeleteCall& call, Asked& asked);
  template <typename Call>
  Payload wired(const Call& call, Asked& asked);
  static Payload subscription(ProxyConsumer number, const Consumer& consumer);
  void subscribed(ProxyConsumer number, const QueueAnswer& answer);
  void give_up_after(std::uint64_t patience, Asked& asked);
  void wake_for(std::uint64_t deadline);
  void give_up_calls();
  void give_up(Sequence number);
  void note_consumers();
  void delete_if_abandoned();
  void cancel_unanswered(Asked& asked);
  void serve(ProxyConsumer number, Consumer& consumer);
  void serve_gathered();
  static DeliverMail next_mail(Consumer& consumer, std::uint64_t room);
  CreditRequest& credit_of(ProxyConsumer number, Consumer& consumer);
  void give_credit();
  bool exchange_messages();
  void hear(NodeNumber from, const LeaderMessage& message);
  void cancel_who_asked();
  void remove(ProxyConsumer number);
  void open_or_close();
  void turn_ends();
  void wake_member();
  std::unique_ptr<ReplicaQueue> make_member(std::uint64_t founders);
  void take_over(const ReplicaQueue::Clients& clients);
  void note_node(ProxyConsumer number, const ConsumerKey& key);
  void ask_who_leads();
  bool is_here() const;
  void join();
  void leave();
  // The member, once it takes messages of others.
  Replica* group() { return member_ && is_ready_ ? &member_->group() : nullptr; }
  bool leads_here() const { return member_ && front_.leader() == links_.self().node; }
  bool has_stepped_down();
  void measure(QueueGauges& gauges) override;

  GroupLinks& links_;
  QueueSettingsPtr settings_;
  std::vector<MemberId> nodes_;
  const MakeMember make_;
  std::unique_ptr<ReplicaQueue> member_;  // null: the node is none
  std::unique_ptr<ReplicaQueue> former_;  // it was one; the disk may still have answers for it
  std::uint64_t left_at_ = 0;             // QueueHost::uptime()
  std::size_t until_resigned_ = 0;        // answers of the log, after which that one is retired
  LeaderSession front_;
  // One for each sequence from the first without an answer on; none: it has its answer.
  Fifo<std::optional<Publisher>> publishers_;
  Sequence first_publisher_ = 0;
  std::map<Sequence, Asked> asked_;
  std::set<Sequence> abandoned_gets_;  // They have timed out, but the leader may still serve them.
  std::map<ProxyConsumer, Consumer> consumers_;
  std::map<ConsumerKey, ProxyConsumer> numbers_;
  // Consumers whose connections are on other nodes. Cancelled ones may still hold messages.
  std::multimap<NodeNumber, ProxyConsumer> of_other_nodes_;
  std::uint64_t gives_up_at_ = UINT64_MAX;  // No call has an earlier deadline.
  ProxyConsumer last_consumer_ = 0;
  ProxyConsumer gathers_ = 0;  // its deliveries wait for more of the same turn
  std::vector<ProxyConsumer> to_credit_;
  std::vector<ConfirmMail> confirms_;  // of this turn
  RaftTerm term_ = 0;                  // of the last leader; 0: there was none
  QueueStatistics statistics_;         // as the leader says
  bool is_told_ = false;               // this node leads, and the others know them
  bool has_had_consumers_ = false;
  std::uint64_t abandoned_at_ = UINT64_MAX;  // Milliseconds of QueueHost::uptime().
  bool is_ready_ = false;                    // the member has what the disk had
  bool is_late_ = false;                     // others had the queue before this node knew it
  bool turn_ends_ = false;
};

}  // namespace coney
