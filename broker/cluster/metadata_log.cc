#include "broker/cluster/metadata_log.h"

#include <algorithm>
#include <cassert>
#include <random>
#include <stdexcept>

#include "broker/base/log/log.h"
#include "broker/cluster/link_messages.h"
#include "broker/replication/group_coding.h"
#include "broker/topology/snapshot.h"
#include "broker/topology/stored_changes.h"
#include "persistence/fields.h"

namespace coney {
namespace {

using namespace std::chrono_literals;
using log::Category;

constexpr auto kPatience = 10s;        // How long a proposal waits for its commit.
constexpr auto kProposeAgain = 100ms;  // Sooner if a new entry is applied.
// How long an answer waits for the other nodes to apply its entry.
constexpr auto kWaitForOthers = 500ms;
constexpr auto kStaleAfter = 5s;
constexpr auto kRestart = 1s;  // The delay before the group restarts after a disk failure.
constexpr RaftIndex kFarBehind = 1'000;
constexpr std::uint64_t kMostRecords = 10'000;

const Payload kSnapshotPlaceholder = std::make_shared<const std::string>();

// A node with a stalled disk does not use its turn, and the proposals behind it must outlast that.
// But a large change takes long to execute again.
std::chrono::microseconds length_of_turn(std::string_view entry) {
  constexpr auto kShortest = 2s;
  constexpr auto kForEachByte = 10us;
  return std::min<std::chrono::microseconds>(kShortest + kForEachByte * entry.size(), kPatience);
}

void visit_origin(auto& fields, auto& origin) {
  fields(origin.node);
  fields(origin.incarnation);
  fields(origin.number);
}

}  // namespace

MetadataLog::MetadataLog(MemberStore& store, ClusterVersion& version, const Catalog& catalog,
                         MetadataLinks& links, std::uint64_t last_entry, std::function<void()> wake,
                         std::chrono::seconds gone_after)
    : store_(store),
      version_(version),
      catalog_(catalog),
      links_(links),
      wake_(std::move(wake)),
      guard_(store,
             [&links](NodeNumber to, const std::string& message) {
               links.send_metadata(to, link_message(LinkMessage::kRestoreGuard) + message);
             }),
      nodes_(self(), gone_after),
      applied_(last_entry) {
  assert(store.identity().cluster != 0);
  restart_at_ = started_;
}

Milliseconds MetadataLog::milliseconds() const {
  return static_cast<Milliseconds>((Clock::now() - started_) / 1ms) + 1;
}

// --- events from the links -----------------------------------------------------------------------

void MetadataLog::connected(NodeNumber node, const LinkGreeting& greeting) {
  push({Event::Kind::kConnected, node, greeting});
}

void MetadataLog::disconnected(NodeNumber node) {
  push({Event::Kind::kDisconnected, node});
}

void MetadataLog::ended(NodeNumber node) {
  push({Event::Kind::kEnded, node});
}

void MetadataLog::receive(NodeNumber node, std::string message) {
  push({Event::Kind::kMessage, node, {}, std::move(message)});
}

void MetadataLog::set_stopping_node(NodeNumber node) {
  stopping_node_ = node;
  wake_();
}

void MetadataLog::push(Event event) {
  event.came_at = Clock::now();
  {
    std::lock_guard lock(mutex_);
    events_.push_back(std::move(event));
  }
  wake_();
}

void MetadataLog::process() {
  note_leader();
  std::vector<Event> events;
  {
    std::lock_guard lock(mutex_);
    events.swap(events_);
  }
  for (Event& event : events) handle(event);
  guard_.tick(Clock::now());
  take_newer_nodes();
  update_version();
  if (restart_at_ && Clock::now() >= *restart_at_) restart_group();
  if (!group_) return;
  if (milliseconds() >= group_->next_tick()) group_->tick(milliseconds());
  look_after_members();
  carry_out();
  // Another leader may discard the entries that this node has accepted.
  if (!group_ || !group_->leads()) last_taken_.clear();
  note_leader();
  has_vote_to_hand_over_ = group_ && group_->has_vote_to_hand_over();
}

void MetadataLog::note_leader() {
  if (!group_) return;
  // The only member is always current, however long this thread is busy.
  if (group_->members().size() == 1 && group_->leads()) {
    return current_until_.store(Time::max(), std::memory_order_relaxed);
  }
  if (current_until_.load(std::memory_order_relaxed) == Time::max()) {
    current_until_.store(Clock::now() + kStaleAfter, std::memory_order_relaxed);
  }
  if (group_->holds_lease(milliseconds())) hear({Clock::now(), applied_});
  const RaftIndex in_catalog = committed_.empty() ? applied_ : committed_.front().index - 1;
  if (!heard_ || heard_->commit > in_catalog) return;
  const Time until = current_until_.load(std::memory_order_relaxed);
  current_until_.store(std::max(until, heard_->at + kStaleAfter), std::memory_order_relaxed);
  heard_.reset();
}

// Keeps an older commit index until this node has reached it. Otherwise a busy leader would always
// be ahead.
void MetadataLog::hear(Heard heard) {
  if (!heard_ || heard.commit <= heard_->commit) heard_ = heard;
}

void MetadataLog::handle(Event& event) {
  assert(event.node != self());
  if (event.kind == Event::Kind::kMessage) {
    if (nodes_.is_connected(event.node)) handle_message(event);
    return;
  }
  if (event.kind == Event::Kind::kEnded) return nodes_.ended(event.node);
  if (event.kind == Event::Kind::kDisconnected) {
    applied_by_.erase(event.node);
    nodes_.disconnected(event.node, Clock::now());
    locations_.disconnected(event.node);
    return guard_.disconnected(event.node);
  }
  applied_by_[event.node] = 0;
  nodes_.connected(event.node);
  guard_.connected(event.node, event.greeting.member);
  peers_lack_nodes_ = true;
  runs_.saw(event.node, event.greeting.incarnation, Clock::now());
  locations_.connected(event.node, event.greeting.incarnation);
  tell_version(event.node);
}

void MetadataLog::update_version() {
  std::vector<NodeNumber> others;
  for (const NodeRecord& node : store_.nodes()) {
    if (node.number != self()) others.push_back(node.number);
  }
  if (!version_.update(others)) return;
  for (const NodeNumber node : others) tell_version(node);
}

void MetadataLog::tell_version(NodeNumber to) {
  std::string message = link_message(LinkMessage::kClusterVersion);
  FieldWriter fields(message);
  fields(version_.get());
  links_.send_metadata(to, message);
}

void MetadataLog::handle_message(const Event& event) {
  const NodeNumber node = event.node;
  const std::string_view message = event.message;
  if (message.empty()) return;
  FieldReader fields(message.substr(1));
  std::uint64_t number = 0;
  switch (kind_of(message)) {
    case LinkMessage::kRaft:
      if (auto received = decode_raft_message(message.substr(1))) {
        receive_raft(node, std::move(*received), event.came_at);
      }
      break;
    case LinkMessage::kRestoreGuard:
      guard_.receive(node, message.substr(1), Clock::now());
      break;
    case LinkMessage::kClusterVersion:
      fields(number);
      version_.told(number);
      break;
    case LinkMessage::kNodeList:
      if (auto list = decode_node_list(message.substr(1))) {
        newer_nodes_.told(std::move(*list), Clock::now());
      }
      break;
    case LinkMessage::kProposal: {
      Origin origin;
      std::string entry;
      visit_origin(fields, origin);
      fields(number);
      fields(entry);
      if (fields.ok())
        accept(origin, number, std::make_shared<const std::string>(std::move(entry)));
      break;
    }
    case LinkMessage::kPass:
      std::erase_if(turns_, [node](const Turn& turn) { return turn.node == node; });
      break;
    case LinkMessage::kApplied:
      fields(number);
      applied_by_[node] = std::max(applied_by_[node], number);
      break;
    case LinkMessage::kLocations:
      locations_.receive(node, message.substr(1));
      break;
    case LinkMessage::kDeclaration:
      if (up_to_date_) declarations_.emplace_back(node, message.substr(1));
      break;
    case LinkMessage::kAskLocations:
      locations_.asked_by(node);
      break;
    default:
      break;  // The message is from a newer version.
  }
}

// --- the group -----------------------------------------------------------------------------------

void MetadataLog::receive_raft(NodeNumber node, RaftMessage message, Time came_at) {
  if (message.kind == kEngineAppend || message.kind == kEngineInstall) {
    guard_.heard_leader(came_at);
  }
  if (!group_ || !guard_.trusts(node)) return;
  // A heartbeat that overtakes entries does not carry the leader's full commit index.
  if (message.kind == kEngineAppend && !message.overtakes && message.term == group_->term() &&
      group_->has_applied_current_term()) {
    hear({came_at, std::max(message.commit, applied_)});
  }
  try {
    group_->receive(std::move(message), milliseconds());
  } catch (const std::runtime_error& error) {
    log::error(Category::kDefault, "this node's log of definitions contradicts the leader's: {}",
               error.what());
    group_.reset();
    guard_.contradicted();
  }
}

// Without records, the node is new in the group. The node that bootstraps the cluster creates the
// group, and all other nodes receive a snapshot.
void MetadataLog::restart_group() {
  restart_at_.reset();
  auto start = store_.load();
  if (!start) {
    log::error(Category::kStorage, "{}", start.error().message);
    restart_at_ = Clock::now() + kRestart;
    return;
  }
  const bool is_new = !start->has_value();
  const bool bootstraps = is_new && store_.nodes().empty();
  start_group(bootstraps ? bootstrap() : start->value_or(GroupStart{}), is_new);
}

// The log starts after the definitions that the node had before it formed a cluster, so that the
// other nodes receive those in a snapshot. libraft sends no snapshot at index 1.
GroupStart MetadataLog::bootstrap() const {
  const RaftIndex first = applied_ + 2;
  GroupStart start;
  start.term = 1;
  start.commit = first;
  start.snapshot = {first, 1, first, {{store_.identity().member, true}}, nullptr};
  return start;
}

// Continues alone after the other node of two is removed. Every majority included both nodes, so
// this node has all committed entries.
void MetadataLog::go_on_without(NodeNumber node) {
  const MemberId own = store_.identity().member;
  const auto is_ours = [&](const Member& member) {
    return !member.votes || member.id == own || node_of(member.id) == node;
  };
  if (!group_ || !std::ranges::all_of(group_->members(), is_ours)) return;
  auto stored = store_.load();
  if (!stored || !stored->has_value()) return;
  log::notice(Category::kDefault, "the node continues as the only member of its cluster");
  GroupStart start = std::move(**stored);
  const Members alone{{own, true}};
  start.snapshot.members = alone;
  for (RaftEntry& entry : start.entries) {
    if (entry.kind == RaftEntry::Kind::kMembers) entry.payload = encode_members(alone);
  }
  compacting_ = true;  // The next write replaces the stored records.
  start_group(std::move(start), true);
}

void MetadataLog::start_group(GroupStart start, bool is_new) {
  assert(!restart_at_);
  // A snapshot without data stands for the definitions that are already in this node's catalog.
  if (!start.snapshot.state) applied_ = std::max(applied_, start.snapshot.index);
  // A new member takes the leader's snapshot, whatever definitions the node had before.
  if (start.snapshot.index == 0) applied_ = 0;
  const MemberId member = store_.identity().member;
  // The definitions are ahead of the log if the disk refused entries that were already committed.
  // A node that has lost the other members since then cannot get these entries again.
  const Members alone{{member, true}};
  if (applied_ > start.snapshot.index + start.entries.size() && start.newest_members() == alone) {
    start.snapshot = {applied_, start.term, applied_, alone, nullptr};
    start.entries.clear();
    start.commit = applied_;
    is_new = compacting_ = true;
  }
  records_ = 0;
  kept_records_ = start.entries.size();
  RaftOptions options;
  options.seed = static_cast<unsigned>(static_cast<std::uint64_t>(member) >> 8);
  GroupMachine& machine = *this;
  group_ = std::make_unique<RaftGroup>(member, options, machine, std::move(start), milliseconds());
  if (is_new) group_->checkpoint(milliseconds());
  carry_out();
}

// The leader announces commits at once, because the proposing node waits for its entry.
void MetadataLog::carry_out() {
  write_records();
  if (!group_ || !group_->leads()) return;
  group_->tell_commit(milliseconds());
  write_records();
}

// Records are synced before any message that depends on them is sent.
void MetadataLog::write_records() {
  while (group_) {
    RaftOutput output = group_->take_output();
    for (RaftMessage& message : output.messages) send(std::move(message));
    if (output.install) group_->installed();
    if (output.records.empty()) {
      if (!output.install) return;
      continue;
    }
    auto written = store_.write(output.records, std::exchange(compacting_, false));
    if (!written) {
      log::error(Category::kStorage, "{}", written.error().message);
      group_.reset();
      restart_at_ = Clock::now() + kRestart;
      return;
    }
    records_ += output.records.size();
    kept_records_ += output.records.size();
    group_->logged(records_, milliseconds());
  }
}

void MetadataLog::send(RaftMessage message) {
  assert(message.to != store_.identity().member);
  if (!guard_.trusts(node_of(message.to))) return;
  if (message.kind == kEngineInstall) return pending_snapshots_.push_back(std::move(message));
  links_.send_metadata(node_of(message.to),
                       link_message(LinkMessage::kRaft) + encode_raft_message(message));
}

void MetadataLog::look_after_members() {
  assert(group_);
  if (!group_->leads() || relieve_stopping_node()) return;
  std::vector<MemberId> members, absent;
  const std::vector<MemberId>& lost = store_.lost();
  for (const auto& [number, node] : told_nodes_) {
    if (std::ranges::find(lost, node->member) == lost.end()) members.push_back(node->member);
    if (number != self() && !nodes_.is_connected(number)) absent.push_back(node->member);
  }
  if (!members.empty()) group_->change_members(members, milliseconds(), absent);
}

// Returns false if the node that stays has no vote yet, or if a node that has left still has one.
// change_members() sees to both.
bool MetadataLog::relieve_stopping_node() {
  const NodeNumber stopping = stopping_node_;
  if (stopping == NodeNumber{} || std::ranges::count_if(group_->members(), &Member::votes) > 2)
    return false;
  const MemberId other = group_->other_voter();
  if (other == MemberId{}) return stopping != self();
  if (stopping == self()) {
    group_->transfer(other, milliseconds());
  } else if (node_of(other) == stopping) {
    group_->demote(other, milliseconds());
  }
  return true;
}

void MetadataLog::tell_nodes() {
  if (catalog_.nodes() != told_nodes_) change_nodes();
  if (!links_lack_nodes_ || told_nodes_.empty() || newer_nodes_.is_ahead_of(in_shards_)) return;
  links_lack_nodes_ = false;
  links_.set_nodes(linked_nodes());
}

void MetadataLog::change_nodes() {
  told_nodes_ = catalog_.nodes();
  links_lack_nodes_ = peers_lack_nodes_ = true;
  nodes_.set_nodes(told_nodes_, Clock::now());
}

// Omits the maintenance flag, which does not affect links.
std::vector<NodeRecord> MetadataLog::linked_nodes() const {
  std::vector<NodeRecord> nodes;
  for (const auto& [number, node] : told_nodes_)
    nodes.push_back({number, node->name, node->member});
  return nodes;
}

void MetadataLog::tell_node_list() {
  if (!committed_.empty() || guard_.is_outdated()) return;
  if (!std::exchange(peers_lack_nodes_, false)) return;
  tell_all(link_message(LinkMessage::kNodeList) + encode_node_list({applied_, linked_nodes()}));
}

void MetadataLog::take_newer_nodes() {
  if (is_current()) return newer_nodes_.forget_if_old(Clock::now());
  auto nodes = newer_nodes_.take_if_newer(applied_, Clock::now());
  if (!nodes) return;
  links_lack_nodes_ = true;
  links_.set_nodes(std::move(*nodes));
}

void MetadataLog::apply(RaftIndex index, const RaftEntry& entry) {
  if (index <= applied_) return;
  assert(committed_.empty() || committed_.back().index < index);
  applied_ = index;
  if (entry.kind == RaftEntry::Kind::kOperations) committed_.push_back({index, entry.payload});
}

// Returns a placeholder, because the catalog may have uncommitted changes. send_snapshots() fills
// in the data.
Payload MetadataLog::state() const {
  return kSnapshotPlaceholder;
}

void MetadataLog::restore(const Payload& state) {
  if (!state || state->empty()) return;
  FieldReader fields(*state);
  RaftIndex index = 0;
  fields(index);
  if (index <= applied_) return;
  applied_ = index;
  committed_.clear();
  committed_.push_back({index, state, true});
}

void MetadataLog::send_snapshots() {
  if (pending_snapshots_.empty() || !committed_.empty()) return;
  std::string state;
  FieldWriter fields(state);
  fields(applied_);
  fields(encode_changes(everything_in(catalog_)));
  fields(last_queue_);
  const auto payload = std::make_shared<const std::string>(std::move(state));
  for (RaftMessage& message : std::exchange(pending_snapshots_, {})) {
    message.state = payload;
    links_.send_metadata(node_of(message.to),
                         link_message(LinkMessage::kRaft) + encode_raft_message(message));
  }
}

bool MetadataLog::wants_compaction() const {
  return group_ && kept_records_ >= kMostRecords && committed_.empty();
}

void MetadataLog::compact() {
  assert(wants_compaction() && !proposal_);
  compacting_ = true;
  group_->checkpoint(milliseconds());
  kept_records_ = 0;
  carry_out();
}

ChangeLog::Time MetadataLog::next_tick() const {
  if (restart_at_) return *restart_at_;
  if (!group_) return Clock::now() + kPatience;
  return started_ + std::chrono::milliseconds(group_->next_tick());
}

// --- this node's proposals -----------------------------------------------------------------------

bool MetadataLog::reaches_majority() const {
  if (!group_ || guard_.is_outdated()) return false;
  std::size_t voters = 0, reached = 0;
  for (const Member& member : group_->members()) {
    if (!member.votes) continue;
    ++voters;
    const bool is_there = nodes_.is_connected(node_of(member.id));
    reached += member.id == store_.identity().member || is_there ? 1 : 0;
  }
  return reached > voters / 2;
}

// The first commit of an incarnation always writes an entry, which proves that this node has all
// earlier entries.
ChangeLog::Outcome MetadataLog::commit(const Changes& changes, const Terms& terms) {
  assert(!proposal_);
  entry_ = 0;
  process();
  if (changes.empty() && up_to_date_ && !terms.requires_entry) {
    pass();
    return Outcome::kCommitted;
  }
  if (!committed_.empty() && !terms.is_overdue) return Outcome::kStale;
  Proposal proposal{.origin = {self(), store_.identity().incarnation, ++proposals_},
                    .give_up_at = Clock::now() + (terms.may_wait ? kPatience : 0s)};
  std::string entry;
  FieldWriter fields(entry);
  visit_origin(fields, proposal.origin);
  fields(encode_changes(changes));
  proposal.entry = std::make_shared<const std::string>(std::move(entry));
  for (const Change& change : changes) {
    const auto* gone = std::get_if<NodeRemoved>(&change);
    if (gone) proposal.removed_nodes.push_back(gone->number);
  }
  proposal_ = std::move(proposal);
  // The leader rejects a proposal that is based on no entry, and gives its node a turn.
  if (!committed_.empty()) propose(0);
  return advance_proposal();
}

ChangeLog::Outcome MetadataLog::poll() {
  process();
  return advance_proposal();
}

ChangeLog::Outcome MetadataLog::advance_proposal() {
  assert(proposal_);
  while (committed_.empty()) {
    const Time now = Clock::now();
    if (!reaches_majority()) {
      for (const NodeNumber node : proposal_->removed_nodes) go_on_without(node);
    }
    if (!reaches_majority() || now >= proposal_->give_up_at) {
      proposal_.reset();
      pass();
      return Outcome::kNoMajority;
    }
    if (now < proposal_->again_at && proposal_->based_on == applied_) return Outcome::kPending;
    // A new leader rejects the repetition of a proposal that its predecessor has accepted.
    if (proposal_->again_at != Time{}) may_have_turn_ = true;
    proposal_->based_on = applied_;
    proposal_->again_at = now + kProposeAgain;
    propose(applied_);
    carry_out();  // If this node is alone, that commits the entry.
  }
  return take_own_entry(std::exchange(proposal_, std::nullopt)->origin);
}

// The next committed entry decides: it is either the proposal, or makes the proposal stale.
ChangeLog::Outcome MetadataLog::take_own_entry(const Origin& origin) {
  assert(committed_.front().index <= applied_);
  Origin first;
  FieldReader came(*committed_.front().payload);
  if (!committed_.front().is_snapshot) visit_origin(came, first);
  if (first != origin) {
    may_have_turn_ = true;
    return Outcome::kStale;
  }
  last_ = std::move(committed_.front());
  committed_.pop_front();
  pass();
  up_to_date_ = true;
  guard_.caught_up(Clock::now());
  if (!is_current()) current_until_.store(Clock::now() + kStaleAfter, std::memory_order_relaxed);
  entry_ = in_shards_ = last_.index;
  committed_at_ = Clock::now();
  return Outcome::kCommitted;
}

void MetadataLog::propose(RaftIndex based_on) {
  assert(proposal_ && based_on == (committed_.empty() ? applied_ : 0));
  if (!group_) return;
  const Origin& origin = proposal_->origin;
  const Payload& entry = proposal_->entry;
  if (group_->leads()) return accept(origin, based_on, entry);
  if (group_->leader() == MemberId{}) return;
  std::string message = link_message(LinkMessage::kProposal);
  FieldWriter fields(message);
  visit_origin(fields, origin);
  fields(based_on);
  fields(std::string(*entry));
  links_.send_metadata(node_of(group_->leader()), std::move(message));
}

// A rejected node gets no answer. It notices the rejection when another entry is committed first.
void MetadataLog::accept(const Origin& origin, RaftIndex based_on, Payload entry) {
  assert(entry);
  if (!group_ || !group_->is_established_leader()) return;
  Origin& taken = last_taken_[origin.node];
  if (taken == origin) return;  // The proposal was sent twice.
  if (!has_turn(origin.node) || based_on != group_->last())
    return ask_for_turn(origin.node, *entry);
  if (!group_->submit(std::move(entry), milliseconds())) return;
  taken = origin;
  std::erase_if(turns_, [&origin](const Turn& turn) { return turn.node == origin.node; });
}

// Rejected nodes take turns, so that a stream of small changes cannot starve a large change.
bool MetadataLog::has_turn(NodeNumber node) {
  const Time now = Clock::now();
  std::erase_if(turns_, [&](const Turn& turn) {
    return now >= turn.until || (turn.node != self() && !nodes_.is_connected(turn.node));
  });
  return turns_.empty() || turns_.front().node == node;
}

void MetadataLog::ask_for_turn(NodeNumber node, std::string_view entry) {
  const auto is_it = [node](const Turn& turn) { return turn.node == node; };
  if (std::ranges::none_of(turns_, is_it))
    turns_.push_back({node, Clock::now() + length_of_turn(entry)});
}

// Gives up this node's turn, which would keep all other nodes waiting.
void MetadataLog::pass() {
  assert(!proposal_);
  if (!std::exchange(may_have_turn_, false)) return;
  std::erase_if(turns_, [this](const Turn& turn) { return turn.node == self(); });
  tell_all(link_message(LinkMessage::kPass));
}

// --- committed changes ---------------------------------------------------------------------------

std::optional<ChangeLog::News> MetadataLog::next() {
  if (auto located = locations_.take_changes()) return News{std::move(*located), 0, true};
  if (committed_.empty()) return std::nullopt;
  last_ = std::move(committed_.front());
  committed_.pop_front();
  FieldReader fields(*last_.payload);
  Origin origin;
  RaftIndex index = 0;
  std::string bytes;
  if (last_.is_snapshot) {
    fields(index);
    runs_.saw_snapshot(Clock::now());
  } else {
    visit_origin(fields, origin);
    runs_.saw(origin.node, origin.incarnation, Clock::now());
  }
  fields(bytes);
  StoredQueueId last_queue{};
  if (last_.is_snapshot && fields.left() != 0) fields(last_queue);  // Version 0.2.0 omits it.
  auto changes = decode_changes(bytes);
  if (!fields.ok() || !changes) {
    log::critical(Category::kDefault,
                  "a change in the metadata log cannot be decoded: run the newer program");
    std::abort();
  }
  const auto incarnation = last_.is_snapshot ? std::nullopt : std::optional(origin.incarnation);
  for (Change& change : *changes) {
    if (auto* put = std::get_if<QueuePut>(&change)) locations_.locate(*put, incarnation);
  }
  if (last_.is_snapshot) {
    *changes = difference(everything_in(catalog_), *changes);
    locations_.ask_all();
  }
  in_shards_ = last_.index;
  return News{std::move(*changes), last_.index, false, last_queue};
}

void MetadataLog::refused() {
  assert(committed_.empty() || committed_.front().index > last_.index);
  committed_.push_front(last_);
  was_refused_ = true;
  entry_ = 0;
  pass();
}

void MetadataLog::published(StoredQueueId last_queue) {
  last_queue_ = last_queue;
  // A refused attempt may have used up a location that is newer than the one in its entry.
  if (std::exchange(was_refused_, false)) locations_.ask_all();
  tell_nodes();
  if (std::exchange(told_applied_, in_shards_) == in_shards_) return;
  std::string message = link_message(LinkMessage::kApplied);
  FieldWriter fields(message);
  fields(in_shards_);
  tell_all(message);
}

bool MetadataLog::is_everywhere() const {
  if (entry_ == 0 || Clock::now() >= committed_at_ + kWaitForOthers) return true;
  return std::ranges::all_of(applied_by_, [this](const auto& each) {
    return each.second >= entry_ || each.second + kFarBehind < entry_;
  });
}

void MetadataLog::work() {
  assert(!proposal_);
  tell_nodes();
  process();
  tell_node_list();
  send_snapshots();
  locations_.work();
  const NodeStates states = node_states();
  for (const auto& [number, node] : catalog_.nodes())
    gone_.at(static_cast<std::size_t>(number)) = states.of(number) == NodeState::kGone;
}

std::optional<ChangeLog::Time> MetadataLog::next_call() const {
  const Time tick = next_tick();
  if (proposal_) return std::min({tick, proposal_->again_at, proposal_->give_up_at});
  const Time next = std::min(tick, locations_.next_work().value_or(tick));
  return is_everywhere() ? next : std::min(next, committed_at_ + kWaitForOthers);
}

void MetadataLog::send_declaration(NodeNumber to, const std::string& message) {
  links_.send_metadata(to, link_message(LinkMessage::kDeclaration, message));
}

void MetadataLog::tell_all(const std::string& message) {
  for (const NodeNumber node : nodes_.connected_nodes()) links_.send_metadata(node, message);
}

NodeStates MetadataLog::node_states() const {
  NodeStates states;
  states.set_versions(version_);
  for (const auto& [number, node] : catalog_.nodes()) {
    if (number != self()) states.set(number, nodes_.state_of(number, Clock::now()));
  }
  return states;
}

}  // namespace coney
