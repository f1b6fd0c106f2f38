#include "broker/topology/topology.h"

#include <algorithm>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <span>
#include <thread>

#include "broker/arguments/resource_text.h"
#include "broker/log/log.h"
#include "broker/topology/commands.h"
#include "broker/topology/definitions_import.h"
#include "broker/topology/initial_state.h"
#include "broker/topology/topology_state.h"

namespace coney {

namespace {

constexpr std::chrono::seconds kTryAgain{1};
constexpr std::chrono::seconds kReconcileAgain{5};

}  // namespace

class Topology::Thread {
 public:
  Thread(std::unique_ptr<DefinitionStore> store, unsigned shards, TopologySink& sink)
      : state_(std::move(store), shards), sink_(sink) {}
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
    std::string user;
  };
  void submit(Submitted submitted);
  void wake();
  // Before start(), on the calling thread: what `fill` applies, all or nothing.
  std::optional<std::string> prepare(const std::function<std::optional<std::string>()>& fill);
  bool catch_up();
  bool finds_all_queues();
  void publish();

 private:
  void run();
  std::optional<ChangeLog::Time> look_after_log();
  void reconcile();
  void end_turn(std::vector<Submitted>& batch);
  bool wait(std::optional<ChangeLog::Time> until, std::vector<Submitted>& batch);
  void execute_batch(std::span<const Submitted> left);
  static bool needs_current_definitions(const Submitted& one);
  static bool is_import(const Submitted& one);
  void execute_import(const Submitted& one);
  static ProtocolError not_stored(const StorageError& failed);
  std::optional<ProtocolError> commit(const std::function<void()>& execute);
  bool apply_news();
  std::optional<StorageError> apply(ChangeLog::News& news);
  void tell_owner(const QueueRemoved& removed);
  void execute_all(std::span<const Submitted> batch);
  void postpone(const Submitted& one);
  ProtocolError about(const TopologyCommand& command, ProtocolError failed) const;
  TopologyAnswer execute_one(const Submitted& one);
  void fail_chain(CommandChain* chain);
  void forgive_chains();
  void finish(std::span<const Submitted> batch, std::vector<TopologyAnswer> answers);

  TopologyState state_;  // of the thread while it runs
  TopologySink& sink_;
  AddNode node_;                // this one, in a cluster
  bool has_caught_up_ = false;  // Until then the owners of queues are those of an earlier run.
  LocalChangeLog alone_;
  ChangeLog* log_ = &alone_;
  std::vector<CommandChain*> failed_chains_;  // by commands that are not committed yet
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
  const auto failed = commit([&] {
    fault = fill();
    if (fault) state_.rollback();
  });
  finish({}, {});
  return failed && !fault ? failed->text : fault;
}

bool Topology::Thread::catch_up() {
  log_->work();
  apply_news();
  const auto failed = commit([this] {
    execute(state_, EndRun{state_.self()});
    execute(state_, node_);
    state_.review_replicas();
  });
  finish({}, {});
  has_caught_up_ = !failed;
  return has_caught_up_;
}

bool Topology::Thread::finds_all_queues() {
  look_after_log();
  return log_->knows_all_locations();
}

void Topology::Thread::publish() {
  Changes changes = state_.take_changes();
  if (!changes.empty()) sink_.publish(std::make_shared<const Changes>(std::move(changes)));
  if (auto events = state_.take_events(); !events.empty()) sink_.announce(events);
}

void Topology::Thread::wake() {
  {
    std::lock_guard lock(mutex_);
    woken_ = true;
  }
  wakeup_.notify_one();
}

void Topology::Thread::run() {
  std::vector<Submitted> batch;
  while (wait(look_after_log(), batch)) end_turn(batch);
}

std::optional<ChangeLog::Time> Topology::Thread::look_after_log() {
  auto next = log_->work();
  if (apply_news()) reconcile();
  if (!postponed_.empty()) next = std::min(next.value_or(try_again_at_), try_again_at_);
  return next;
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
  const auto failed = commit([this] {
    for (const auto& [number, node] : state_.catalog().nodes()) {
      if (state_.node_states().of(number) == NodeState::kGone) execute(state_, EndRun{number});
    }
    state_.review_replicas();
  });
  finish({}, {});
  const bool is_unfinished = failed || state_.has_put_off_replicas();
  reconciled_ = {std::move(nodes), is_unfinished ? 0 : state_.catalog().version(),
                 ChangeLog::Clock::now()};
  apply_news();
}

void Topology::Thread::end_turn(std::vector<Submitted>& batch) {
  if (ChangeLog::Clock::now() >= try_again_at_) {
    std::ranges::move(std::exchange(postponed_, {}), std::back_inserter(batch));
  }
  execute_batch(batch);
}

// False: stop() was called and all that was submitted is done.
bool Topology::Thread::wait(std::optional<ChangeLog::Time> until, std::vector<Submitted>& batch) {
  std::unique_lock lock(mutex_);
  const auto has_work = [this] { return stopping_ || woken_ || !submitted_.empty(); };
  if (until) {
    wakeup_.wait_until(lock, *until, has_work);
  } else {
    wakeup_.wait(lock, has_work);
  }
  woken_ = false;
  batch = std::exchange(submitted_, {});
  return !stopping_ || !batch.empty();
}

void Topology::Thread::execute_batch(std::span<const Submitted> left) {
  while (!left.empty()) {
    auto import = std::ranges::find_if(left, is_import);
    auto before = static_cast<std::size_t>(import - left.begin());
    if (before != 0) execute_all(left.first(before));
    if (import != left.end()) execute_import(*import);
    left = left.subspan(std::min(before + 1, left.size()));
  }
}

bool Topology::Thread::is_import(const Submitted& one) {
  const auto* command = std::get_if<AdministrationCommand>(&one.command);
  return command && std::holds_alternative<ImportDefinitions>(*command);
}

// A node that is behind would answer that an object which it does not know is gone, or that a
// setting which the others have changed is still in force.
bool Topology::Thread::needs_current_definitions(const Submitted& one) {
  // A declaration that was answered with an error may have been committed all the same.
  if (std::holds_alternative<DeleteExclusiveQueues>(one.command)) return true;
  const bool promises = std::holds_alternative<AdministrationCommand>(one.command) ||
                        std::holds_alternative<CatchUp>(one.command) ||
                        std::holds_alternative<DeleteQueue>(one.command) ||
                        std::holds_alternative<DeleteExchange>(one.command) ||
                        std::holds_alternative<Unbind>(one.command);
  return promises && (one.then || one.reply_to.valid());
}

// In a transaction of its own, which a fault in the middle takes back.
void Topology::Thread::execute_import(const Submitted& one) {
  TopologyAnswer answer;
  log_->require_entry(needs_current_definitions(one));
  auto failed = commit([&] {
    answer = execute_one(one);
    if (answer.refused) state_.rollback();
  });
  log_->require_entry(false);
  if (failed) answer = {.error = std::move(failed)};
  std::vector<TopologyAnswer> answers;
  answers.push_back(std::move(answer));
  finish({&one, 1}, std::move(answers));
}

// What `execute` applies becomes final, or nothing of it does. It is called again when others were
// quicker.
std::optional<ProtocolError> Topology::Thread::commit(const std::function<void()>& execute) {
  for (;;) {
    state_.set_node_states(log_->node_states());
    execute();
    state_.complete();
    const auto outcome = log_->commit(state_.changes());
    if (outcome == ChangeLog::Outcome::kCommitted) {
      auto failed = state_.commit(log_->entry());
      if (!failed) return std::nullopt;
      log_->refused();
      return not_stored(*failed);
    }
    state_.rollback();
    if (outcome == ChangeLog::Outcome::kNoMajority) {
      return connection_error(ReplyCode::kInternalError, "the metadata store operation timed out");
    }
    if (!apply_news()) {
      return connection_error(ReplyCode::kInternalError,
                              "the change could not be stored: those before it could not");
    }
  }
}

// False: the database refuses them, and they will come again.
bool Topology::Thread::apply_news() {
  while (auto news = log_->next()) {
    if (auto failed = apply(*news)) {
      log_->refused();
      log::error(log::Category::kStorage, "a change of another node was not stored: {}",
                 failed->message);
      return false;
    }
    finish({}, {});
  }
  return true;
}

std::optional<StorageError> Topology::Thread::apply(ChangeLog::News& news) {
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

// One transaction for the batch. When the disk refuses it, each command gets its own, so that those
// which do not need the disk, or which it can still take, go through.
void Topology::Thread::execute_all(std::span<const Submitted> batch) {
  std::vector<TopologyAnswer> answers;
  failed_chains_.clear();
  log_->require_entry(std::ranges::any_of(batch, needs_current_definitions));
  auto failed = commit([&] {
    answers.clear();
    forgive_chains();
    for (const Submitted& one : batch) answers.push_back(execute_one(one));
  });
  log_->require_entry(false);
  if (failed) {
    if (batch.size() > 1) {
      forgive_chains();
      for (std::size_t i = 0; i < batch.size(); ++i) execute_all(batch.subspan(i, 1));
      return;
    }
    postpone(batch.front());
    answers.front() = {.error = about(batch.front().command, std::move(*failed))};
    fail_chain(batch.front().chain.get());
  }
  finish(batch, std::move(answers));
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
  if (!deletion || std::ranges::none_of(postponed_, is_same)) postponed_.push_back(one);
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
  state_.act_for(one.user);
  TopologyAnswer answer = execute(state_, one.command);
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

void Topology::Thread::finish(std::span<const Submitted> batch,
                              std::vector<TopologyAnswer> answers) {
  const std::vector<QueueId> retired = state_.take_retired();
  publish();
  log_->published();
  // Whoever gets an answer may go on with another node.
  while (!batch.empty() && !log_->is_everywhere()) {
    log_->wait();
    if (!apply_news()) break;
  }
  for (std::size_t i = 0; i < batch.size(); ++i) {
    if (batch[i].then) {
      batch[i].then(std::move(answers[i]));
    } else if (batch[i].reply_to.valid()) {
      sink_.answer(batch[i].reply_to, std::move(answers[i]));
    }
  }
  for (QueueId queue : retired) sink_.retire(queue);
}

Topology::Topology(std::unique_ptr<DefinitionStore> store, unsigned shards, TopologySink& sink)
    : thread_(std::make_unique<Thread>(std::move(store), shards, sink)) {}

Topology::~Topology() = default;

void Topology::join_cluster(MemberId self, std::string name, std::uint32_t first_generation) {
  thread_->state().join_cluster(node_of(self), first_generation);
  thread_->set_node({std::move(name), self});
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

void Topology::set_event_vhost(std::string name) {
  thread_->state().set_event_vhost(std::move(name));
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
                      std::shared_ptr<CommandChain> chain, std::string_view user) {
  thread_->submit({reply_to, std::move(command), std::move(chain), {}, std::string(user)});
}

void Topology::submit(TopologyCommand command, Then then, std::string_view user) {
  thread_->submit({.reply_to = {},
                   .command = std::move(command),
                   .then = std::move(then),
                   .user = std::string(user)});
}

std::uint64_t Topology::last_entry() const {
  return thread_->state().last_entry();
}

const Catalog& Topology::catalog() const {
  return thread_->state().catalog();
}

}  // namespace coney
