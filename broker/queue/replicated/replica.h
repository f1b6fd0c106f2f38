#pragma once
// A replicated queue's member on this node. What the queue decides is said to its group, and
// happens once the group has it for certain: a majority of the nodes has it on disk. Used on the
// queue's shard.

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string_view>
#include <tuple>
#include <vector>

#include "broker/queue/interfaces/disk_tenant.h"
#include "broker/queue/interfaces/queue.h"
#include "broker/queue/replicated/entry_epochs.h"
#include "broker/queue/replicated/group_links.h"
#include "broker/replication/proxied_group.h"
#include "persistence/definitions/records.h"

namespace coney {

// A queue whose messages can be copied to another member.
class CopiedQueue {
 public:
  virtual ~CopiedQueue() = default;

  // Whether other nodes may be given the queue. It is asked again until the answer is yes.
  virtual bool prepare_for_replicas() { return true; }
  // Keeps those of its messages that the image says live; the others of these come in parts. Of an
  // empty image: forgets all.
  virtual void begin_copy(std::string_view image) = 0;
  // After that: the first that is not here of those from `next` on, or of all.
  virtual QueuePosition lacks_from(std::optional<QueuePosition> next) = 0;
  virtual void copy(const Payload& messages) = 0;
  virtual void end_copy() = 0;
  // Of the leader's: `then` is called when they have been read, and not when they could not.
  using CopyThen = std::function<void(CopyPart)>;
  virtual void read_copy(const CopyRequest& request, CopyThen then) = 0;
};

// Which nodes have the queue.
struct QueuePlace {
  GroupLinks* links = nullptr;  // null: there is no cluster
  std::vector<MemberId> nodes{};
  // So many of the first ones begin with it, the first of all leads; others get it from them.
  std::uint64_t founders = 0;
};

class Replica final : public ProxiedGroup, public DiskTenant {
 public:
  // The three roles are parts of `queue`, which outlives the replica.
  Replica(Queue& queue, GroupedQueue& grouped, LeaderQueue& leader, CopiedQueue& copied,
          QueuePlace place);

  // The queue has its group from here on.
  void start() { begin(bootstrap(), true); }
  // Instead, with what a restart has found; nullopt: the queue had no group.
  void restart(std::optional<GroupStart> found);
  // Messages that were here before, and that the log does not have. After start().
  void keep(const Payload& messages) { write(copied(messages)); }
  // The end of a turn: what was decided goes to the log, and to the other members.
  void end_turn();
  // The queue may have logged decisions, which then have to go into an entry in this turn.
  void note_decisions();
  void logged(bool durable);
  void on_time();
  // The log has failed, and may work again.
  void retry();
  // Some of what was decided may be lost, so that nothing more is taken.
  bool has_failed() const { return failed_; }
  // The entry that is being applied was logged in this epoch, or in a later one.
  LogEpoch epoch() const { return entry_epochs_.of(applied()); }
  // There are others: what is here when it takes the lead may have been delivered by them.
  bool has_others() const { return raft_->members().size() > 1; }
  // Other nodes are to have it from here on.
  void set_nodes(std::vector<MemberId> nodes, std::uint64_t founders);
  // Of the leader's: a node that is not to have the queue is told when the group is without it.
  void drop_if_unwanted(NodeNumber node);
  // The group is without it, and the log is to say that it has nothing. Returns how many answers of
  // the log are to come: its messages have to stay until then. Nothing is called after it.
  std::size_t resign();
  // What a member begins with after that.
  static GroupStart resigned();
  // Of the leader's.
  GroupStatus status() const;
  // A node that can be reached and lacks much of the queue, or all; 0: none does.
  NodeNumber behind() const { return leads() ? behind_ : NodeNumber{}; }
  bool hand_over(NodeNumber to);

  // ---- from other nodes ----
  using ProxiedGroup::receive;
  // False: the leader contradicts this replica, which has to resign() and is not to be used again.
  [[nodiscard]] bool receive(RaftMessage message);
  void receive(NodeNumber from, const CopyRequest& request);
  void receive(const CopyPart& part);
  void node_lost(NodeNumber node);

  // ---- DiskTenant ----
  bool logs() const override { return true; }
  void move_out(LogEpoch) override {}
  bool has_moved_out(LogEpoch) override { return !failed_; }
  void moved_out(LogEpoch up_to, bool whole) override;
  void leave(const std::shared_ptr<SegmentFile>&) override {}
  bool is_leaving(const std::shared_ptr<SegmentFile>&) const override { return false; }
  void left(const std::shared_ptr<SegmentFile>&) override {}
  QueueSpace space() const override { return {}; }

 private:
  // Records that the log was given in one turn of the journal.
  struct Turn {
    std::uint64_t number = 0;
    std::uint64_t records = 0;  // with all before them
  };

  MemberId self() const;
  bool is_wanted(NodeNumber node) const;
  GroupStart bootstrap() const;
  GroupStart bootstrap_alone() const;
  GroupStart bootstrap_again() const;
  void begin(GroupStart start, bool is_new);
  bool has_outlived_backup(const GroupStart& start) const;
  void begin_anew_if_lost(Milliseconds now);
  bool is_only_here(const std::vector<MemberId>& nodes) const;
  void go_on_without_lost(GroupStart& start) const;
  RaftOptions options() const;
  void checkpoint();
  void hand_out();
  static GroupRecord copied(const Payload& messages) {
    return EntryRecord{0, 0, {0, RaftEntry::Kind::kCopied, messages}};
  }
  void write(const GroupRecord& record);
  void log_change_of_lead();
  void arm();
  void look_after_members();
  bool leaves_lead();
  void look_who_is_behind();
  void ask_for_copy();

  Queue& queue_;
  CopiedQueue& copied_;
  QueueHost& host_;
  QueueJournal& journal_;
  const QueueId id_;
  const StoredQueueId stored_id_;
  QueuePlace place_;
  std::unique_ptr<RaftGroup> raft_;
  std::deque<Turn> turns_;  // that are not on disk yet
  std::uint64_t records_ = 0;
  EntryEpochs entry_epochs_;
  LogEpoch checkpoint_epoch_{};        // all that is needed was said then, or later
  bool failed_ = false;                // what is not on disk has to be said again
  std::uint64_t checkpoint_turn_ = 0;  // earlier turns say nothing any more

  std::tuple<RaftTerm, MemberId, std::size_t> logged_state_;  // see log_change_of_lead()
  Milliseconds begun_at_ = 0;
  Milliseconds wakes_at_ = UINT64_MAX;
  Milliseconds members_at_ = 0;  // when to look after them again
  NodeNumber behind_{};
  std::set<NodeNumber> dropped_;  // who is to be told that it is no member any more
  // While it copies: what it has asked for, and when it asks again.
  std::optional<CopyRequest> copy_;
  Milliseconds ask_again_at_ = 0;
};

}  // namespace coney
