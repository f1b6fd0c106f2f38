#include "broker/shard/shard.h"

#include <algorithm>

#include "broker/base/transport/file_descriptor.h"
#include "broker/queue/storage/shard_storage.h"
#include "broker/shard/event_loop.h"
#include "broker/shard/outbox.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard_connections.h"
#include "broker/shard/shard_groups.h"
#include "broker/shard/shard_moves.h"
#include "broker/shard/shard_queues.h"
#include "broker/shard/shard_requests.h"
#include "broker/shard/shard_routes.h"
#include "broker/shard/shard_stats.h"
#include "persistence/free_memory.h"
#include "persistence/thread_name.h"

namespace coney {
namespace {

// What has been read is worth so much work that others, and the mail it made, must not wait longer.
constexpr std::size_t kBytesPerTurn = 128 * 1024;
constexpr std::chrono::microseconds kQuiet{200};  // of waiting before a turn
constexpr std::size_t kLittleMail = 4;
constexpr int kRoundsPerTurn = 8;  // of flushing what flushing has brought about

}  // namespace

Shard::Shard(ShardId id, const ServerContext& server)
    : QueueHost(id, server.config),
      server_(server),
      loop_(std::make_unique<EventLoop>()),
      connections_(std::make_unique<ShardConnections>(*this)),
      outbox_(std::make_unique<Outbox>(*this, *connections_)),
      queues_(std::make_unique<ShardQueues>(*this, *loop_, made_at_)),
      routes_(std::make_unique<ShardRoutes>(*this, *connections_, *queues_, *outbox_)),
      requests_(std::make_unique<ShardRequests>(*this)),
      moves_(std::make_unique<ShardMoves>(*this)),
      storage_(std::make_unique<ShardStorage>(id, *queues_)) {
  if (server.cluster.self != NodeNumber{}) groups_ = std::make_unique<ShardGroups>(*this);
  if (server.stats) stats_ = std::make_unique<ShardStats>(*this, *server.stats);
}

Shard::~Shard() {
  drop_everything();
  queues_->clear();
}

Topology& Shard::topology() const {
  return *server_.topology;
}

void Shard::start() {
  own_thread_ = std::thread([this] { run(); });
}

void Shard::join() {
  if (own_thread_.joinable()) own_thread_.join();
}

// ---- the loop ----

void Shard::run() {
  std::unique_lock owner(owner_);
  thread_ = std::this_thread::get_id();
  name_this_thread(std::to_string(index_of(id_)));
  now_ = Clock::now();
  turn();  // what there was at the start is there before the first tick, whenever that comes
  schedule_tick();
  for (;;) {
    if (shutdown_.has_begun()) say_farewell();
    if (shutdown_.is_complete(now_)) break;
    const Clock::time_point idle_since = Clock::now();
    loop_->wait(owner);
    now_ = Clock::now();
    is_quiet_ = now_ - idle_since > kQuiet;
    turn();
    is_quiet_ = false;
    for (Shard* other : to_stand_in_for_) other->stand_in();
    to_stand_in_for_.clear();
    moves_->carry_out();
  }
  drop_everything();
  hand_out();
  thread_ = {};
}

bool Shard::borrow(const std::function<void()>& work) {
  const std::unique_lock owner(owner_, std::try_to_lock);
  if (!owner || thread_ == std::thread::id()) return false;
  const std::thread::id own = std::exchange(thread_, std::this_thread::get_id());
  now_ = Clock::now();
  work();
  thread_ = own;
  if (shutdown_.has_begun()) wake();
  return true;
}

void Shard::stand_in() {
  const auto its_turn = [this] {
    drain_inbox();
    end_turn();
  };
  if (!loop_->sleeps() || !borrow(its_turn)) wake();
}

void Shard::turn() {
  bytes_this_turn_ = 0;
  scan_work_ = 0;
  if (inbox_.has_left_version()) drain_inbox();  // Timers route dead letters.
  loop_->run_tasks(now_);
  while (bytes_this_turn_ < kBytesPerTurn && loop_->serve_socket()) {
  }
  drain_inbox();
  end_turn();
}

void Shard::wake() {
  loop_->wake();
}

void Shard::schedule_tick() {
  run_after(kTickInterval, [this] { tick(); });
}

void Shard::tick() {
  progress_.fetch_add(1, std::memory_order_relaxed);
  schedule_tick();
  ticks_ = std::max(ticks_, static_cast<std::uint32_t>((Clock::now() - made_at_) / kTickInterval));
  connections_->tick();
  outbox_->tick();
  if (groups_) groups_->memory().recent.tick();
  moves_->plan();
  // During an alarm, each queue is asked for memory every second.
  for (int n = alarm_.empty() ? 1 : 10; n != 0; --n) queues_->compact_some();
  storage_->tick();
  if (stats_) stats_->tick();
  // Otherwise the next measurement would not show what was consumed or evicted.
  if (!alarm_.empty() || storage_->cache().has_freed_memory()) release_free_memory();
}

void Shard::run_later(std::function<void()> task) {
  loop_->post(std::move(task));
}

void Shard::run_after(Clock::duration delay, std::function<void()> task) {
  loop_->post_at(Clock::now() + delay, std::move(task));
}

void Shard::run_after_alarm(std::function<void()> task) {
  alarm_.empty() ? task() : after_alarm_.push_back(std::move(task));
}

std::unique_ptr<SocketWatch> Shard::watch(int fd, SocketHandler& handler) {
  return loop_->watch(fd, handler);
}

// ---- mail ----

void Shard::deliver_mail(std::vector<Mail>& batch) {
  if (!batch.empty() && inbox_.append(batch)) wake();
}

void Shard::deliver_mail(Mail&& mail) {
  std::vector<Mail> batch;
  batch.push_back(std::move(mail));
  deliver_mail(batch);
}

void Shard::leave_version(const CatalogUpdatePtr& version) {
  if (inbox_.leave_version(version)) wake();
}

void Shard::deliver_task(std::function<void()> task) {
  deliver_mail(TaskMail{std::move(task)});
}

Peer& Shard::peer(NodeNumber node) {
  return outbox_->peer(node);
}

bool Shard::exists(ShardId shard) const {
  return outbox_->exists(shard);
}

void Shard::post(ShardId to, Mail&& mail) {
  outbox_->post(to, std::move(mail));
}

void Shard::send_mail() {
  outbox_->send([this](std::size_t index, std::vector<Mail>& batch) {
    Shard& to = *server_.shards[index];
    if (!is_quiet_ || batch.size() > kLittleMail || !to.loop_->sleeps()) {
      to.deliver_mail(batch);
    } else if (to.inbox_.append(batch)) {
      to_stand_in_for_.push_back(&to);
    }
  });
}

// ---- the end of a turn ----

// Mail leaves before bytes do: see the head of shard.h.
void Shard::end_turn() {
  connections_->finish_greetings();
  if (queues_->has_recovered_messages()) {
    // What is on its way to a queue by this shard's own mail has to be in the inbox first: it is
    // handled before anything that comes directly to the queue.
    hand_out();
    queues_->restore();
  }
  for (int round = 0; round != kRoundsPerTurn; ++round) {
    hand_out();
    if (!connections_->has_work()) return;
    connections_->flush();
    connections_->remove_finished();
  }
  hand_out();
  if (connections_->has_work()) wake();
}

// First the log, then mail: whatever others do because of it comes behind it in the log.
void Shard::hand_out() {
  queues_->end_turn();
  outbox_->return_credit();
  routes_->end_turn();
  storage_->submit();
  send_mail();
  storage_->after_mail();
}

// ---- the end ----

void Shard::shut_down() {
  if (shutdown_.has_begun()) return;
  const auto grace = server_.shut_down_grace;
  shutdown_.begin(now_ + grace);
  // So that the loop looks at the clock then.
  run_after(grace, [] {});
  run_after(grace + Shutdown::kGraceOfRounds, [] {});
  connections_->shut_down();
}

void Shard::say_farewell() {
  const bool has_work = connections_->count() != 0 || queues_->has_ended_queues();
  if (!shutdown_.advance(now_, has_work, server_.shards.size())) return;
  if (shutdown_.round() == 1) connections_->drop_clients();
  if (shutdown_.is_in_last_round()) return;
  for (std::size_t shard = 0; shard != server_.shards.size(); ++shard) {
    post(local_shard(shard), FarewellMail{shutdown_.round() - 1});
  }
  hand_out();
}

// After it nothing of this shard watches a socket. Runs on the shard's thread when it ends and
// again when the shard goes, for a shard that was never started and for mail that came too late.
void Shard::drop_everything() {
  connections_->drop_sockets();
  std::vector<Mail> unread;
  inbox_.take(unread);
  for (Mail& mail : unread) {
    if (auto* accepted = std::get_if<AcceptedMail>(&mail)) FileDescriptor(accepted->socket);
  }
}

}  // namespace coney
