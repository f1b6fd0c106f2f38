// A member that lacks entries which the leader no longer has installs a snapshot. It drops its own
// log first. Until the snapshot is installed, the member votes as if it already had the snapshot,
// never leads, and accepts no entries, even across a restart.
#include <cassert>

#include "broker/replication/raft_group.h"

namespace coney {

// A node whose replica was removed comes back under the same id, and has forgotten all that it
// acknowledged. A member that has missed the removal would mistake the node for the former voter,
// and the two would form a second majority.
bool RaftGroup::counts_on_blank_member(const RaftMessage& message, Milliseconds now) {
  if (message.kind == kEngineVoteRequest) return promise_ && promise_->index == kBlankPromise.index;
  const bool is_from_blank_member =
      message.kind == kEngineAppendResult && message.commit == kBlankPromise.index;
  if (!is_from_blank_member || !leads() || message.term != term()) return false;
  heard_by_.erase(message.from);
  stay_awake(now);
  return !has_live_majority(members_, now);
}

bool RaftGroup::lacks(const RaftMessage& state) const {
  return state.index > snapshot_.index && term_of(state.index) != state.index_term;
}

// Dropping the log is safe: entries beyond the snapshot were never committed, and other members
// have the rest.
void RaftGroup::begin_install(const RaftMessage& state, Milliseconds now) {
  if (!promise_) drop_log({state.index_term, state.index}, now);
  if (installing_ || state.index < promise_->index) return;
  snapshot_ = {state.index, state.index_term, state.members_index, state.members, state.state};
  first_ = snapshot_.index + 1;
  installing_ = true;
  install_record_ = 0;
  output_.install = promise_record_ == 0;
}

void RaftGroup::drop_log(const GroupPromise& promise, Milliseconds now) {
  assert(!promise_ && !installing_);
  promise_ = promise;
  entries_.clear();
  entry_bytes_ = kept_bytes_ = 0;
  unsynced_.clear();
  snapshot_ = {};
  first_ = 1;
  write_promise();
  vote_by_promise(term(), MemberId{coney_engine_vote(engine_)}, now);
}

void RaftGroup::write_promise() {
  assert(promise_ && entries_.empty());
  write(
      EntryRecord{promise_->index, applied_, {promise_->term, RaftEntry::Kind::kCopied, nullptr}});
  if (!installing_ || promise_record_ != 0) promise_record_ = written_;
  if (install_record_ == 0) return;
  write(SnapshotRecord{snapshot_});
  install_record_ = written_;
}

// libraft is told that this member has the snapshot and is a non-voter, so it never campaigns.
void RaftGroup::vote_by_promise(RaftTerm term, MemberId vote, Milliseconds now) {
  const RaftSnapshot promised{promise_->index, promise_->term, 1, {{self_, false}}, nullptr};
  start_engine(term, vote, promised, {}, now);
}

// The member's old data may be discarded as soon as the promise is synced.
void RaftGroup::go_on_installing(Milliseconds now) {
  if (promise_record_ != 0 && promise_record_ <= synced_) {
    promise_record_ = 0;
    output_.install = installing_;
  }
  if (install_record_ != 0 && install_record_ <= synced_) finish_install(now);
}

void RaftGroup::installed() {
  if (!installing_ || install_record_ != 0) return;
  write(SnapshotRecord{snapshot_});
  install_record_ = written_;
}

// The member is then in the state in which a restart would leave it.
void RaftGroup::abandon_install() {
  assert(installing_ && install_record_ == 0);
  installing_ = false;
  snapshot_ = {};
  first_ = 1;
}

void RaftGroup::finish_install(Milliseconds now) {
  assert(installing_ && promise_ && promise_->index <= snapshot_.index);
  assert(entries_.empty() && first_ == snapshot_.index + 1);
  machine_.restore(snapshot_.state);
  snapshot_.state = nullptr;
  applied_ = commit_ = snapshot_.index;
  members_ = snapshot_.members;
  members_index_ = snapshot_.members_index;
  installing_ = false;
  install_record_ = 0;
  promise_.reset();
  RaftMessage heard{};
  heard.kind = kEngineAppend;
  heard.peer = static_cast<std::uint64_t>(leader());
  heard.term = term();
  heard.index = snapshot_.index;
  heard.index_term = snapshot_.term;
  start_engine(term(), MemberId{coney_engine_vote(engine_)}, snapshot_, {}, now);
  // A simulated heartbeat makes libraft report the new log position to the leader.
  if (heard.peer != 0)
    carry_out(coney_engine_receive(engine_, clock_.at(now), &heard, nullptr), {}, now);
}

// Reports the promised entry, which is committed. The current leader may not know that yet, and may
// be unable to find out without this member.
void RaftGroup::add_promise(RaftMessage& answer) const {
  assert(promise_);
  answer.granted = !installing_;  // True requests a snapshot.
  answer.commit = installing_ ? snapshot_.index : promise_->index;
  answer.index_term = installing_ ? snapshot_.term : promise_->term;
}

void RaftGroup::hear_promise(const RaftMessage& answer, Milliseconds now) {
  if (!leads() || answer.term != term()) return;
  if (term_of(answer.commit) == answer.index_term) commit_ = std::max(commit_, answer.commit);
  apply(now);
  if (!answer.granted) {
    copying_.try_emplace(answer.from, answer.commit);
  } else if (applied_ >= answer.commit) {
    copying_.erase(answer.from);
    send_snapshot(answer.from, now);
  }
}

void RaftGroup::send_snapshot(MemberId to, Milliseconds now) {
  assert(leads() && to != self_);
  RaftMessage state{};
  state.kind = kEngineInstall;
  state.peer = static_cast<std::uint64_t>(to);
  state.from = self_;
  state.term = term();
  state.index = applied_;
  state.index_term = term_of(applied_);
  state.members_index = members_index_;
  send(std::move(state), now);
}

}  // namespace coney
