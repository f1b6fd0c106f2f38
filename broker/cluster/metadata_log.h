#pragma once
// The changes of a cluster's topology in one order: a Raft group in which every node has a part. A
// node executes its clients' commands on its own catalog and proposes what came of them. The leader
// takes a proposal only when it was made on top of the last entry; who was too late applies what is
// new, executes again, and has the next turn.
//
// Where a queue can be reached is for each node to know: its home gives it a new id with each start
// and tells the others.
//
// Used by the topology thread, but for what comes from the links.

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "broker/cluster/cluster_version.h"
#include "broker/cluster/link_proof.h"
#include "broker/cluster/newer_nodes.h"
#include "broker/cluster/restore_guard.h"
#include "broker/replication/raft_group.h"
#include "broker/topology/catalog.h"
#include "broker/topology/change_log.h"
#include "persistence/groups/member_store.h"

namespace coney {

class MetadataLinks {
 public:
  virtual ~MetadataLinks() = default;
  // Lost when there is no link.
  virtual void send_metadata(NodeNumber to, std::string message) = 0;
  // Those of the cluster are others than before. Topology thread.
  virtual void set_nodes(std::vector<NodeRecord> nodes) = 0;
};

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
  Outcome commit(const Changes& changes) override;
  void require_entry(bool is_required) override { requires_entry_ = is_required; }
  std::uint64_t entry() const override { return entry_; }
  std::optional<News> next() override;
  void refused() override;
  void published() override;
  bool is_everywhere() override;
  void wait() override;
  bool knows_all_locations() const override;
  NodeStates node_states() const override;
  bool leads() const override {
    return up_to_date_ && group_ && group_->leads_alone(milliseconds());
  }
  std::optional<Time> work() override;

 private:
  struct Event {
    enum class Kind : std::uint8_t { kConnected, kDisconnected, kEnded, kMessage } kind{};
    NodeNumber node{};
    LinkGreeting greeting{};
    std::string message{};
    Time came_at{};  // This thread may handle it much later, above all while the node starts.
  };
  struct Peer {
    MemberId member{};
    std::uint64_t run = 0;
    bool connected = false;
    RaftIndex applied = 0;
    bool moved = false;                                 // where its queues are has changed
    bool lost = false;                                  // what was known of that is worth nothing
    std::unordered_map<StoredQueueId, QueueId> places;  // not in the catalog yet
    std::optional<std::set<NodeNumber>> reaches{};      // told with its places, on this link
    std::optional<Time> lost_at{};                      // since when it has no link
    bool has_ended = false;
  };
  // Whose entry it is.
  struct Origin {
    NodeNumber node{};
    std::uint64_t run = 0;
    std::uint64_t number = 0;
    friend bool operator==(const Origin&, const Origin&) = default;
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
  void wait_until(Time until);
  void process();
  void note_leader();
  void hear(Heard heard);
  void receive_raft(NodeNumber node, RaftMessage message, Time came_at);
  void handle(Event& event);
  void update_version();
  void tell_version(NodeNumber to);
  void handle_message(Peer& peer, const Event& event);

  void restart_group();
  GroupStart found() const;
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
  void propose();
  void accept(const Origin& origin, RaftIndex based_on, Payload entry);
  bool has_turn(NodeNumber node);
  void ask_for_turn(NodeNumber node);
  void pass();

  void place(QueuePut& put, const Origin& origin, bool is_state);
  void move_queues();
  void tell_places(NodeNumber to);
  void ask_for_places();
  void tell_all(const std::string& message);
  NodeState state_of(const Peer& peer) const;

  MemberStore& store_;
  const Catalog& catalog_;
  MetadataLinks& links_;
  const std::function<void()> wake_;
  const std::chrono::seconds gone_after_;
  const Time started_ = Clock::now();
  RestoreGuard guard_;
  ClusterVersion version_{store_, LinkGreeting{}.version};
  NewerNodes newer_nodes_{store_.identity().member};

  std::mutex mutex_;
  std::vector<Event> events_;  // guarded by mutex_
  std::condition_variable event_came_;
  std::atomic<Time> current_until_{};
  std::optional<Heard> heard_;  // It makes this node current once the catalog has those entries.

  std::map<NodeNumber, Peer> peers_;
  std::unique_ptr<RaftGroup> group_;  // null: the disk has failed
  std::optional<Time> restart_at_{};  // of the group
  Catalog::Nodes told_nodes_;         // as committed
  bool links_lack_nodes_ = false;     // They have another list than told_nodes_.
  bool peers_lack_nodes_ = false;     // One of them may not have been told that list.
  std::uint64_t records_ = 0;         // of the group, written
  std::uint64_t kept_records_ = 0;    // in the file
  bool compacting_ = false;
  std::vector<RaftMessage> states_;  // that wait for the catalog to be at rest

  RaftIndex applied_ = 0;  // all up to it are in the catalog, or in committed_
  std::deque<Committed> committed_;
  Committed last_;  // that next() or commit() has given
  std::deque<Changes> moved_;
  std::set<NodeNumber> asked_places_;
  std::optional<Time> ask_again_at_{};  // some queue's home may know where it is

  std::optional<std::pair<Origin, Payload>> proposal_;
  std::uint64_t proposals_ = 0;
  bool up_to_date_ = false;  // since it has committed something in this run
  bool requires_entry_ = false;
  bool was_late_ = false;
  std::uint64_t entry_ = 0;
  Time committed_at_{};
  RaftIndex told_applied_ = 0;
  RaftIndex in_shards_ = 0;

  std::deque<Turn> turns_;  // of the leader: who was late
  std::map<NodeNumber, Origin> last_taken_;
};

}  // namespace coney
