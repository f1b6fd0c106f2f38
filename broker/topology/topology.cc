#include "broker/topology/topology.h"

#include <algorithm>
#include <cassert>
#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>

#include "broker/base/log/log.h"
#include "broker/model/arguments/resource_text.h"
#include "broker/topology/commands.h"
#include "broker/topology/definitions_import.h"
#include "broker/topology/initial_state.h"
#include "broker/topology/remote_declarations.h"
#include "broker/topology/topology_state.h"
#include "persistence/thread_name.h"

namespace coney {

namespace {

constexpr std::chrono::seconds kTryAgain{1};
constexpr std::chrono::seconds kReconcileAgain{5};
constexpr std::chrono::seconds kLongestInLine{15};

bool has_missed_deadline(const TopologyCommand& command) {
  const auto* deletion = std::get_if<DeleteQueue>(&command);
  return deletion && deletion->deadline && ChangeLog::Clock::now() > *deletion->deadline;
}

std::optional<ProtocolError> check_agreement(const TopologyCommand& command, const Catalog& catalog,
                                             const ChangeLog& log) {
  const auto* deletion = std::get_if<DeleteQueue>(&command);
  if (!deletion || !deletion->asked_at) return std::nullopt;
  const Vhost* vhost = catalog.find_vhost(deletion->vhost);
  const CatalogQueue* queue = vhost ? vhost->find_queue(deletion->name) : nullptr;
  if (!queue || queue->stored_id != deletion->id || !queue->members.empty() ||
      !log.may_have_restarted(queue->home, *deletion->asked_at)) {
    return std::nullopt;
  }
  return connection_error(ReplyCode::kInternalError,
                          "the deletion of " + queue_text(deletion->name, deletion->vhost) +
                              " has failed, because its node may have restarted meanwhile");
}

}  // namespace

class Topology::Thread {
 public:
  Thread(std::unique_ptr<DefinitionStore> store, unsigned shards, TopologySink& sink)
      : state_(std::move(store), shards), sink_(sink), remote_(state_, shards) {}
  ~Thread() { stop(); }

  TopologyState& state() { return state_; }
  void set_change_log(ChangeLog& log) { log_ = &log; }
  void set_node(AddNode node) { node_ = std::move(node); }

  void start();
  void stop();
  struct Submitted {
    ConnectionId reply_to;
    TopologyCommand command;
    std::shared_ptr<CommandChain> chain{};  // may be null
    Then then{};                            // in place of reply_to
    ActorPtr actor;
    bool is_alone = false;  // Its batch has failed, and it gets a transaction of its own.
    bool may_wait = true;   // False: its batch has waited for a majority in vain.
    // See RemoteDeclarations: it has chosen a home for this command's queue, or has sent the
    // command.
    bool is_placed = false;
    std::optional<std::uint64_t> valid_until{};
    ChangeLog::Time since = ChangeLog::Clock::now();
  };
  void submit(Submitted submitted);
  void wake();
  // Before start(), on the calling thread: what `fill` applies, all or nothing.
  std::optional<std::string> prepare(const std::function<std::optional<std::string>()>& fill);
  bool catch_up();
  bool finds_all_queues();
  void publish();

 private:
  // Commands that have been executed on the catalog, until the log has taken or refused them.
  struct Transaction {
    // Is called again, on the newer catalog, whenever another node was quicker.
    std::function<void()> execute;
    std::function<void(std::optional<ProtocolError>)> then;
    ChangeLog::Terms terms{};
    std::optional<ChangeLog::Time> stale_since{};
  };
  // The commands that are being executed, or whose answers wait for the other nodes.
  struct Batch {
    std::vector<Submitted> commands;
    std::vector<TopologyAnswer> answers;
    std::vector<QueueId> retired;
  };

  void run();
  bool is_stopping();
  bool retries_postponed() { return !postponed_.empty() && !(has_timed_out_ && is_stopping()); }
  bool step();
  void take_remote_requests();
  bool is_overdue(const Submitted& one) const;
  bool needs_home(const Submitted& one) const;
  bool awaits_silent_node(const Submitted& one);
  bool awaits_home();
  bool wait();
  void wait_until(std::unique_lock<std::mutex>& lock, std::optional<ChangeLog::Time> until,
                  const std::function<bool()>& has_work);
  void await_transaction();
  std::optional<ProtocolError> commit_and_wait(std::function<void()> execute);
  void reconcile();
  void begin_batch();
  void end_batch(std::optional<ProtocolError> failed);
  void send_answers();
  static bool needs_current_definitions(const Submitted& one);
  static bool is_atomic(const Submitted& one);
  static ProtocolError not_stored(const StorageError& failed);
  void begin(Transaction transaction);
  ChangeLog::Outcome attempt();
  ChangeLog::Outcome attempt_again();
  void advance(ChangeLog::Outcome outcome);
  void audit(AuditEvent event, bool is_committed);
  bool apply_news();
  std::optional<StorageError> apply(ChangeLog::News& news);
  void tell_owner(const QueueRemoved& removed);
  void postpone(const Submitted& one);
  ProtocolError about(const TopologyCommand& command, ProtocolError failed) const;
  TopologyAnswer execute_one(const Submitted& one);
  void fail_chain(CommandChain* chain);
  void forgive_chains();
  std::vector<QueueId> hand_out();
  void finish();

  TopologyState state_;  // of the thread while it runs
  TopologySink& sink_;
  RemoteDeclarations remote_;
  AddNode node_;                // this one, in a cluster
  bool has_lagged_ = false;     // The last transaction has failed because it was always stale.
  bool has_caught_up_ = false;  // Until then the owners of queues are those of an earlier run.
  LocalChangeLog alone_;
  ChangeLog* log_ = &alone_;
  std::vector<CommandChain*> failed_chains_;  // by commands that are not committed yet
  std::deque<Submitted> waiting_;
  std::optional<Transaction> open_;
  std::optional<Batch> batch_;
  bool has_timed_out_ = false;  // The last transaction has found no majority.
  std::vector<Submitted> postponed_;
  ChangeLog::Time try_again_at_{};
  // What the last pass of reconcile() has seen.
  struct Reconciled {
    NodeStates nodes;
    std::uint64_t catalog_version = 0;
    ChangeLog::Time time{};
  };
  std::optional<Reconciled> reconciled_;

  std::mutex mutex_;
  std::condition_variable wakeup_;
  std::vector<Submitted> submitted_;  // guarded by mutex_
  bool stopping_ = false;             // guarded by mutex_
  bool woken_ = false;                // guarded by mutex_
  std::thread thread_;
};

void Topology::Thread::start() {
  thread_ = std::thread([this] { run(); });
}

void Topology::Thread::stop() {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wakeup_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void Topology::Thread::submit(Submitted submitted) {
  {
    std::lock_guard lock(mutex_);
    submitted_.push_back(std::move(submitted));
  }
  wakeup_.notify_one();
}

std::optional<std::string> Topology::Thread::prepare(
    const std::function<std::optional<std::string>()>& fill) {
  std::optional<std::string> fault;
  const auto failed = commit_and_wait([&] {
    fault = fill();
    if (fault) state_.rollback();
  });
  finish();
  return failed && !fault ? failed->text : fault;
}

bool Topology::Thread::catch_up() {
  log_->work();
  apply_news();
  const auto failed = commit_and_wait([this] {
    execute(state_, EndRun{state_.self()});
    execute(state_, node_);
    state_.review_replicas();
  });
  finish();
  has_caught_up_ = !failed;
  return has_caught_up_;
}

bool Topology::Thread::is_stopping() {
  std::lock_guard lock(mutex_);
  return stopping_;
}

bool Topology::Thread::finds_all_queues() {
  log_->work();
  if (apply_news()) reconcile();
  await_transaction();
  return log_->knows_all_locations();
}

void Topology::Thread::publish() {
  Changes changes = state_.take_changes();
  if (!changes.empty()) sink_.publish(share(CatalogUpdate{std::move(changes), state_.catalog()}));
  if (auto events = state_.take_events(); !events.empty()) sink_.announce(events);
}

void Topology::Thread::wake() {
  {
    std::lock_guard lock(mutex_);
    woken_ = true;
  }
  wakeup_.notify_one();
}

// Before start(), the thread that starts the node has nothing else to do.
std::optional<ProtocolError> Topology::Thread::commit_and_wait(std::function<void()> execute) {
  std::optional<ProtocolError> failure;
  begin({std::move(execute), [&failure](auto failed) { failure = std::move(failed); }});
  await_transaction();
  return failure;
}

void Topology::Thread::await_transaction() {
  while (open_) {
    std::unique_lock lock(mutex_);
    wait_until(lock, log_->next_call(), [this] { return woken_; });
    lock.unlock();
    advance(log_->poll());
  }
}

void Topology::Thread::run() {
  name_this_thread("topology");
  do {
    while (step()) {
    }
  } while (wait());
  if (const auto failed = state_.store_deferred()) not_stored(*failed);
}

// One transaction is open at a time, and its answers leave before the next one begins. Returns
// whether there may be more to do at once.
bool Topology::Thread::step() {
  if (open_) advance(log_->poll());
  if (open_) return false;
  if (batch_ && log_->is_everywhere()) send_answers();
  log_->work();
  const bool is_current = apply_news();
  if (log_->wants_compaction() && !state_.store_deferred()) log_->compact();
  // A client that gets an answer may go on with another node.
  if (batch_ && is_current && !log_->is_everywhere()) return false;
  if (batch_) send_answers();
  // Without a majority, these two would take turns at waiting, and the thread would never end.
  if (is_current && !is_stopping()) reconcile();
  if (open_) return false;
  if (ChangeLog::Clock::now() >= try_again_at_ && retries_postponed()) {
    std::ranges::move(std::exchange(postponed_, {}), std::back_inserter(waiting_));
    // If each step is slow, these are always due, and the thread never gets to wait().
    std::lock_guard lock(mutex_);
    std::ranges::move(std::exchange(submitted_, {}), std::back_inserter(waiting_));
  }
  take_remote_requests();
  if (waiting_.empty() || awaits_home()) return false;
  begin_batch();
  return !open_;
}

// They go first, because the other node may be the home that this node is waiting for. Without a
// majority they must not keep this node's own commands waiting.
void Topology::Thread::take_remote_requests() {
  for (RemoteDeclarations::Request& request : remote_.work(*log_)) {
    waiting_.push_front({.command = std::move(request.command),
                         .then = std::move(request.then),
                         .actor = share(std::move(request.actor)),
                         .is_alone = true,
                         .may_wait = !has_timed_out_ || waiting_.empty(),
                         .is_placed = true,
                         .valid_until = request.valid_until});
  }
}

// The commands in front of it have waited for a majority in vain. If each command waited again, the
// last one would get no answer for minutes.
bool Topology::Thread::is_overdue(const Submitted& one) const {
  return has_timed_out_ && ChangeLog::Clock::now() > one.since + kLongestInLine;
}

bool Topology::Thread::needs_home(const Submitted& one) const {
  return !one.is_placed && !(one.chain && one.chain->failed) && !is_overdue(one) &&
         remote_.concerns(one.command);
}

// A client that has lost its node declares its temporary queues again at once. Within three seconds
// that node is back or away, and only then is it known whose the queue is.
bool Topology::Thread::awaits_silent_node(const Submitted& one) {
  constexpr std::chrono::seconds kLongestWait{4};
  const auto* declare = std::get_if<DeclareQueue>(&one.command);
  const Vhost* vhost = declare ? state_.catalog().find_vhost(declare->record.vhost) : nullptr;
  const CatalogQueue* queue = vhost ? vhost->find_queue(declare->record.name) : nullptr;
  return queue && !outlives_node(*queue) && queue->members.empty() &&
         state_.node_states().of(queue->home) == NodeState::kSilent &&
         ChangeLog::Clock::now() < one.since + kLongestWait && !is_stopping();
}

// The commands behind the declaration wait too, because they may refer to its queue.
bool Topology::Thread::awaits_home() {
  Submitted& next = waiting_.front();
  if (next.valid_until) return false;
  if (remote_.deadline()) return true;
  state_.set_node_states(log_->node_states());
  if (awaits_silent_node(next)) return true;
  if (!needs_home(next)) return false;
  next.is_placed = true;
  return remote_.ask(*log_, std::get<DeclareQueue>(next.command), *next.actor);
}

// This is the only place where the thread sleeps. False: stop() was called and all is done.
bool Topology::Thread::wait() {
  const bool is_busy = open_ || batch_;
  std::optional<ChangeLog::Time> until = log_->next_call();
  if (const auto due = remote_.deadline(); due && !is_busy)
    until = std::min(until.value_or(*due), *due);
  if (!is_busy && retries_postponed())
    until = std::min(until.value_or(try_again_at_), try_again_at_);
  // The time for the other nodes may have run out since step() has looked.
  if (batch_ && !open_ && log_->is_everywhere()) until = ChangeLog::Clock::now();
  const auto may_stop = [this] { return stopping_ && !remote_.deadline(); };
  std::unique_lock lock(mutex_);
  wait_until(lock, until,
             [&] { return woken_ || (!is_busy && (may_stop() || !submitted_.empty())); });
  std::ranges::move(std::exchange(submitted_, {}), std::back_inserter(waiting_));
  return !stopping_ || is_busy || !waiting_.empty();
}

void Topology::Thread::wait_until(std::unique_lock<std::mutex>& lock,
                                  std::optional<ChangeLog::Time> until,
                                  const std::function<bool()>& has_work) {
  until ? void(wakeup_.wait_until(lock, *until, has_work)) : wakeup_.wait(lock, has_work);
  woken_ = false;
}

// The metadata leader compares what is wanted with what is there, whenever a node comes or goes and
// a little after the definitions have changed. A pass that fails is simply made again.
void Topology::Thread::reconcile() {
  if (!log_->leads()) return reconciled_.reset();
  NodeStates nodes = log_->node_states();
  if (reconciled_ && reconciled_->nodes == nodes &&
      (reconciled_->catalog_version == state_.catalog().version() ||
       ChangeLog::Clock::now() < reconciled_->time + kReconcileAgain)) {
    return;
  }
  const auto review = [this] {
    for (const auto& [number, node] : state_.catalog().nodes()) {
      if (state_.node_states().of(number) == NodeState::kGone) execute(state_, EndRun{number});
    }
    state_.review_replicas();
  };
  begin({review, [this, nodes = std::move(nodes)](const std::optional<ProtocolError>& failed) {
           finish();
           const bool is_unfinished = failed || state_.has_put_off_replicas();
           reconciled_ = {nodes, is_unfinished ? 0 : state_.catalog().version(),
                          ChangeLog::Clock::now()};
           apply_news();
         }});
}

bool Topology::Thread::is_atomic(const Submitted& one) {
  const auto* command = std::get_if<AdministrationCommand>(&one.command);
  return command ? std::holds_alternative<ImportDefinitions>(*command)
                 : std::holds_alternative<AllOrNothing>(one.command);
}

// A node that is behind would answer that an object which it does not know is gone, or that a
// setting which the others have changed is still in force.
bool Topology::Thread::needs_current_definitions(const Submitted& one) {
  // A declaration that was answered with an error may have been committed all the same.
  if (std::holds_alternative<DeleteExclusiveQueues>(one.command)) return true;
  const bool promises = std::holds_alternative<AdministrationCommand>(one.command) ||
                        std::holds_alternative<CatchUp>(one.command) ||
                        std::holds_alternative<AllOrNothing>(one.command) ||
                        std::holds_alternative<SetMaintenance>(one.command) ||
                        std::holds_alternative<ChangeReplica>(one.command) ||
                        std::holds_alternative<DeleteQueue>(one.command) ||
                        std::holds_alternative<DeleteExchange>(one.command) ||
                        std::holds_alternative<Unbind>(one.command);
  return promises && (one.then || one.reply_to.valid());
}

// What the transaction applies becomes final, or nothing of it does.
void Topology::Thread::begin(Transaction transaction) {
  assert(!open_);
  open_ = std::move(transaction);
  has_lagged_ = false;
  advance(attempt());
}

ChangeLog::Outcome Topology::Thread::attempt() {
  state_.set_node_states(log_->node_states());
  state_.audit().act_for(broker_actor());
  open_->execute();
  state_.complete();
  return log_->commit(state_.changes(), open_->terms);
}

// A node with a slow disk may find newer entries at each attempt.
ChangeLog::Outcome Topology::Thread::attempt_again() {
  constexpr std::chrono::milliseconds kOverdue{500}, kHopeless{10'000};
  const ChangeLog::Time now = ChangeLog::Clock::now();
  if (!open_->stale_since) open_->stale_since = now;
  has_lagged_ = now >= *open_->stale_since + (open_->terms.may_wait ? kHopeless : kOverdue);
  if (has_lagged_) return ChangeLog::Outcome::kNoMajority;
  open_->terms.is_overdue = now >= *open_->stale_since + kOverdue;
  return attempt();
}

void Topology::Thread::advance(ChangeLog::Outcome outcome) {
  using enum ChangeLog::Outcome;
  for (; outcome == kStale; outcome = attempt_again()) {
    state_.rollback();
    if (!apply_news()) break;
  }
  if (outcome == kPending) return;
  std::vector<AuditEvent> audited = state_.audit().take();
  has_timed_out_ = outcome == kNoMajority;
  std::optional<ProtocolError> failure;
  if (outcome == kStale) {
    failure =
        connection_error(ReplyCode::kInternalError,
                         "the change could not be stored: earlier changes are not stored yet");
  } else if (outcome == kNoMajority) {
    state_.rollback();
    failure = connection_error(ReplyCode::kInternalError, "the metadata store operation timed out",
                               ErrorKind::kNoMajority);
  } else if (const auto failed = state_.commit(log_->entry())) {
    log_->refused();
    failure = not_stored(*failed);
  }
  for (AuditEvent& event : audited) audit(std::move(event), !failure);
  std::exchange(open_, std::nullopt)->then(std::move(failure));
}

// The other nodes may commit a change that has failed here, and would not know who has made it.
void Topology::Thread::audit(AuditEvent event, bool is_committed) {
  if (is_committed) {
    log_deletion(event);
  } else if (node_.name.empty() || event.actor == broker_actor()) {
    return;
  }
  event.is_confirmed = is_committed;
  sink_.audit(std::move(event));
}

// False: the database refuses them, and they will come again. A slow disk may never reach the end
// of the news, so the rest is left for the next call when clients have waited for some seconds.
bool Topology::Thread::apply_news() {
  const ChangeLog::Time until = ChangeLog::Clock::now() + std::chrono::seconds(3);
  while (auto news = log_->next()) {
    if (auto failed = apply(*news)) {
      log_->refused();
      log::error(log::Category::kStorage, "a change of another node was not stored: {}",
                 failed->message);
      return false;
    }
    finish();
    if (has_caught_up_ && ChangeLog::Clock::now() >= until) {
      wake();
      break;
    }
  }
  return true;
}

std::optional<StorageError> Topology::Thread::apply(ChangeLog::News& news) {
  if (news.last_queue > state_.last_queue_id()) {
    if (auto failed = coney::skip_queue_ids(state_, news.last_queue))
      return StorageError{StorageErrorCode::kIo, std::move(*failed)};
  }
  for (Change& change : news.changes) {
    if (const auto* removed = std::get_if<QueueRemoved>(&change)) tell_owner(*removed);
    news.is_local ? state_.apply_stored(std::move(change)) : state_.apply(std::move(change));
  }
  return news.is_local ? std::nullopt : state_.commit(news.entry);
}

// Another node removes an exclusive queue only when it has given this node up.
void Topology::Thread::tell_owner(const QueueRemoved& removed) {
  const Vhost* vhost = state_.catalog().find_vhost(removed.vhost);
  const CatalogQueue* queue = vhost ? vhost->find_queue(removed.name) : nullptr;
  if (!queue || !queue->owner.valid() || queue->home != state_.self() || !has_caught_up_) return;
  sink_.close_connection(queue->owner, "the cluster has deleted its exclusive " +
                                           queue_text(removed.name, removed.vhost) +
                                           " while this node could not be reached");
}

ProtocolError Topology::Thread::not_stored(const StorageError& failed) {
  log::error(log::Category::kStorage, "a change of the topology was not stored: {}",
             failed.message);
  return connection_error(ReplyCode::kInternalError,
                          "the change could not be stored: " + std::string(to_string(failed.code)));
}

// All waiting commands share a transaction. An atomic one has its own, which a fault takes back.
void Topology::Thread::begin_batch() {
  const auto stands_alone = [](const Submitted& one) { return one.is_alone || is_atomic(one); };
  std::vector<Submitted>& commands = batch_.emplace().commands;
  do {
    commands.push_back(std::move(waiting_.front()));
    waiting_.pop_front();
  } while (!stands_alone(commands.front()) && !waiting_.empty() &&
           !stands_alone(waiting_.front()) && !needs_home(waiting_.front()) &&
           !awaits_silent_node(waiting_.front()));
  failed_chains_.clear();
  const auto execute_all = [this] {
    batch_->answers.clear();
    forgive_chains();
    for (const Submitted& one : batch_->commands) batch_->answers.push_back(execute_one(one));
    const TopologyAnswer& first = batch_->answers.front();
    if (is_atomic(batch_->commands.front()) && (first.refused || first.error || first.existed))
      state_.rollback();
  };
  const ChangeLog::Terms terms{std::ranges::any_of(commands, needs_current_definitions),
                               commands.front().may_wait && !is_overdue(commands.front())};
  begin({execute_all, std::bind_front(&Thread::end_batch, this), terms});
}

// If the batch has failed, each command gets its own transaction. So those go through that need no
// disk and no majority, or that the disk can still take. A node that lags has no time for that.
void Topology::Thread::end_batch(std::optional<ProtocolError> failed) {
  std::vector<Submitted>& commands = batch_->commands;
  if (failed && commands.size() > 1 && !has_lagged_) {
    forgive_chains();
    for (; !commands.empty(); commands.pop_back()) {
      commands.back().is_alone = true;
      commands.back().may_wait = !has_timed_out_;
      waiting_.push_front(std::move(commands.back()));
    }
    return batch_.reset();
  }
  for (std::size_t n = 0; failed && n != commands.size(); ++n) {
    postpone(commands[n]);
    batch_->answers[n] = {.error = about(commands[n].command, *failed)};
    fail_chain(commands[n].chain.get());
  }
  batch_->retired = hand_out();
}

// What nobody waits for, such as the end of a closed connection's queues, is done once there is a
// majority again.
void Topology::Thread::postpone(const Submitted& one) {
  if (node_.name.empty() || one.then || one.reply_to.valid()) return;
  // A queue that is due asks for its deletion again and again.
  const auto* deletion = std::get_if<DeleteQueue>(&one.command);
  const auto is_same = [deletion](const Submitted& other) {
    const auto* known = std::get_if<DeleteQueue>(&other.command);
    return known && known->id == deletion->id;
  };
  if (!deletion || std::ranges::none_of(postponed_, is_same))
    postponed_.push_back({one.reply_to, one.command, one.chain, {}, one.actor});
  try_again_at_ = ChangeLog::Clock::now() + kTryAgain;
}

// In RabbitMQ's words.
ProtocolError Topology::Thread::about(const TopologyCommand& command, ProtocolError failed) const {
  const auto* declare = std::get_if<DeclareQueue>(&command);
  if (!declare || node_.name.empty()) return failed;
  failed.text = "Could not declare " + queue_text(declare->record.name, declare->record.vhost) +
                " on node '" + node_.name + "' because " + failed.text;
  return failed;
}

TopologyAnswer Topology::Thread::execute_one(const Submitted& one) {
  if (one.chain && one.chain->failed) return {.skipped = true};
  if (one.valid_until && log_->position() > *one.valid_until) return {.skipped = true};
  if (has_missed_deadline(one.command)) return {.skipped = true};
  state_.act_for(one.actor);
  TopologyAnswer answer{.error = check_agreement(one.command, state_.catalog(), *log_)};
  if (!answer.error) answer = execute(state_, one.command);
  if (one.is_placed && !one.valid_until && remote_.has_created()) answer.existed = false;
  if (answer.error) fail_chain(one.chain.get());
  return answer;
}

void Topology::Thread::fail_chain(CommandChain* chain) {
  if (!chain) return;
  chain->failed = true;
  failed_chains_.push_back(chain);
}

// They fail again when what they have done is done again.
void Topology::Thread::forgive_chains() {
  for (CommandChain* chain : std::exchange(failed_chains_, {})) chain->failed = false;
}

// Gives the committed changes to the shards, and returns the queues that they have removed.
std::vector<QueueId> Topology::Thread::hand_out() {
  std::vector<QueueId> retired = state_.take_retired();
  publish();
  log_->published(state_.last_queue_id());
  return retired;
}

// For changes that nobody waits for.
void Topology::Thread::finish() {
  for (QueueId queue : hand_out()) sink_.retire(queue);
}

void Topology::Thread::send_answers() {
  Batch batch = *std::exchange(batch_, std::nullopt);
  for (std::size_t i = 0; i < batch.commands.size(); ++i) {
    const Submitted& one = batch.commands[i];
    if (one.then) {
      one.then(std::move(batch.answers[i]));
    } else if (one.reply_to.valid()) {
      sink_.answer(one.reply_to, std::move(batch.answers[i]));
    }
  }
  for (QueueId queue : batch.retired) sink_.retire(queue);
}

Topology::Topology(std::unique_ptr<DefinitionStore> store, unsigned shards, TopologySink& sink)
    : thread_(std::make_unique<Thread>(std::move(store), shards, sink)) {}

Topology::~Topology() = default;

void Topology::join_cluster(MemberId self, std::string name, std::uint32_t first_generation,
                            bool is_alone) {
  thread_->state().join_cluster(node_of(self), first_generation);
  thread_->set_node({std::move(name), self, is_alone});
}

void Topology::wake() {
  thread_->wake();
}

void Topology::set_change_log(ChangeLog& log) {
  thread_->set_change_log(log);
}

void Topology::set_vhost_defaults(const VhostDefaults& defaults) {
  thread_->state().new_vhosts() = NewVhostRules(defaults);
}

void Topology::set_object_limits(const ObjectLimits& limits) {
  thread_->state().object_limits() = limits;
}

void Topology::set_event_vhost(std::string name) {
  thread_->state().set_event_vhost(std::move(name));
}

void Topology::set_short_backlog(std::uint32_t messages) {
  thread_->state().set_short_backlog(messages);
}

BootstrappedQueues& Topology::bootstrapped_queues() {
  return thread_->state().bootstrapped_queues();
}

void Topology::spread_leaders() {
  thread_->state().spread_leaders();
}

std::optional<std::string> Topology::load() {
  auto fault = load_stored(thread_->state());
  if (!fault) thread_->publish();
  return fault;
}

std::optional<std::string> Topology::skip_queue_ids(StoredQueueId up_to) {
  return coney::skip_queue_ids(thread_->state(), up_to);
}

std::optional<std::string> Topology::import(const Definitions& definitions) {
  ImportWarnings warnings;
  auto fault = thread_->prepare([&] {
    warnings.clear();
    return apply_definitions(thread_->state(), definitions, warnings);
  });
  if (!fault) log_warnings(warnings);
  return fault;
}

std::optional<std::string> Topology::create_defaults(const DefaultDefinitions& defaults) {
  return thread_->prepare([&] { return apply_defaults(thread_->state(), defaults); });
}

bool Topology::catch_up() {
  return thread_->catch_up();
}

bool Topology::finds_all_queues() {
  return thread_->finds_all_queues();
}

void Topology::start() {
  thread_->start();
}

void Topology::stop() {
  thread_->stop();
}

void Topology::submit(ConnectionId reply_to, TopologyCommand command,
                      std::shared_ptr<CommandChain> chain, ActorPtr actor) {
  thread_->submit({reply_to, std::move(command), std::move(chain), {}, std::move(actor)});
}

void Topology::submit(TopologyCommand command, Then then, ActorPtr actor) {
  thread_->submit({.reply_to = {},
                   .command = std::move(command),
                   .then = std::move(then),
                   .actor = std::move(actor)});
}

std::uint64_t Topology::last_entry() const {
  return thread_->state().last_entry();
}

const Catalog& Topology::catalog() const {
  return thread_->state().catalog();
}

}  // namespace coney
