#pragma once
// Orders the changes of a cluster's topology with a Raft group of all nodes. A node executes its
// clients' commands on its own catalog and proposes the resulting changes. The leader accepts a
// proposal only if it is based on the latest entry. A rejected node applies the newer entries,
// executes the commands again, and gets the next turn to propose.
//
// Used by the topology thread, except for the events of the links. No method waits for another
// node.

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/cluster/cluster_version.h"
#include "broker/cluster/failure_detector.h"
#include "broker/cluster/link_proof.h"
#include "broker/cluster/metadata_links.h"
#include "broker/cluster/newer_nodes.h"
#include "broker/cluster/node_runs.h"
#include "broker/cluster/queue_locations.h"
#include "broker/cluster/restore_guard.h"
#include "broker/replication/raft_group.h"
#include "broker/topology/catalog.h"
#include "broker/topology/change_log.h"
#include "persistence/groups/member_store.h"

namespace coney {

class MetadataLog final : public ChangeLog, private GroupMachine {
 public:
  // `store`, `version`, `catalog` and `links` must outlive the log. `last_entry` is the last entry
  // in the catalog. `wake` is called on any thread when work() is due. For `gone_after`, see
  // NodeState::kGone.
  // REQUIRES: the node is in a cluster.
  MetadataLog(MemberStore& store, ClusterVersion& version, const Catalog& catalog,
              MetadataLinks& links, std::uint64_t last_entry, std::function<void()> wake,
              std::chrono::seconds gone_after = std::chrono::seconds(60));

  // ---- the links, any thread ----
  void connected(NodeNumber node, const LinkGreeting& greeting);
  void disconnected(NodeNumber node);
  // The node has no link because its process has ended, not because it is silent.
  void ended(NodeNumber node);
  void receive(NodeNumber node, std::string message);

  // Any thread. This node has the definitions that the leader had at most five seconds ago.
  bool is_current() const { return Clock::now() < current_until_.load(std::memory_order_relaxed); }
  // Any thread. The node has to join its cluster as a new member; see restore_guard.h.
  bool must_rejoin() const { return guard_.must_rejoin(); }
  // Any thread; see vote_handover.h. 0 means that no node hands over its vote.
  void set_stopping_node(NodeNumber node);
  // Any thread. As of the last work().
  bool is_gone(NodeNumber node) const { return gone_.at(static_cast<std::size_t>(node)).load(); }
  bool has_vote_to_hand_over() const { return has_vote_to_hand_over_.load(); }

  // ---- ChangeLog ----
  Outcome commit(const Changes& changes, const Terms& terms) override;
  Outcome poll() override;
  std::uint64_t entry() const override { return entry_; }
  std::optional<News> next() override;
  void refused() override;
  void published(StoredQueueId last_queue) override;
  bool is_everywhere() const override;
  bool knows_all_locations() const override { return locations_.knows_all(); }
  std::uint64_t position() const override { return in_shards_; }
  void send_declaration(NodeNumber to, const std::string& message) override;
  std::vector<std::pair<NodeNumber, std::string>> take_declarations() override {
    return std::exchange(declarations_, {});
  }
  NodeStates node_states() const override;
  bool may_have_restarted(NodeNumber node, Time since) const override {
    return node != self() && runs_.may_have_restarted(node, since);
  }
  bool leads() const override {
    return up_to_date_ && group_ && group_->holds_lease(milliseconds());
  }
  void work() override;
  bool wants_compaction() const override;
  void compact() override;
  std::optional<Time> next_call() const override;

 private:
  struct Event {
    enum class Kind : std::uint8_t { kConnected, kDisconnected, kEnded, kMessage } kind{};
    NodeNumber node{};
    LinkGreeting greeting{};
    std::string message{};
    Time came_at{};  // This thread may handle the event much later, especially during startup.
  };
  // Identifies a proposal.
  struct Origin {
    NodeNumber node{};
    std::uint64_t incarnation = 0;
    std::uint64_t number = 0;
    friend bool operator==(const Origin&, const Origin&) = default;
  };
  // An entry of this node that is not committed yet.
  struct Proposal {
    Origin origin;
    Payload entry;
    std::vector<NodeNumber> removed_nodes;
    Time give_up_at{};
    Time again_at{};
    RaftIndex based_on = 0;
  };
  struct Committed {
    RaftIndex index = 0;
    Payload payload;
    bool is_snapshot =
        false;  // The payload is a snapshot, which replaces the entries up to `index`.
  };
  // At time `at`, the leader had committed the entries up to `commit`.
  struct Heard {
    Time at{};
    RaftIndex commit = 0;
  };
  struct Turn {
    NodeNumber node{};
    Time until{};
  };

  // GroupMachine
  void apply(RaftIndex index, const RaftEntry& entry) override;
  Payload state() const override;
  void restore(const Payload& state) override;

  NodeNumber self() const { return node_of(store_.identity().member); }
  Milliseconds milliseconds() const;
  void push(Event event);
  void process();
  void note_leader();
  void hear(Heard heard);
  void receive_raft(NodeNumber node, RaftMessage message, Time came_at);
  void handle(Event& event);
  void update_version();
  void tell_version(NodeNumber to);
  void handle_message(const Event& event);

  void restart_group();
  GroupStart bootstrap() const;
  void start_group(GroupStart start, bool is_new);
  void go_on_without(NodeNumber node);
  void tell_nodes();
  void change_nodes();
  std::vector<NodeRecord> linked_nodes() const;
  void tell_node_list();
  void take_newer_nodes();
  void carry_out();
  void write_records();
  void send(RaftMessage message);
  void look_after_members();
  bool relieve_stopping_node();
  void send_snapshots();
  Time next_tick() const;

  bool reaches_majority() const;
  Outcome advance_proposal();
  Outcome take_own_entry(const Origin& origin);
  void propose(RaftIndex based_on);
  void accept(const Origin& origin, RaftIndex based_on, Payload entry);
  bool has_turn(NodeNumber node);
  void ask_for_turn(NodeNumber node, std::string_view entry);
  void pass();

  void tell_all(const std::string& message);

  MemberStore& store_;
  ClusterVersion& version_;
  const Catalog& catalog_;
  MetadataLinks& links_;
  const std::function<void()> wake_;
  const Time started_ = Clock::now();
  RestoreGuard guard_;
  NewerNodes newer_nodes_{store_.identity().member};

  std::mutex mutex_;
  std::vector<Event> events_;  // guarded by mutex_
  std::atomic<Time> current_until_{};
  std::atomic<NodeNumber> stopping_node_{};
  std::atomic<bool> has_vote_to_hand_over_{false};
  std::optional<Heard> heard_;  // Makes this node current once the catalog has those entries.

  FailureDetector nodes_;
  NodeRuns runs_;
  QueueLocations locations_{self(), catalog_, nodes_, links_};
  // The last entry that each connected node has reported as applied.
  std::map<NodeNumber, RaftIndex> applied_by_;
  std::unique_ptr<RaftGroup> group_;  // Null after a disk failure.
  std::optional<Time> restart_at_{};  // When to restart the group.
  Catalog::Nodes told_nodes_;         // The committed list of nodes.
  bool links_lack_nodes_ = false;     // The links use a different list than told_nodes_.
  bool peers_lack_nodes_ = false;     // A peer may not have been sent that list.
  std::uint64_t records_ = 0;         // Records written since the group started.
  std::uint64_t kept_records_ = 0;    // Records in the file.
  bool compacting_ = false;
  // Snapshot messages that wait until the catalog matches applied_.
  std::vector<RaftMessage> pending_snapshots_;

  RaftIndex applied_ = 0;  // All entries up to this one are in the catalog or in committed_.
  std::deque<Committed> committed_;
  Committed last_;  // The last entry that next() or commit() has returned.

  std::vector<std::pair<NodeNumber, std::string>> declarations_;
  std::optional<Proposal> proposal_;
  std::uint64_t proposals_ = 0;
  bool up_to_date_ = false;     // This incarnation has committed an entry.
  bool may_have_turn_ = false;  // A leader may have rejected a proposal since the last pass().
  std::uint64_t entry_ = 0;
  Time committed_at_{};
  RaftIndex told_applied_ = 0;
  bool was_refused_ = false;  // Since the last call of published().
  RaftIndex in_shards_ = 0;
  StoredQueueId last_queue_{};

  std::deque<Turn> turns_;  // On the leader: the nodes whose proposals were rejected, in order.
  std::map<NodeNumber, Origin> last_taken_;  // On the leader: each node's last accepted proposal.
  std::array<std::atomic<bool>, UINT8_MAX + 1> gone_{};  // By node number.
};

}  // namespace coney
