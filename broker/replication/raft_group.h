#pragma once
// One member of a Raft group: the library's engine, and the rules without which it loses messages
// or stays without a leader (raft_rules.h). Pure: events and the time go in, records for the log
// and messages for other members come out of take_output(). Called by the shard that owns it.
//
// What the caller owes:
// - Records are logged in the order in which they came; logged() says how many of all are synced.
// - When the log fails, the group is destroyed and begun anew from what is on disk: to the others
//   that is a crash.
// - Messages may be lost, late, doubled and out of order, but not changed.
// - Any event may throw std::runtime_error: the log contradicts what is committed. The member must
//   not go on, nor be started again with the same log.

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <stdexcept>
#include <utility>
#include <vector>

#include "broker/fifo.h"
#include "broker/replication/engine_clock.h"
#include "broker/replication/raft_rules.h"
#include "broker/replication/raft_types.h"
#include "persistence/groups/group_recovery.h"

namespace coney {

using Milliseconds = std::uint64_t;  // of a clock that never goes back

// What is replicated. Called by the group; must not call it.
class GroupMachine {
 public:
  virtual ~GroupMachine() = default;

  // Committed, in order, entries of every kind. After a restart or a snapshot some may come that it
  // has seen.
  virtual void apply(RaftIndex index, const RaftEntry& entry) = 0;
  virtual Payload state() const = 0;
  // Null: as it was when it was new.
  virtual void restore(const Payload& state) = 0;
};

struct RaftOptions {
  unsigned heartbeat = 250;  // milliseconds
  unsigned election = 1500;
  unsigned install = 10'000;
  unsigned in_flight = 1024;  // entries that a member is sent before it answers
  unsigned trailing = 2048;   // applied entries that stay in memory. REQUIRES: more than in_flight
  std::size_t kept = std::size_t{4} << 20;  // bytes of them, when they are more than in_flight
  // And while a member gets the state: what comes after that has to be there when it is done.
  std::size_t kept_for_copies = std::size_t{256} << 20;
  // Entries that every member has are forgotten after so many bytes; 0: they are kept like others.
  std::size_t kept_when_shared = 0;
  // A leader that has had nothing to do for so long lets its group rest; 0: never. That it is gone
  // the others then learn from lost(), or `slowdown` times later than they would.
  unsigned quiesce_after = 0;
  unsigned slowdown = 10;
  // The same on all members, and another for each group: says who follows a leader that is lost.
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
  // A state is to be installed: copy what it lacks, then call installed().
  bool install = false;
};

// The leader's log contradicts what this member has committed, which happens when most members were
// restored from backups. The group cannot be used any more.
struct RaftContradiction : std::runtime_error {
  using std::runtime_error::runtime_error;
};

class RaftGroup {
 public:
  // Restores the machine, and applies what is known to be committed.
  RaftGroup(MemberId self, const RaftOptions& options, GroupMachine& machine, GroupStart start,
            Milliseconds now);
  ~RaftGroup();
  RaftGroup(const RaftGroup&) = delete;
  RaftGroup& operator=(const RaftGroup&) = delete;

  // Throws RaftContradiction.
  void receive(RaftMessage message, Milliseconds now);
  void tick(Milliseconds now);
  Milliseconds next_tick() const;
  // Leader only: there is something to do. A leader that rests does not lead alone.
  void stay_awake(Milliseconds now);
  bool is_quiescent() const { return clock_.slowdown() != 1; }
  // In place of RaftOptions::kept.
  void keep_at_most(std::size_t bytes) { options_.kept = bytes; }

  // The link to a member has ended: a leader that is gone is not waited for, and what is gone has
  // promised nothing.
  void lost(MemberId member, Milliseconds now);
  // A new group has no leader to wait for: this member is to be it.
  void stand(Milliseconds now);

  // Leader only: the index that the entry has if it is ever committed.
  std::optional<RaftIndex> submit(Payload operations, Milliseconds now);
  // Leader only, after each event: who has an entry learns at once that it is committed, and not
  // with the next one.
  void tell_commit(Milliseconds now);
  // So many records of all that came out are synced.
  void logged(std::uint64_t records, Milliseconds now);
  void installed();
  // The log wants to give files back: says again all that is needed of what it has been told.
  void checkpoint(Milliseconds now);

  enum class Step : std::uint8_t { kNotNow, kTaken, kDone };
  // Leader only: takes the next step, if it is safe now, towards a group in which exactly `wanted`
  // vote. To be called again until it is done; a leader that is not wanted hands the lead over.
  Step change_members(std::span<const MemberId> wanted, Milliseconds now);
  // Hands the lead over, when `to` has everything; it may refuse, then this member goes on.
  bool transfer(MemberId to, Milliseconds now);

  RaftOutput take_output() { return std::exchange(output_, {}); }

  // Its leader is gone, and there is no other yet.
  bool hurries() const { return hurry_ != 0; }

  MemberId self() const { return self_; }
  RaftTerm term() const { return coney_engine_term(engine_); }
  MemberId leader() const { return MemberId{coney_engine_leader(engine_)}; }
  bool leads() const { return coney_engine_role(engine_) == kEngineLeader; }
  // Leads, and has applied all that earlier leaders have committed.
  bool leads_surely() const { return leads() && own_term_applied_; }
  // And no other member can lead now: a majority has promised to elect nobody for a while. What is
  // not written down, such as a delivery, may only be done then.
  bool leads_alone(Milliseconds now) const;
  // When a leader with a majority was last known to be there; 0: not yet, or it is lost.
  Milliseconds leader_heard_at(Milliseconds now) const;
  RaftIndex applied() const { return applied_; }
  RaftIndex last() const { return first_ + entries_.size() - 1; }
  RaftTerm term_of(RaftIndex index) const;             // 0: it is not in memory
  const Members& members() const { return members_; }  // committed ones
  // Leader only: what a member is known to have.
  RaftIndex match(MemberId member) const;
  // After RaftOutput::install, what is to be installed.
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
  // With a leader that says nothing.
  Milliseconds patience() const { return Milliseconds{options_.election} * clock_.slowdown(); }
  void stand_alone(GroupStart& start);
  void start_engine(RaftTerm term, MemberId vote, const RaftSnapshot& snapshot, Given entries,
                    Milliseconds now);
  void write(GroupRecord record);
  // After each event of the engine; `given` is what it was given.
  void carry_out(int error, Given given, Milliseconds now);
  bool breaks_promise(const RaftMessage& message, Milliseconds now) const;
  void log_entries(Given given);
  void send(RaftMessage message, Milliseconds now);
  void fill(RaftMessage& message);
  void leave_out_sent(RaftMessage& message);
  void begin_to_lead(Milliseconds now);
  void apply(Milliseconds now);
  void forget_applied(unsigned trailing, Milliseconds now);
  void forget_too_much(Milliseconds now);
  RaftIndex needed_from();
  void forget_shared(Milliseconds now);
  RaftIndex shared() const;
  void members_committed(RaftIndex index, const RaftEntry& entry, Milliseconds now);

  void receive_entries(RaftMessage message, Milliseconds now);
  void clip(RaftMessage& message) const;
  bool is_stale(const RaftMessage& message) const;
  void hear_leader(RaftMessage& message, Milliseconds now);

  // raft_timing.cc
  void hurry(unsigned election);
  void calm_down();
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
  void say_promise(RaftMessage& answer) const;
  void hear_promise(const RaftMessage& answer, Milliseconds now);
  void send_state(MemberId to, Milliseconds now);

  std::vector<coney_engine_entry> for_engine(Given entries);
  int submit_entry(RaftEntry entry, Milliseconds now);

  // Leader only: most of the voters among these have answered within the election timeout.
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

  std::deque<RaftEntry> entries_;  // from first_ on
  RaftIndex first_ = 1;
  RaftIndex applied_ = 0;
  RaftIndex commit_ = 0;
  bool own_term_applied_ = false;
  RaftSnapshot snapshot_;  // without its state, but while it is installed
  Members members_;
  RaftIndex members_index_ = 0;

  std::uint64_t written_ = 0;  // records that came out
  std::uint64_t synced_ = 0;
  std::uint64_t vote_record_ = 0;  // the last with term and vote
  std::deque<Unsynced> unsynced_;
  Fifo<Held> held_;

  std::uint64_t logged_bytes_ = 0;                                     // of entries, ever
  std::uint64_t too_much_forgotten_at_ = 0, shared_forgotten_at_ = 0;  // at so many of them

  RaftIndex shared_ = 0;  // as the leader has said

  Milliseconds used_at_ = 0;   // while it leads: see stay_awake()
  Milliseconds looks_at_ = 0;  // the same, of look_at_members()
  // Of a member that has lost the leader before this one did.
  std::unique_ptr<RaftMessage> early_request_;
  const Milliseconds started_;
  Milliseconds heard_ = 0;  // when a leader of the present term last said something
  Milliseconds said_ = 0;   // its clock then
  std::map<MemberId, Milliseconds> heard_by_;  // while it leads: said_ of the others
  std::map<MemberId, RaftIndex> told_;         // of the others: up to where all is committed
  std::map<MemberId, RaftIndex> sent_;     // The last entry that each has, or that is on its way.
  std::map<MemberId, RaftIndex> copying_;  // who is sent the state, as of this entry
  RaftIndex handed_over_ = 0;              // the last entry when the lead was to be handed over
  MemberId successor_{};                   // then, until it has everything
  // The leader is gone: milliseconds in place of RaftOptions::election; 0: it is not.
  unsigned hurry_ = 0;
  Milliseconds stands_at_ = UINT64_MAX;    // then, when nobody leads by then
  const RaftMessage* received_ = nullptr;  // during receive()
  // It gets a whole state, or waits for one.
  std::optional<GroupPromise> promise_;
  std::uint64_t promise_record_ = 0;  // until it is synced
  bool installing_ = false;
  std::uint64_t install_record_ = 0;                              // once the bodies are there
  std::vector<std::vector<coney_engine_member>> engine_members_;  // for_engine()'s
};

}  // namespace coney
