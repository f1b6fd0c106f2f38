#include "broker/replication/raft_group.h"

#include <fmt/format.h>

#include <algorithm>
#include <cassert>
#include <new>
#include <stdexcept>

namespace coney {
namespace {

std::vector<coney_engine_member> for_engine(const Members& members) {
  std::vector<coney_engine_member> list;
  for (const Member& member : members)
    list.push_back({static_cast<std::uint64_t>(member.id), member.votes});
  return list;
}

coney_engine_snapshot for_engine(const RaftSnapshot& snapshot,
                                 const std::vector<coney_engine_member>& members) {
  return {snapshot.index,
          snapshot.term,
          {members.data(), static_cast<unsigned>(members.size()), snapshot.members_index}};
}

bool from_leader(const RaftMessage& message) {
  return message.kind == kEngineAppend || message.kind == kEngineInstall;
}

// Reduces a leader's message to a heartbeat.
void hear_only(RaftMessage& message) {
  message.kind = kEngineAppend;
  message.index = message.index_term = message.commit = 0;
  message.entries = 0;
}

bool leaves_one_voter(const RaftEntry& entry) {
  if (entry.kind != RaftEntry::Kind::kMembers) return false;
  const Members members = decode_members(*entry.payload).value_or(Members{});
  return std::ranges::count_if(members, &Member::votes) == 1;
}

bool votes_alone(MemberId self, const GroupStart& start) {
  Members members = start.newest_members();
  std::erase_if(members, [](const Member& member) { return !member.votes; });
  return members.size() == 1 && members[0].id == self;
}

}  // namespace

RaftGroup::RaftGroup(MemberId self, const RaftOptions& options, GroupMachine& machine,
                     GroupStart start, Milliseconds now)
    : self_(self), options_(options), machine_(machine), started_(now) {
  if (keeps(RaftRule::kNewTerm) && votes_alone(self, start)) stand_alone(start);
  machine_.restore(start.snapshot.state);
  snapshot_ = std::move(start.snapshot);
  snapshot_.state = nullptr;
  first_ = snapshot_.index + 1;
  applied_ = snapshot_.index;
  commit_ = start.commit;
  members_ = snapshot_.members;
  members_index_ = snapshot_.members_index;
  entries_ = std::move(start.entries);
  for (const RaftEntry& entry : entries_) entry_bytes_ += bytes_of(entry);
  promise_ = start.promise;
  if (promise_) {
    vote_by_promise(start.term, start.vote, now);
  } else {
    const std::vector<RaftEntry> tail(entries_.begin(), entries_.end());
    start_engine(start.term, start.vote, snapshot_, tail, now);
  }
  apply(now);
}

// Also called whenever the log is replaced.
void RaftGroup::start_engine(RaftTerm term, MemberId vote, const RaftSnapshot& snapshot,
                             Given entries, Milliseconds now) {
  coney_engine_free(engine_);
  const unsigned election = hurry_ != 0 ? hurry_ : options_.election;
  const coney_engine_options options{options_.heartbeat, election,
                                     options_.install,   options_.in_flight,
                                     options_.seed,      keeps(RaftRule::kAskedVotes)};
  engine_ = coney_engine_new(static_cast<std::uint64_t>(self_), &options);
  if (!engine_) throw std::bad_alloc();
  const auto list = for_engine(entries);
  const auto members = coney::for_engine(snapshot.members);
  const coney_engine_snapshot begin = coney::for_engine(snapshot, members);
  carry_out(coney_engine_start(engine_, clock_.at(now), term, static_cast<std::uint64_t>(vote),
                               snapshot.index > 0 ? &begin : nullptr, list.data(),
                               static_cast<unsigned>(list.size())),
            {}, now);
}

// Starts a new term for the only voter, because libraft would resume the previous term. Non-voters
// may have entries of that term that were not synced here, and would mistake them for the entries
// that replace them.
void RaftGroup::stand_alone(GroupStart& start) {
  assert(!engine_);
  ++start.term;
  start.vote = self_;
  log_vote(start.term, start.vote);
}

RaftGroup::~RaftGroup() {
  coney_engine_free(engine_);
}

// --- events --------------------------------------------------------------------------------------

void RaftGroup::receive(RaftMessage message, Milliseconds now) {
  message.peer = static_cast<std::uint64_t>(message.from);
  if (counts_on_blank_member(message, now)) return;
  if (message.kind == kEngineAppendResult && message.rejected != 0) {
    SendWindow& window = windows_[message.from];
    window = {.large_snapshot_at = window.large_snapshot_at};
  }
  if (is_stale(message)) return;
  if (!keeps(RaftRule::kVersion)) message.version = 1;
  if (message.kind == kEngineVoteRequest) hear_candidate(message, now);
  if (breaks_promise(message, now)) return;
  if (promise_ && message.kind == kEngineVoteRequest && !keeps(RaftRule::kPromise)) return;
  hear_leader(message, now);
  received_ = &message;
  if (message.kind == kEngineInstall && message.term >= term() && lacks(message))
    begin_install(message, now);
  if (promise_ && from_leader(message)) {
    hear_only(message);
    carry_out(coney_engine_receive(engine_, clock_.at(now), &message, nullptr), {}, now);
  } else if (message.kind == kEngineAppend) {
    receive_entries(message, now);
  } else {
    carry_out(coney_engine_receive(engine_, clock_.at(now), &message, nullptr), {}, now);
  }
  received_ = nullptr;
  if (message.kind == kEngineAppendResult) {
    send_withheld(message.from, now);
    ask_successor(message, now);
  }
  if (message.kind == kEngineAppendResult && message.commit != 0) hear_promise(message, now);
  end_fast_election();
}

// Starts an election by passing libraft a TimeoutNow message. The sender is the current leader, or
// 0 if there is none, because libraft accepts no other sender.
void RaftGroup::campaign(Milliseconds now) {
  RaftMessage asked{};
  asked.kind = kEngineElectNow;
  asked.term = term();
  asked.index = last();
  asked.index_term = term_of(last());
  asked.peer = static_cast<std::uint64_t>(leader());
  carry_out(coney_engine_receive(engine_, clock_.at(now), &asked, nullptr), {}, now);
}

// Clips and splits the entries. libraft treats an entry before the start of its log as missing, and
// records a membership change at the index of the first entry of its batch.
void RaftGroup::receive_entries(RaftMessage message, Milliseconds now) {
  if (keeps(RaftRule::kClip)) clip(message);
  Given rest = message.list;
  do {
    std::size_t count = rest.size();
    if (keeps(RaftRule::kSplit)) {
      const auto is_change = [](const RaftEntry& entry) {
        return entry.kind == RaftEntry::Kind::kMembers;
      };
      const auto begin = rest.begin() + (rest.empty() ? 0 : 1);
      count = static_cast<std::size_t>(std::find_if(begin, rest.end(), is_change) - rest.begin());
    }
    const Given part = rest.first(count);
    rest = rest.subspan(count);
    message.entries = static_cast<unsigned>(part.size());
    const auto entries = for_engine(part);
    carry_out(coney_engine_receive(engine_, clock_.at(now), &message, entries.data()), part, now);
    if (part.empty()) return;
    message.index += part.size();
    message.index_term = part.back().term;
  } while (!rest.empty());
}

void RaftGroup::clip(RaftMessage& message) const {
  if (message.index >= snapshot_.index) return;
  const std::size_t covered =
      std::min<std::size_t>(message.list.size(), snapshot_.index - message.index);
  // Terms never decrease within a log.
  const RaftTerm covered_term = covered == 0 ? message.index_term : message.list[covered - 1].term;
  if (covered_term > snapshot_.term && message.term >= term()) {
    throw RaftContradiction("the leader has newer entries in place of committed ones");
  }
  message.list.erase(message.list.begin(),
                     message.list.begin() + static_cast<std::ptrdiff_t>(covered));
  message.index = snapshot_.index;
  message.index_term = snapshot_.term;
}

// After a stale rejection, libraft would go back before the match index, and send that member
// nothing any more.
bool RaftGroup::is_stale(const RaftMessage& message) const {
  return message.kind == kEngineAppendResult && message.rejected != 0 && message.term == term() &&
         message.index < coney_engine_match(engine_, message.peer);
}

// A member that is a non-voter according to its own log would wait for its old leader forever, and
// refuse to vote for another. If the leader is silent, a vote request is therefore passed to
// libraft as if the leader had asked for the election.
void RaftGroup::hear_leader(RaftMessage& message, Milliseconds now) {
  if (from_leader(message) && message.term >= term()) {
    const bool another = message.term > term() || message.from != leader();
    leader_time_ = another ? message.leader_time : std::max(leader_time_, message.leader_time);
    heard_ = now;
    early_request_.reset();
    shared_ = message.shared;
    message.quiescent ? slow_down(now) : clock_.set_slowdown(1, now);
  }
  if (message.kind == kEngineAppendResult && message.term == term() && leads())
    heard_by_[message.from] = std::max(heard_by_[message.from], message.leader_time);
  const bool silent = !leads() && now - heard_ >= patience();
  if (message.kind == kEngineVoteRequest && silent && keeps(RaftRule::kAskedVotes))
    message.disrupt = true;
}

// Protects the leader's lease. A member that has just started may have promised a leader not to
// elect another. And a candidate that has lost its link to the leader may be the only such member.
bool RaftGroup::breaks_promise(const RaftMessage& message, Milliseconds now) const {
  const bool has_promised = (heard_ != 0 || may_have_promised_) && now - heard_ < patience();
  const bool hears_leader = leads() || (hurry_ == 0 && has_promised);
  if (message.kind == kEngineVoteRequest && message.rejected != 0 && hears_leader) return true;
  return message.kind == kEngineVoteRequest && !message.disrupt && keeps(RaftRule::kLease) &&
         may_have_promised_ && now - started_ < options_.election;
}

bool RaftGroup::holds_lease(Milliseconds now) const {
  if (!is_established_leader() || is_quiescent()) return false;
  if (!keeps(RaftRule::kLease)) return true;
  // The target of a leadership transfer may still take over, unless it lacks an entry by now.
  if (coney_engine_transferring(engine_) || (handed_over_ != 0 && applied_ <= handed_over_))
    return false;
  return has_live_majority(members_, now);
}

Milliseconds RaftGroup::leader_heard_at(Milliseconds now) const {
  return holds_lease(now) ? now : heard_;
}

bool RaftGroup::has_live_majority(const Members& members, Milliseconds now) const {
  std::size_t voters = 0;
  std::size_t bound = 0;
  for (const Member& member : members) {
    if (!member.votes) continue;
    ++voters;
    const auto heard = heard_by_.find(member.id);
    const bool promised = heard != heard_by_.end() && now < heard->second + options_.election;
    if (member.id == self_ || promised) ++bound;
  }
  return bound > voters / 2;
}

std::optional<RaftIndex> RaftGroup::submit(Payload operations, Milliseconds now) {
  if (!leads()) return std::nullopt;
  const RaftIndex index = last() + 1;
  if (submit_entry({term(), RaftEntry::Kind::kOperations, std::move(operations)}, now) != 0)
    return std::nullopt;
  return index;
}

int RaftGroup::submit_entry(RaftEntry entry, Milliseconds now) {
  stay_awake(now);
  const Given given(&entry, 1);
  const auto entries = for_engine(given);
  const int error = coney_engine_submit(engine_, clock_.at(now), entries.data(), 1);
  if (error != kEngineRefused) carry_out(error, given, now);
  return error;
}

void RaftGroup::logged(std::uint64_t records, Milliseconds now) {
  assert(synced_ <= records && records <= written_);
  synced_ = records;
  while (!held_.empty() && held_.front().record <= synced_) {
    output_.messages.push_back(std::move(held_.front().message));
    held_.pop_front();
  }
  if (promise_) return go_on_installing(now);
  RaftIndex reached = 0;
  for (; !unsynced_.empty() && unsynced_.front().record <= synced_; unsynced_.pop_front())
    reached = std::max(reached, unsynced_.front().last);
  if (reached > coney_engine_stored(engine_))
    carry_out(coney_engine_persisted(engine_, clock_.at(now), reached), {}, now);
}

void RaftGroup::checkpoint(Milliseconds now) {
  write(VoteRecord{term(), MemberId{coney_engine_vote(engine_)}});
  if (promise_) return write_promise();
  const RaftIndex needed = std::min(needed_from(), applied_);
  const auto trailing =
      static_cast<unsigned>(std::max<RaftIndex>(options_.trailing, applied_ - needed + 1));
  if (applied_ > snapshot_.index) forget_applied(trailing, now);
  RaftSnapshot snapshot{applied_, snapshot_.term, members_index_, members_, machine_.state()};
  if (applied_ > 0) write(SnapshotRecord{std::move(snapshot)});
  for (RaftIndex index = applied_ + 1; index <= last(); ++index) write_entry(index);
}

RaftIndex RaftGroup::match(MemberId member) const {
  return member == self_ ? last() : coney_engine_match(engine_, static_cast<std::uint64_t>(member));
}

RaftIndex RaftGroup::stored_by(MemberId member) const {
  return member == self_ ? coney_engine_stored(engine_) : match(member);
}

RaftTerm RaftGroup::term_of(RaftIndex index) const {
  if (index == snapshot_.index) return snapshot_.term;
  return index < first_ || index > last() ? 0 : at(index).term;
}

// --- the engine's output -------------------------------------------------------------------------

void RaftGroup::carry_out(int error, Given given, Milliseconds now) {
  if (error != 0) throw RaftContradiction("the Raft engine failed");
  const unsigned flags = coney_engine_flags(engine_);
  assert(!(flags & kEngineSnapshot));  // The engine is never given a snapshot to install.
  if (flags & (kEngineVote | kEngineRole)) {
    clock_.set_slowdown(1, now);
    used_at_ = now;
  }
  if (flags & kEngineVote) {
    log_vote(term(), MemberId{coney_engine_vote(engine_)});
    if (hurry_ != 0) begin_fast_election(2 * hurry_);
  }
  if (flags & kEngineEntries) log_entries(given);
  for (unsigned i = 0; i < coney_engine_message_count(engine_); ++i)
    send(RaftMessage{coney_engine_message_at(engine_, i), self_, {}, 0, {}, {}, {}}, now);
  if ((flags & kEngineRole) && leads() && !(flags & kEngineEntries)) begin_to_lead(now);
  apply(now);
}

// libraft submits a no-op entry itself only if it has uncommitted entries.
void RaftGroup::begin_to_lead(Milliseconds now) {
  assert(leads() && !promise_);
  if (keeps(RaftRule::kNothing)) submit_entry({term(), RaftEntry::Kind::kNothing, nullptr}, now);
}

void RaftGroup::log_vote(RaftTerm term, MemberId vote) {
  write(VoteRecord{term, vote});
  vote_record_ = written_;
  own_term_applied_ = false;
  heard_by_.clear();
  told_.clear();
  windows_.clear();
  handed_over_ = 0;
}

void RaftGroup::log_entries(Given given) {
  const RaftIndex first = coney_engine_first_entry(engine_);
  const unsigned count = coney_engine_entry_count(engine_);
  if (first <= applied_ || first > last() + 1 || count > std::max<std::size_t>(given.size(), 1))
    throw RaftContradiction("the Raft engine replaces committed entries, or leaves a gap");
  for (; last() >= first; entries_.pop_back()) entry_bytes_ -= bytes_of(entries_.back());
  if (keeps(RaftRule::kPersisted))
    for (Unsynced& unsynced : unsynced_) unsynced.last = std::min(unsynced.last, first - 1);
  if (given.empty()) {  // libraft's own no-op entry.
    entries_.push_back({term(), RaftEntry::Kind::kNothing, nullptr});
  } else {
    const Given fresh = given.last(count);
    entries_.insert(entries_.end(), fresh.begin(), fresh.end());
  }
  for (RaftIndex index = first; index <= last(); ++index) {
    if (at(index).kind == RaftEntry::Kind::kMembers) logged_members_index_ = index;
    write_entry(index);
    entry_bytes_ += bytes_of(at(index));
    // A member that has this entry cannot campaign any more, and would not vote for this member if
    // this member lost the entry in a crash. So the entry is synced here before it is sent.
    if (leads() && leaves_one_voter(at(index))) vote_record_ = written_;
  }
  unsynced_.push_back({written_, last()});
}

// The entry of a lone member is committed once it is on disk. Its record says so, because damage to
// an older file may destroy the record of the membership.
void RaftGroup::write_entry(RaftIndex index) {
  const bool is_alone =
      members_.size() == 1 && is_established_leader() && logged_members_index_ <= applied_;
  const bool commits = is_alone && at(index).kind == RaftEntry::Kind::kOperations;
  write(EntryRecord{index, commits ? index : commit_, at(index)});
}

void RaftGroup::apply(Milliseconds now) {
  if (promise_) return;
  assert(snapshot_.index <= applied_ && first_ <= applied_ + 1);
  commit_ = std::max(commit_, coney_engine_commit(engine_));
  while (applied_ < std::min(commit_, last())) {
    const RaftIndex index = ++applied_;
    const RaftEntry entry = at(index);
    kept_bytes_ += bytes_of(entry);
    own_term_applied_ = entry.term == term();
    machine_.apply(index, entry);
    if (entry.kind == RaftEntry::Kind::kMembers) members_committed(index, entry, now);
  }
  // The snapshot that libraft sends to a new member must not name the members of an earlier time.
  // A restart may also leave a snapshot at index 1, which libraft would never send.
  if ((snapshot_.index < members_index_ || snapshot_.index == 1) && is_established_leader()) {
    return forget_applied(static_cast<unsigned>(applied_ - first_ + 1), now);
  }
  forget_unneeded(now);
}

void RaftGroup::forget_applied(unsigned trailing, Milliseconds now) {
  assert(!promise_ && first_ <= applied_ && applied_ <= last());
  snapshot_ = {applied_, at(applied_).term, members_index_, members_, nullptr};
  if (first_ + trailing <= applied_) drop_before(applied_ + 1 - trailing);
  const auto members = coney::for_engine(members_);
  const coney_engine_snapshot taken = coney::for_engine(snapshot_, members);
  carry_out(coney_engine_compacted(engine_, clock_.at(now), &taken, trailing), {}, now);
}

void RaftGroup::members_committed(RaftIndex index, const RaftEntry& entry, Milliseconds now) {
  assert(index == applied_ && index <= commit_);
  members_ = decode_members(*entry.payload).value_or(Members{});
  members_index_ = index;
  const auto list = coney::for_engine(members_);
  const coney_engine_members members{list.data(), static_cast<unsigned>(list.size()), index};
  carry_out(coney_engine_members_committed(engine_, clock_.at(now), &members), {}, now);
}

// --- messages ------------------------------------------------------------------------------------

void RaftGroup::send(RaftMessage message, Milliseconds now) {
  // libraft rejects entries from an earlier term with the index that precedes them. At the start of
  // the log that index is 0, which means success, up to a last index that libraft has not set. The
  // answer is still needed, because a non-voter has no other way to tell the leader of its term.
  if (received_ && received_->term < term() && message.kind == kEngineAppendResult) {
    message.rejected = std::max<RaftIndex>(message.rejected, 1);
    message.index = 0;
  }
  if (message.kind == kEngineAppendResult && promise_) add_promise(message);
  message.to = MemberId{message.peer};
  message.leader_time = message.kind == kEngineAppendResult ? leader_time_ : now;
  // `rejected` marks a hurried election; a vote request does not otherwise use the field.
  if (message.kind == kEngineVoteRequest && hurry_ != 0) message.rejected = 1;
  const bool is_vote = message.kind == kEngineVoteRequest || message.kind == kEngineVoteResult;
  const bool answers_beat =
      message.kind == kEngineAppendResult && received_ && received_->overtakes;
  message.overtakes = message.overtakes || is_vote || answers_beat;
  if (message.kind == kEngineAppend) add_entries(message);
  if (message.kind == kEngineInstall && keeps(RaftRule::kInstall) && !add_snapshot(message, now))
    return;
  const bool refused = message.kind == kEngineVoteResult && message.pre_vote && !message.granted;
  // libraft echoes the candidate's term, so the member with the longest log would never learn of a
  // higher term.
  if (refused && keeps(RaftRule::kPreVoteTerm)) message.term = std::max(message.term, term());
  post(std::move(message));
}

void RaftGroup::post(RaftMessage message) {
  if (vote_record_ > synced_ && keeps(RaftRule::kVoteFirst))
    held_.push_back({vote_record_, std::move(message)});
  else
    output_.messages.push_back(std::move(message));
}

void RaftGroup::write(GroupRecord record) {
  output_.records.push_back(std::move(record));
  ++written_;
}

std::vector<coney_engine_entry> RaftGroup::for_engine(Given entries) {
  engine_members_.clear();
  std::vector<coney_engine_entry> list;
  list.reserve(entries.size());
  for (const RaftEntry& entry : entries) {
    coney_engine_entry one{entry.term, static_cast<std::uint8_t>(entry.kind), {}};
    if (entry.kind == RaftEntry::Kind::kMembers) {
      const auto& members = engine_members_.emplace_back(
          coney::for_engine(decode_members(*entry.payload).value_or(Members{})));
      one.members = {members.data(), static_cast<unsigned>(members.size()), 0};
    }
    list.push_back(one);
  }
  return list;
}

}  // namespace coney
