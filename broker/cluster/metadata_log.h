#pragma once
// The changes of a cluster's topology in one order: a Raft group in which every node has a part. A
// node executes its clients' commands on its own catalog and proposes what came of them. The leader
// takes a proposal only when it was made on top of the last entry; who was too late applies what is
// new, executes again, and has the next turn.
//
// Used by the topology thread, but for what comes from the links. No method waits for
// another node.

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
#include "broker/cluster/queue_locations.h"
#include "broker/cluster/restore_guard.h"
#include "broker/replication/raft_group.h"
#include "broker/topology/catalog.h"
#include "broker/topology/change_log.h"
#include "persistence/groups/member_store.h"

namespace coney {

class MetadataLog final : public ChangeLog, private GroupMachine {
 public:
  // All of which outlive it. `last_entry`: that the catalog has. `wake`: any thread; work() is to
  // be called soon. `gone_after`: see NodeState::kGone.
  // REQUIRES: the node is in a cluster.
  MetadataLog(MemberStore& store, const Catalog& catalog, MetadataLinks& links,
              std::uint64_t last_entry, std::function<void()> wake,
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

  // ---- ChangeLog ----
  Outcome commit(const Changes& changes, const Terms& terms) override;
  Outcome poll() override;
  std::uint64_t entry() const override { return entry_; }
  std::optional<News> next() override;
  void refused() override;
  void published() override;
  bool is_everywhere() const override;
  bool knows_all_locations() const override { return locations_.knows_all(); }
  NodeStates node_states() const override;
  bool leads() const override {
    return up_to_date_ && group_ && group_->leads_alone(milliseconds());
  }
  void work() override;
  std::optional<Time> next_call() const override;

 private:
  struct Event {
    enum class Kind : std::uint8_t { kConnected, kDisconnected, kEnded, kMessage } kind{};
    NodeNumber node{};
    LinkGreeting greeting{};
    std::string message{};
    Time came_at{};  // This thread may handle it much later, above all while the node starts.
  };
  // Whose entry it is.
  struct Origin {
    NodeNumber node{};
    std::uint64_t run = 0;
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
    bool is_state = false;  // of all, in place of the entries up to it
  };
  // At this time the leader had committed the entries up to this one.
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
  void send_states();
  void compact();
  Time next_tick() const;

  bool reaches_majority() const;
  Outcome advance_proposal();
  Outcome take_own_entry(const Origin& origin);
  void propose();
  void accept(const Origin& origin, RaftIndex based_on, Payload entry);
  bool has_turn(NodeNumber node);
  void ask_for_turn(NodeNumber node);
  void pass();

  void tell_all(const std::string& message);

  MemberStore& store_;
  const Catalog& catalog_;
  MetadataLinks& links_;
  const std::function<void()> wake_;
  const Time started_ = Clock::now();
  RestoreGuard guard_;
  ClusterVersion version_{store_, LinkGreeting{}.version};
  NewerNodes newer_nodes_{store_.identity().member};

  std::mutex mutex_;
  std::vector<Event> events_;  // guarded by mutex_
  std::atomic<Time> current_until_{};
  std::optional<Heard> heard_;  // It makes this node current once the catalog has those entries.

  FailureDetector nodes_;
  QueueLocations locations_{self(), catalog_, nodes_, links_};
  std::map<NodeNumber, RaftIndex> applied_by_;  // What the other nodes have told on their links.
  std::unique_ptr<RaftGroup> group_;            // null: the disk has failed
  std::optional<Time> restart_at_{};            // of the group
  Catalog::Nodes told_nodes_;                   // as committed
  bool links_lack_nodes_ = false;               // They have another list than told_nodes_.
  bool peers_lack_nodes_ = false;               // One of them may not have been told that list.
  std::uint64_t records_ = 0;                   // of the group, written
  std::uint64_t kept_records_ = 0;              // in the file
  bool compacting_ = false;
  std::vector<RaftMessage> states_;  // that wait for the catalog to be at rest

  RaftIndex applied_ = 0;  // all up to it are in the catalog, or in committed_
  std::deque<Committed> committed_;
  Committed last_;  // that next() or commit() has given

  std::optional<Proposal> proposal_;
  std::uint64_t proposals_ = 0;
  bool up_to_date_ = false;  // since it has committed something in this run
  bool was_late_ = false;
  std::uint64_t entry_ = 0;
  Time committed_at_{};
  RaftIndex told_applied_ = 0;
  RaftIndex in_shards_ = 0;

  std::deque<Turn> turns_;  // of the leader: who was late
  std::map<NodeNumber, Origin> last_taken_;
};

}  // namespace coney
