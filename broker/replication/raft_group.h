#pragma once
// One member of a Raft group: libraft's engine, plus the rules without which libraft loses messages
// or stays without a leader (raft_rules.h). Pure: events and the time go in, and take_output()
// returns records for the log and messages for other members. Called by the shard that owns it.
//
// The contract with the caller:
// - The caller logs the records in order, and reports with logged() how many are synced in total.
// - If the log fails, the caller destroys the group and restarts it from the disk. The other
//   members see that as a crash.
// - Messages may be lost, delayed, duplicated and reordered, but not changed.
// - Any event may throw std::runtime_error if the log contradicts committed entries. The member
//   must then stop, and must not be restarted with the same log.

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <stdexcept>
#include <utility>
#include <vector>

#include "broker/base/fifo.h"
#include "broker/replication/engine_clock.h"
#include "broker/replication/raft_rules.h"
#include "broker/replication/raft_types.h"
#include "broker/replication/replica_report.h"
#include "broker/replication/send_window.h"
#include "persistence/groups/group_recovery.h"

namespace coney {

using Milliseconds = std::uint64_t;  // From a monotonic clock.

// The replicated state machine. The group calls it, and it must not call the group.
class GroupMachine {
 public:
  virtual ~GroupMachine() = default;

  // Applies committed entries of every kind, in order. After a restart or a snapshot, entries may
  // be repeated.
  virtual void apply(RaftIndex index, const RaftEntry& entry) = 0;
  virtual Payload state() const = 0;
  // Restores a snapshot. Null stands for the initial state.
  virtual void restore(const Payload& state) = 0;
};

// Bytes of entries.
struct RaftLimits {
  // The applied entries that stay in memory for members that are away.
  std::size_t kept = std::size_t{4} << 20;
  // The limit for a member that answers but lags behind, or that installs a snapshot.
  std::size_t kept_for_catching_up = std::size_t{256} << 20;
  // A member is sent no further entry while so many are unanswered.
  std::size_t window = std::size_t{8} << 20;
  // No entries are kept for these members, so they get snapshots.
  std::vector<MemberId> left_behind{};
  // The longer a group is quiescent, the further its slowdown grows towards this.
  unsigned slowdown = 0;
};

struct RaftOptions {
  unsigned heartbeat = 250;  // milliseconds
  unsigned election = 1500;
  unsigned install = 10'000;
  unsigned in_flight = 1024;  // The most unanswered entries that a member is sent.
  unsigned trailing = 2048;   // The applied entries that a checkpoint leaves in memory.
  RaftLimits limits;
  // Unanswered entries of up to this many bytes are repeated with a heartbeat.
  std::size_t repeated = std::size_t{64} << 10;
  // Entries that every member has are dropped after this many bytes; 0 keeps them like the others.
  std::size_t kept_when_shared = 0;
  // A leader that has been idle for this long makes its group quiescent; 0 means never. The
  // followers then learn of the leader's failure from lost(), or `slowdown` times later than usual.
  unsigned quiesce_after = 0;
  unsigned slowdown = 10;
  // Determines the order in which members campaign after the leader is lost. It is the same on all
  // members of a group, and differs between groups.
  unsigned succession = 0;
  unsigned seed = 1;
  RaftRules rules;
};

// The promise of a blank member, which has no entries and asks for a snapshot. It neither votes nor
// counts towards a majority until it has the snapshot.
inline constexpr GroupPromise kBlankPromise{1, 1};

struct RaftOutput {
  std::vector<GroupRecord> records;
  std::vector<RaftMessage> messages;
  // A snapshot has to be installed: copy the missing messages, then call installed().
  bool install = false;
};

// The leader's log contradicts what this member has committed, which happens when most members were
// restored from backups. The group cannot be used any more.
struct RaftContradiction : std::runtime_error {
  using std::runtime_error::runtime_error;
};

class RaftGroup {
 public:
  // Restores the state machine, and applies the entries that are known to be committed.
  RaftGroup(MemberId self, const RaftOptions& options, GroupMachine& machine, GroupStart start,
            Milliseconds now);
  ~RaftGroup();
  RaftGroup(const RaftGroup&) = delete;
  RaftGroup& operator=(const RaftGroup&) = delete;

  // Throws RaftContradiction.
  void receive(RaftMessage message, Milliseconds now);
  void tick(Milliseconds now);
  Milliseconds next_tick() const;
  // Leader only: there is work, so the group must not be quiescent. A quiescent leader holds no
  // lease.
  void stay_awake(Milliseconds now);
  bool is_quiescent() const { return clock_.slowdown() != 1; }
  void set_limits(const RaftLimits& limits) { options_.limits = limits; }
  // The memory that the applied entries take, and the memory that the others take.
  std::size_t kept_bytes() const { return kept_bytes_; }
  std::size_t unapplied_bytes() const { return entry_bytes_ - kept_bytes_; }
  // The member has a new link, so the entries that it was sent before have not arrived.
  void send_again_to(MemberId member) { windows_.erase(member); }
  // The link to a member has ended. If that member was the leader, an election starts without the
  // timeout. The member no longer counts towards the lease.
  void lost(MemberId member, Milliseconds now);
  // The member then has all entries of earlier leaders. Until a leader has come that far itself,
  // the commit index that it announces may be much too low.
  bool has_applied_current_term() const { return term_of(applied_) == term(); }
  // A link to a member has come up. A group that has long been without a leader elects one soon.
  void linked(Milliseconds now);
  // This incarnation has links to all members, so each of them knows that the previous one has
  // ended and no longer counts it towards a lease. The member need not wait before it votes.
  void forget_earlier_promises() { may_have_promised_ = false; }
  // Starts an election at once, for a new group that has no leader to wait for.
  void campaign(Milliseconds now);

  // Leader only: returns the index that the entry has if it is ever committed.
  std::optional<RaftIndex> submit(Payload operations, Milliseconds now);
  // Leader only, after each event: sends the new commit index to the members that have the entries,
  // without waiting for the next entry.
  void tell_commit(Milliseconds now);
  // The first `records` of all records from take_output() are synced.
  void logged(std::uint64_t records, Milliseconds now);
  void installed();
  // Gives up the snapshot that is being installed, and asks the leader for a newer one.
  void abandon_install();
  // Writes all records that are still needed again, so that the log can delete older files.
  void checkpoint(Milliseconds now);

  enum class Step : std::uint8_t { kNotNow, kTaken, kDone };
  // Leader only: takes the next step, if it is safe now, towards a group whose voters are exactly
  // `wanted`. Call it until it returns kDone. A leader that is not wanted transfers leadership.
  // The only voter does not wait for wanted members that are `absent`, unless it has to remove one.
  Step change_members(std::span<const MemberId> wanted, Milliseconds now,
                      std::span<const MemberId> absent = {});
  // Leader only: takes away another member's vote, so that the group can do without that member. It
  // keeps its log, and change_members() gives the vote back once it has caught up.
  Step demote(MemberId member, Milliseconds now);
  // Makes this member the only member and the leader, without a majority. All its entries get
  // committed. REQUIRES: report() says that it is complete, no election can succeed any more, and
  // no node knows `fresh_term` or a later one.
  void continue_alone(RaftTerm fresh_term, Milliseconds now);
  // Fills in the fields that describe this member. Returns nullopt while it leads or has unsynced
  // records.
  std::optional<ReplicaReport> report() const;
  MemberId other_voter() const;  // Any voter but this member; 0 if there is none.
  // Whether this member votes, and another member could do so in its place.
  bool has_vote_to_hand_over() const;
  // Transfers leadership once `to` has all entries. If the transfer fails, this member stays
  // leader.
  bool transfer(MemberId to, Milliseconds now);

  RaftOutput take_output() { return std::exchange(output_, {}); }

  // The leader is lost, and no new leader is known yet.
  bool hurries() const { return hurry_ != 0; }

  MemberId self() const { return self_; }
  RaftTerm term() const { return coney_engine_term(engine_); }
  MemberId leader() const { return MemberId{coney_engine_leader(engine_)}; }
  bool leads() const { return coney_engine_role(engine_) == kEngineLeader; }
  // This member leads, and has applied all entries that earlier leaders have committed.
  bool is_established_leader() const { return leads() && own_term_applied_; }
  // This member also holds the lease: a majority has promised not to elect another leader for a
  // while. Actions that are not logged, such as deliveries, are allowed only then.
  bool holds_lease(Milliseconds now) const;
  // When a leader with a majority was last known to exist; 0 if never, or if the leader is lost.
  Milliseconds leader_heard_at(Milliseconds now) const;
  RaftIndex applied() const { return applied_; }
  RaftIndex last() const { return first_ + entries_.size() - 1; }
  RaftTerm term_of(RaftIndex index) const;             // 0 if the entry is not in memory.
  const Members& members() const { return members_; }  // The committed membership.
  // Leader only: the last entry that a member is known to have.
  RaftIndex match(MemberId member) const;
  // Leader only: the last entry on a member's disk. The followers can commit an entry that the
  // leader has not synced yet.
  RaftIndex stored_by(MemberId member) const;
  // This member installs a snapshot or waits for one, so its state machine is incomplete.
  bool needs_snapshot() const { return promise_.has_value(); }
  // The snapshot to install after RaftOutput::install.
  const Payload& state_to_install() const { return snapshot_.state; }
  RaftIndex state_index() const { return snapshot_.index; }

 private:
  struct Unsynced {
    std::uint64_t record = 0;
    RaftIndex last = 0;
  };
  struct Held {
    std::uint64_t record = 0;
    RaftMessage message;
  };
  using Given = std::span<const RaftEntry>;

  bool keeps(RaftRule rule) const { return options_.rules.keeps(rule); }
  const RaftEntry& at(RaftIndex index) const { return entries_[index - first_]; }
  void slow_down(Milliseconds now);
  // How long a follower waits for a silent leader.
  Milliseconds patience() const { return Milliseconds{options_.election} * clock_.slowdown(); }
  void stand_alone(GroupStart& start);
  void start_engine(RaftTerm term, MemberId vote, const RaftSnapshot& snapshot, Given entries,
                    Milliseconds now);
  void write(GroupRecord record);
  // Processes the engine's output after each event. `given` are the entries of that event.
  void carry_out(int error, Given given, Milliseconds now);
  bool breaks_promise(const RaftMessage& message, Milliseconds now) const;
  void log_vote(RaftTerm term, MemberId vote);
  void log_entries(Given given);
  void write_entry(RaftIndex index);
  void send(RaftMessage message, Milliseconds now);
  void post(RaftMessage message);
  void begin_to_lead(Milliseconds now);
  void apply(Milliseconds now);
  void forget_applied(unsigned trailing, Milliseconds now);
  void members_committed(RaftIndex index, const RaftEntry& entry, Milliseconds now);

  void receive_entries(RaftMessage message, Milliseconds now);
  void clip(RaftMessage& message) const;
  bool is_stale(const RaftMessage& message) const;
  void hear_leader(RaftMessage& message, Milliseconds now);

  // raft_memory.cc
  static std::size_t bytes_of(const RaftEntry& entry);
  void forget_unneeded(Milliseconds now);
  void drop_before(RaftIndex index);
  RaftIndex needed_from();
  RaftIndex shared() const;

  // raft_sending.cc
  void add_entries(RaftMessage& message);
  bool add_snapshot(RaftMessage& message, Milliseconds now);
  void send_withheld(MemberId to, Milliseconds now);

  // raft_timing.cc
  void begin_fast_election(unsigned election);
  void end_fast_election();
  void hear_candidate(const RaftMessage& request, Milliseconds now);
  void look_at_members(Milliseconds now);
  void beat(MemberId to, Milliseconds now);
  void beat_all(Milliseconds now);

  // raft_install.cc
  bool counts_on_blank_member(const RaftMessage& message, Milliseconds now);
  bool lacks(const RaftMessage& state) const;
  void begin_install(const RaftMessage& state, Milliseconds now);
  void drop_log(const GroupPromise& promise, Milliseconds now);
  void write_promise();
  void vote_by_promise(RaftTerm term, MemberId vote, Milliseconds now);
  void go_on_installing(Milliseconds now);
  void finish_install(Milliseconds now);
  void add_promise(RaftMessage& answer) const;
  void hear_promise(const RaftMessage& answer, Milliseconds now);
  void send_snapshot(MemberId to, Milliseconds now);

  std::vector<coney_engine_entry> for_engine(Given entries);
  int submit_entry(RaftEntry entry, Milliseconds now);

  // Leader only: a majority of the voters in `members` has answered within the election timeout.
  bool has_live_majority(const Members& members, Milliseconds now) const;
  bool may_change_members() const;
  MemberId farthest_behind(std::span<const MemberId> wanted) const;
  bool submit_members(const Members& members, Milliseconds now);
  void ask_successor(const RaftMessage& answer, Milliseconds now);
  Step promote(MemberId member, Milliseconds now);
  Step remove(MemberId member, std::span<const MemberId> wanted, Milliseconds now);

  MemberId self_;
  RaftOptions options_;
  GroupMachine& machine_;
  coney_engine* engine_ = nullptr;
  EngineClock clock_;
  RaftOutput output_;

  std::deque<RaftEntry> entries_;  // Starts at index first_.
  RaftIndex first_ = 1;
  RaftIndex applied_ = 0;
  RaftIndex commit_ = 0;
  bool own_term_applied_ = false;
  RaftSnapshot snapshot_;  // Has its data only while it is being installed.
  Members members_;
  RaftIndex members_index_ = 0;
  RaftIndex logged_members_index_ = 0;  // The last change of members that was logged.

  std::uint64_t written_ = 0;  // The number of records in all output so far.
  std::uint64_t synced_ = 0;
  // Messages wait until this record is synced: the last vote, or a change to a single voter.
  std::uint64_t vote_record_ = 0;
  std::deque<Unsynced> unsynced_;
  Fifo<Held> held_;

  std::size_t entry_bytes_ = 0, kept_bytes_ = 0;  // Of all entries_, and of the applied ones.
  RaftIndex shared_ = 0;                          // The leader's latest RaftMessage::shared.

  Milliseconds quiescent_since_ = 0;
  Milliseconds used_at_ = 0;   // Leader only: see stay_awake().
  Milliseconds looks_at_ = 0;  // Leader only: when look_at_members() is due.
  // A vote request from a member that lost the leader before this member did.
  std::unique_ptr<RaftMessage> early_request_;
  const Milliseconds started_;
  bool may_have_promised_ = true;  // A leader's lease may rely on this member's last incarnation.
  Milliseconds heard_ = 0;         // When the leader of the current term was last heard.
  Milliseconds leader_time_ = 0;   // The leader's clock at that time.
  std::map<MemberId, Milliseconds> heard_by_;  // Leader only: each follower's leader_time_.
  std::map<MemberId, RaftIndex> told_;         // The commit index last sent to each member.
  std::map<MemberId, SendWindow> windows_;
  std::map<MemberId, RaftIndex> copying_;  // The members that install a snapshot, and its index.
  std::set<MemberId> demoted_;             // libraft still takes them for caught up.
  RaftIndex handed_over_ = 0;              // The last entry when a leadership transfer began.
  MemberId successor_{};                   // The target of that transfer, until it has all entries.
  // The shortened election timeout in milliseconds after the leader is lost; otherwise 0.
  unsigned hurry_ = 0;
  // When this member then campaigns, if there is still no leader.
  Milliseconds stands_at_ = UINT64_MAX;
  const RaftMessage* received_ = nullptr;  // Set during receive().
  // Set while this member installs a snapshot or waits for one.
  std::optional<GroupPromise> promise_;
  std::uint64_t promise_record_ = 0;  // The number of the promise's record, until it is synced.
  bool installing_ = false;
  // The number of the snapshot's record, once the messages are copied.
  std::uint64_t install_record_ = 0;
  // Storage for the result of for_engine().
  std::vector<std::vector<coney_engine_member>> engine_members_;
};

}  // namespace coney
