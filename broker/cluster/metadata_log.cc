#include "broker/cluster/metadata_log.h"

#include <algorithm>
#include <cassert>
#include <random>
#include <stdexcept>

#include "broker/log/log.h"
#include "broker/replication/group_coding.h"
#include "broker/slot_fields.h"
#include "broker/topology/snapshot.h"
#include "broker/topology/stored_changes.h"

namespace coney {
namespace {

using namespace std::chrono_literals;
using log::Category;

// What nodes say to each other here. Never given to another.
enum class Kind : std::uint8_t {
  kRaft = 1,
  kProposal,
  kPass,     // it does not need its turn
  kApplied,  // up to this entry its shards have all
  kPlaces,   // of its queues, and the nodes that it has links to
  kAskPlaces,
  kRestoreGuard,
  kClusterVersion,
  kNodeList,
};

constexpr auto kPatience = 10s;        // of who changes something
constexpr auto kProposeAgain = 100ms;  // unless something comes
constexpr auto kLongestTurn = 10s;
constexpr auto kWaitForOthers = 500ms;  // to apply what is answered
constexpr auto kAwayAfter = 3s;
constexpr auto kStaleAfter = 5s;
constexpr auto kAskAgain = 250ms;
constexpr auto kRestart = 1s;  // of the group, after its disk has failed
constexpr RaftIndex kFarBehind = 1'000;
constexpr std::uint64_t kMostRecords = 10'000;

const Payload kStateToCome = std::make_shared<const std::string>();

std::string begin(Kind kind) {
  return std::string(1, static_cast<char>(kind));
}

void visit_origin(auto& fields, auto& origin) {
  fields(origin.node);
  fields(origin.run);
  fields(origin.number);
}

// Ids of this node's queues and connections are those of no node.
template <typename Tag>
void make_local(SlotId<Tag>& id) {
  if (id.valid()) id.shard = shard_of(NodeNumber{}, static_cast<std::uint16_t>(id.shard) & 0xFF);
}

}  // namespace

MetadataLog::MetadataLog(MemberStore& store, const Catalog& catalog, MetadataLinks& links,
                         std::uint64_t last_entry, std::function<void()> wake,
                         std::chrono::seconds gone_after)
    : store_(store),
      catalog_(catalog),
      links_(links),
      wake_(std::move(wake)),
      gone_after_(gone_after),
      guard_(store,
             [&links](NodeNumber to, const std::string& message) {
               links.send_metadata(to, begin(Kind::kRestoreGuard) + message);
             }),
      applied_(last_entry) {
  assert(store.identity().cluster != 0);
  restart_at_ = started_;
}

Milliseconds MetadataLog::milliseconds() const {
  return static_cast<Milliseconds>((Clock::now() - started_) / 1ms) + 1;
}

// --- what comes from others ----------------------------------------------------------------------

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

void MetadataLog::push(Event event) {
  event.came_at = Clock::now();
  {
    std::lock_guard lock(mutex_);
    events_.push_back(std::move(event));
  }
  event_came_.notify_one();
  wake_();
}

void MetadataLog::wait_until(Time until) {
  until = std::min(until, next_tick());
  {
    std::unique_lock lock(mutex_);
    event_came_.wait_until(lock, until, [this] { return !events_.empty(); });
  }
  process();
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
  note_leader();
}

void MetadataLog::note_leader() {
  if (!group_) return;
  // Nothing can change without a node that is the only member, however long this thread is busy.
  if (group_->members().size() == 1 && group_->leads()) {
    return current_until_.store(Time::max(), std::memory_order_relaxed);
  }
  if (current_until_.load(std::memory_order_relaxed) == Time::max()) {
    current_until_.store(Clock::now() + kStaleAfter, std::memory_order_relaxed);
  }
  if (group_->leads_alone(milliseconds())) hear({Clock::now(), applied_});
  const RaftIndex in_catalog = committed_.empty() ? applied_ : committed_.front().index - 1;
  if (!heard_ || heard_->commit > in_catalog) return;
  const Time until = current_until_.load(std::memory_order_relaxed);
  current_until_.store(std::max(until, heard_->at + kStaleAfter), std::memory_order_relaxed);
  heard_.reset();
}

// An older word is kept until it is reached, or a busy leader would always be ahead.
void MetadataLog::hear(Heard heard) {
  if (!heard_ || heard.commit <= heard_->commit) heard_ = heard;
}

void MetadataLog::handle(Event& event) {
  assert(event.node != self());
  Peer& peer = peers_[event.node];
  if (event.kind == Event::Kind::kMessage) {
    if (peer.connected) handle_message(peer, event);
    return;
  }
  peer.has_ended = event.kind == Event::Kind::kEnded && !peer.connected;
  if (event.kind == Event::Kind::kEnded) return;
  peer.connected = event.kind == Event::Kind::kConnected;
  peer.applied = 0;
  peer.places.clear();
  peer.reaches.reset();
  peer.moved = peer.lost = true;
  if (!peer.connected) {
    peer.lost_at = Clock::now();
    return guard_.disconnected(event.node);
  }
  guard_.connected(event.node, event.greeting.member);
  peer.member = event.greeting.member;
  peer.run = event.greeting.run;
  peer.lost_at.reset();
  peers_lack_nodes_ = true;
  links_.send_metadata(event.node, begin(Kind::kAskPlaces));
  version_.connected(event.node, event.greeting.version);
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
  std::string message = begin(Kind::kClusterVersion);
  FieldWriter fields(message);
  fields(version_.get());
  links_.send_metadata(to, message);
}

void MetadataLog::handle_message(Peer& peer, const Event& event) {
  assert(peer.connected);
  const NodeNumber node = event.node;
  const std::string_view message = event.message;
  if (message.empty()) return;
  const auto kind = static_cast<Kind>(message[0]);
  FieldReader fields(message.substr(1));
  std::uint64_t number = 0;
  switch (kind) {
    case Kind::kRaft:
      if (auto received = decode_raft_message(message.substr(1))) {
        receive_raft(node, std::move(*received), event.came_at);
      }
      break;
    case Kind::kRestoreGuard:
      guard_.receive(node, message.substr(1), Clock::now());
      break;
    case Kind::kClusterVersion:
      fields(number);
      version_.told(number);
      break;
    case Kind::kNodeList:
      if (auto list = decode_node_list(message.substr(1))) {
        newer_nodes_.told(std::move(*list), Clock::now());
      }
      break;
    case Kind::kProposal: {
      Origin origin;
      std::string entry;
      visit_origin(fields, origin);
      fields(number);
      fields(entry);
      if (fields.ok())
        accept(origin, number, std::make_shared<const std::string>(std::move(entry)));
      break;
    }
    case Kind::kPass:
      std::erase_if(turns_, [node](const Turn& turn) { return turn.node == node; });
      break;
    case Kind::kApplied:
      fields(number);
      peer.applied = std::max(peer.applied, number);
      break;
    case Kind::kPlaces:
      fields(number);
      for (; number != 0 && fields.ok() && fields.left() != 0; --number) {
        StoredQueueId queue{};
        QueueId id;
        fields(queue);
        read_slot(fields, node, id);
        peer.places[queue] = id;
      }
      peer.moved = true;
      peer.reaches.emplace();
      while (fields.ok() && fields.left() != 0) {
        NodeNumber other{};
        fields(other);
        peer.reaches->insert(other);
      }
      break;
    case Kind::kAskPlaces:
      asked_places_.insert(node);
      break;
    default:
      break;  // of a newer version
  }
}

// --- the group -----------------------------------------------------------------------------------

void MetadataLog::receive_raft(NodeNumber node, RaftMessage message, Time came_at) {
  if (message.kind == kEngineAppend || message.kind == kEngineInstall) {
    guard_.heard_leader(came_at);
  }
  if (!group_ || !guard_.trusts(node)) return;
  // A heartbeat that overtakes entries does not say how far the leader is.
  if (message.kind == kEngineAppend && !message.overtakes && message.term >= group_->term()) {
    hear({came_at, message.commit});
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

// Without records it is new here: who founds the cluster begins, all others are sent what there is.
void MetadataLog::restart_group() {
  restart_at_.reset();
  auto start = store_.load();
  if (!start) {
    log::error(Category::kStorage, "{}", start.error().message);
    restart_at_ = Clock::now() + kRestart;
    return;
  }
  const bool is_new = !start->has_value();
  const bool founds = is_new && store_.nodes().empty();
  start_group(founds ? found() : start->value_or(GroupStart{}), is_new);
}

// Behind what the node has had before there was a cluster, so that others are sent that too. The
// engine sends no state of index 1.
GroupStart MetadataLog::found() const {
  const RaftIndex first = applied_ + 2;
  GroupStart start;
  start.term = 1;
  start.commit = first;
  start.snapshot = {first, 1, first, {{store_.identity().member, true}}, nullptr};
  return start;
}

// Of two nodes the other is gone for good: together they were the majority, so this one has all
// that was committed.
void MetadataLog::go_on_without(NodeNumber node) {
  const MemberId own = store_.identity().member;
  const auto is_ours = [&](const Member& member) {
    return !member.votes || member.id == own || node_of(member.id) == node;
  };
  if (!group_ || !std::ranges::all_of(group_->members(), is_ours)) return;
  auto stored = store_.load();
  if (!stored || !stored->has_value()) return;
  log::notice(Category::kDefault, "the node goes on alone");
  GroupStart start = std::move(**stored);
  const Members alone{{own, true}};
  start.snapshot.members = alone;
  for (RaftEntry& entry : start.entries) {
    if (entry.kind == RaftEntry::Kind::kMembers) entry.payload = encode_members(alone);
  }
  compacting_ = true;  // in place of what is there
  start_group(std::move(start), true);
}

void MetadataLog::start_group(GroupStart start, bool is_new) {
  assert(!restart_at_);
  // What this node's catalog has needs no state of the group's own.
  if (!start.snapshot.state) applied_ = std::max(applied_, start.snapshot.index);
  // A new member takes the leader's state, whatever the definitions of the former one say.
  if (start.snapshot.index == 0) applied_ = 0;
  records_ = 0;
  kept_records_ = start.entries.size();
  const MemberId member = store_.identity().member;
  RaftOptions options;
  options.seed = static_cast<unsigned>(static_cast<std::uint64_t>(member) >> 8);
  GroupMachine& machine = *this;
  group_ = std::make_unique<RaftGroup>(member, options, machine, std::move(start), milliseconds());
  if (is_new) group_->checkpoint(milliseconds());
  carry_out();
}

// Who has made an entry waits for it.
void MetadataLog::carry_out() {
  write_records();
  if (!group_ || !group_->leads()) return;
  group_->tell_commit(milliseconds());
  write_records();
}

// Records are on disk before anything is said that depends on them.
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
  if (message.kind == kEngineInstall) return states_.push_back(std::move(message));
  links_.send_metadata(node_of(message.to), begin(Kind::kRaft) + encode_raft_message(message));
}

void MetadataLog::look_after_members() {
  assert(group_);
  if (!group_->leads()) return;
  std::vector<MemberId> members;
  const std::vector<MemberId>& lost = store_.lost();
  for (const auto& [number, node] : told_nodes_) {
    if (std::ranges::find(lost, node->member) == lost.end()) members.push_back(node->member);
  }
  if (!members.empty()) group_->change_members(members, milliseconds());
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
  for (auto& [number, peer] : peers_) {
    if (told_nodes_.contains(number)) continue;
    peer.lost_at.reset();  // The number may be given to another node.
    peer.has_ended = false;
  }
  for (const auto& [number, node] : told_nodes_) {
    if (number == self()) continue;
    Peer& peer = peers_[number];
    if (!peer.connected && !peer.lost_at) peer.lost_at = Clock::now();
  }
}

// Maintenance changes nothing about links.
std::vector<NodeRecord> MetadataLog::linked_nodes() const {
  std::vector<NodeRecord> nodes;
  for (const auto& [number, node] : told_nodes_)
    nodes.push_back({number, node->name, node->member});
  return nodes;
}

void MetadataLog::tell_node_list() {
  if (!committed_.empty() || guard_.is_outdated()) return;
  if (!std::exchange(peers_lack_nodes_, false)) return;
  tell_all(begin(Kind::kNodeList) + encode_node_list({applied_, linked_nodes()}));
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

// The catalog may be in the middle of something: it is filled in when the message is sent.
Payload MetadataLog::state() const {
  return kStateToCome;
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

void MetadataLog::send_states() {
  if (states_.empty() || !committed_.empty()) return;
  std::string state;
  FieldWriter fields(state);
  fields(applied_);
  fields(encode_changes(everything_in(catalog_)));
  const auto payload = std::make_shared<const std::string>(std::move(state));
  for (RaftMessage& message : std::exchange(states_, {})) {
    message.state = payload;
    links_.send_metadata(node_of(message.to), begin(Kind::kRaft) + encode_raft_message(message));
  }
}

// The database has what was applied.
void MetadataLog::compact() {
  if (!group_ || kept_records_ < kMostRecords || !committed_.empty()) return;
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

// --- changes of this node ------------------------------------------------------------------------

bool MetadataLog::reaches_majority() const {
  if (!group_ || guard_.is_outdated()) return false;
  std::size_t voters = 0, reached = 0;
  for (const Member& member : group_->members()) {
    if (!member.votes) continue;
    ++voters;
    const auto peer = peers_.find(node_of(member.id));
    const bool is_there = peer != peers_.end() && peer->second.connected;
    reached += member.id == store_.identity().member || is_there ? 1 : 0;
  }
  return reached > voters / 2;
}

// The first of a run makes an entry in any case: then this node has all that there was.
ChangeLog::Outcome MetadataLog::commit(const Changes& changes) {
  entry_ = 0;
  process();
  if (changes.empty() && up_to_date_ && !requires_entry_) {
    if (std::exchange(was_late_, false)) pass();
    return Outcome::kCommitted;
  }
  if (!committed_.empty()) return Outcome::kStale;
  const Origin origin{self(), store_.identity().run, ++proposals_};
  std::string entry;
  FieldWriter fields(entry);
  visit_origin(fields, origin);
  fields(encode_changes(changes));
  proposal_ = {origin, std::make_shared<const std::string>(std::move(entry))};

  const Time give_up = Clock::now() + kPatience;
  Time again = Clock::now();
  RaftIndex based_on = 0;
  while (committed_.empty()) {
    const Time now = Clock::now();
    if (!reaches_majority()) {
      for (const Change& change : changes) {
        if (const auto* gone = std::get_if<NodeRemoved>(&change)) go_on_without(gone->number);
      }
    }
    if (!reaches_majority() || now >= give_up) return Outcome::kNoMajority;
    if (now >= again || based_on != applied_) {
      based_on = applied_;
      again = now + kProposeAgain;
      propose();
      carry_out();
      continue;  // where this node is alone it has been committed
    }
    wait_until(again);
  }
  assert(committed_.front().index <= applied_);
  Origin first;
  FieldReader came(*committed_.front().payload);
  if (!committed_.front().is_state) visit_origin(came, first);
  if (first != origin) {
    was_late_ = true;
    return Outcome::kStale;
  }
  last_ = std::move(committed_.front());
  committed_.pop_front();
  if (std::exchange(was_late_, false)) pass();
  up_to_date_ = true;
  guard_.caught_up(Clock::now());
  if (!is_current()) current_until_.store(Clock::now() + kStaleAfter, std::memory_order_relaxed);
  entry_ = in_shards_ = last_.index;
  committed_at_ = Clock::now();
  return Outcome::kCommitted;
}

void MetadataLog::propose() {
  assert(proposal_ && committed_.empty());
  if (!group_) return;
  const auto& [origin, entry] = *proposal_;
  if (group_->leads()) return accept(origin, applied_, entry);
  if (group_->leader() == MemberId{}) return;
  std::string message = begin(Kind::kProposal);
  FieldWriter fields(message);
  visit_origin(fields, origin);
  fields(applied_);
  fields(std::string(*entry));
  links_.send_metadata(node_of(group_->leader()), std::move(message));
}

// Who is refused learns it by the entry that came in between.
void MetadataLog::accept(const Origin& origin, RaftIndex based_on, Payload entry) {
  assert(entry);
  if (!group_ || !group_->leads_surely()) return;
  Origin& taken = last_taken_[origin.node];
  if (taken == origin) return;  // it was sent twice
  if (!has_turn(origin.node) || based_on != group_->last()) return ask_for_turn(origin.node);
  if (!group_->submit(std::move(entry), milliseconds())) return;
  taken = origin;
  std::erase_if(turns_, [&origin](const Turn& turn) { return turn.node == origin.node; });
}

// Large changes would never get through between many small ones.
bool MetadataLog::has_turn(NodeNumber node) {
  const Time now = Clock::now();
  std::erase_if(turns_, [&](const Turn& turn) {
    return now >= turn.until || (turn.node != self() && !peers_[turn.node].connected);
  });
  return turns_.empty() || turns_.front().node == node;
}

void MetadataLog::ask_for_turn(NodeNumber node) {
  const auto is_it = [node](const Turn& turn) { return turn.node == node; };
  if (std::ranges::none_of(turns_, is_it)) turns_.push_back({node, Clock::now() + kLongestTurn});
}

void MetadataLog::pass() {
  assert(!was_late_);
  std::erase_if(turns_, [this](const Turn& turn) { return turn.node == self(); });
  tell_all(begin(Kind::kPass));
}

// --- changes of all ------------------------------------------------------------------------------

std::optional<ChangeLog::News> MetadataLog::next() {
  if (!moved_.empty()) {
    News moved{std::move(moved_.front()), 0, true};
    moved_.pop_front();
    return moved;
  }
  if (committed_.empty()) return std::nullopt;
  last_ = std::move(committed_.front());
  committed_.pop_front();
  FieldReader fields(*last_.payload);
  Origin origin;
  RaftIndex index = 0;
  std::string bytes;
  if (last_.is_state) {
    fields(index);
  } else {
    visit_origin(fields, origin);
  }
  fields(bytes);
  auto changes = decode_changes(bytes);
  if (!fields.ok() || !changes) {
    log::critical(Category::kDefault,
                  "a change of the cluster cannot be read: run the newer program");
    std::abort();
  }
  for (Change& change : *changes) {
    if (auto* put = std::get_if<QueuePut>(&change)) place(*put, origin, last_.is_state);
  }
  if (last_.is_state) {
    *changes = difference(everything_in(catalog_), *changes);
    for (auto& [node, peer] : peers_) {
      if (peer.connected) links_.send_metadata(node, begin(Kind::kAskPlaces));
    }
  }
  in_shards_ = last_.index;
  return News{std::move(*changes), last_.index};
}

void MetadataLog::refused() {
  assert(committed_.empty() || committed_.front().index > last_.index);
  committed_.push_front(last_);
  entry_ = 0;
}

void MetadataLog::published() {
  tell_nodes();
  if (std::exchange(told_applied_, in_shards_) == in_shards_) return;
  std::string message = begin(Kind::kApplied);
  FieldWriter fields(message);
  fields(in_shards_);
  tell_all(message);
}

bool MetadataLog::is_everywhere() {
  if (entry_ == 0 || Clock::now() >= committed_at_ + kWaitForOthers) return true;
  return std::ranges::all_of(peers_, [this](const auto& each) {
    const Peer& peer = each.second;
    return !peer.connected || peer.applied >= entry_ || peer.applied + kFarBehind < entry_;
  });
}

void MetadataLog::wait() {
  wait_until(committed_at_ + kWaitForOthers);
}

std::optional<ChangeLog::Time> MetadataLog::work() {
  tell_nodes();
  process();
  tell_node_list();
  send_states();
  compact();
  move_queues();
  for (const NodeNumber node : std::exchange(asked_places_, {})) tell_places(node);
  ask_for_places();
  return ask_again_at_ ? std::min(next_tick(), *ask_again_at_) : next_tick();
}

void MetadataLog::tell_all(const std::string& message) {
  for (const auto& [node, peer] : peers_) {
    if (peer.connected) links_.send_metadata(node, message);
  }
}

// --- where queues are ----------------------------------------------------------------------------

// An id holds for one run of the queue's home. What this node has given out before it was refused
// is given out anew, and told.
void MetadataLog::place(QueuePut& put, const Origin& origin, bool is_state) {
  if (!put.members.empty()) return;  // each node has it
  if (put.home == self()) {
    make_local(put.owner);
    put.id = {};
    for (const auto& [node, peer] : peers_) asked_places_.insert(node);
    return;
  }
  Peer& home = peers_[put.home];
  if (is_state || !home.connected || home.run != origin.run) put.id = {};
  // move_queues() needs it, too.
  const auto found = home.places.find(put.stored_id);
  if (found != home.places.end()) put.id = found->second;
  if (found != home.places.end() && !home.moved) home.places.erase(found);
  if (!put.id.valid() && !ask_again_at_) ask_again_at_ = Clock::now() + kAskAgain;
}

void MetadataLog::move_queues() {
  const auto has_moved = [](const auto& each) { return each.second.moved; };
  if (std::ranges::none_of(peers_, has_moved)) return;
  Changes changes;
  for (const auto& [vhost_name, vhost] : catalog_.vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      const auto home = peers_.find(queue->home);
      if (home == peers_.end() || !home->second.moved || !queue->members.empty()) continue;
      QueueId id = home->second.lost ? QueueId{} : queue->id;
      if (auto place = home->second.places.extract(queue->stored_id)) id = place.mapped();
      if (id == queue->id) continue;
      changes.push_back(QueuePut{queue->record, id, queue->owner, queue->stored_id, false,
                                 queue->settings, queue->home, true});
    }
  }
  for (auto& [node, peer] : peers_) peer.moved = peer.lost = false;
  ask_again_at_ = Clock::now() + kAskAgain;  // when these are in the catalog
  if (!changes.empty()) moved_.push_back(std::move(changes));
}

// A home that has come back may have answered before it knew of a queue that the others knew of.
void MetadataLog::ask_for_places() {
  if (!ask_again_at_ || Clock::now() < *ask_again_at_) return;
  ask_again_at_.reset();
  std::set<NodeNumber> homes;
  for (const auto& [vhost_name, vhost] : catalog_.vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      if (!queue->id.valid()) homes.insert(queue->home);
    }
  }
  for (const NodeNumber home : homes) {
    if (!peers_[home].connected) continue;
    links_.send_metadata(home, begin(Kind::kAskPlaces));
    ask_again_at_ = Clock::now() + kAskAgain;
  }
}

void MetadataLog::tell_places(NodeNumber to) {
  assert(to != self());
  std::string places;
  FieldWriter fields(places);
  std::uint64_t count = 0;
  for (const auto& [vhost_name, vhost] : catalog_.vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      if (queue->home != self() || !queue->members.empty()) continue;
      fields(queue->stored_id);
      write_slot(fields, queue->id);
      ++count;
    }
  }
  for (const auto& [node, peer] : peers_) {
    if (peer.connected && node != to) fields(node);
  }
  std::string message = begin(Kind::kPlaces);
  FieldWriter head(message);
  head(count);
  links_.send_metadata(to, message + places);
}

// A node that another one reaches runs, and its link to this one is about to come.
bool MetadataLog::knows_all_locations() const {
  const auto has_told = [this](NodeNumber node) {
    const auto peer = peers_.find(node);
    return peer != peers_.end() && peer->second.reaches && !peer->second.moved;
  };
  return moved_.empty() && std::ranges::all_of(peers_, [&](const auto& each) {
           const auto& [node, peer] = each;
           return !peer.connected ||
                  (has_told(node) && std::ranges::all_of(*peer.reaches, has_told));
         });
}

// --- whether nodes run ---------------------------------------------------------------------------

NodeStates MetadataLog::node_states() const {
  NodeStates states;
  states.set_cluster_version(version_.get());
  for (const auto& [number, node] : catalog_.nodes()) {
    if (number == self()) continue;
    const auto peer = peers_.find(number);
    states.set(number, peer == peers_.end() ? NodeState::kSilent : state_of(peer->second));
  }
  return states;
}

NodeState MetadataLog::state_of(const Peer& peer) const {
  if (peer.connected) return NodeState::kRunning;
  const auto silence = Clock::now() - peer.lost_at.value_or(Clock::now());
  if (silence < kAwayAfter) return NodeState::kSilent;
  return peer.has_ended || silence >= gone_after_ ? NodeState::kGone : NodeState::kAway;
}

}  // namespace coney
