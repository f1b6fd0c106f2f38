#include "broker/shard/shard.h"

#include <pthread.h>

#include <algorithm>
#include <cassert>

#include "broker/message/cache_hints.h"
#include "broker/queue/interfaces/queue.h"
#include "broker/shard/event_loop.h"
#include "broker/shard/peer.h"
#include "broker/shard/proxy_greeting.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard_groups.h"
#include "broker/shard/shard_stats.h"
#include "broker/storage/shard_storage.h"
#include "persistence/free_memory.h"

namespace coney {
namespace {

// What has been read is worth so much work that others, and the mail it made, must not wait longer.
constexpr std::size_t kBytesPerTurn = 128 * 1024;
constexpr std::chrono::microseconds kQuiet{200};  // of waiting before a turn
constexpr std::size_t kLittleMail = 4;
constexpr int kRoundsPerTurn = 8;                     // of flushing what flushing has brought about
constexpr std::size_t kKeptMailCapacity = 16 * 1024;  // of an empty vector, in mails

constexpr std::size_t kPreloadedMails = 2;

// Returns null for mail that carries no batch.
const MessageBatch* messages_in(const Mail& mail) {
  if (const auto* publish = std::get_if<PublishMail>(&mail)) return &publish->messages;
  const auto* delivery = std::get_if<DeliverMail>(&mail);
  return delivery ? &delivery->messages : nullptr;
}

}  // namespace

Shard::Shard(ShardId id, const ServerContext& server)
    : QueueHost(id, server.config),
      server_(server),
      loop_(std::make_unique<EventLoop>()),
      read_buffer_(kReadBufferSize),
      queues_(id, server.cluster.first_generation),
      storage_(std::make_unique<ShardStorage>(id, static_cast<StorageHost&>(*this))) {
  if (server.cluster.self != NodeNumber{}) groups_ = std::make_unique<ShardGroups>(*this);
  if (server.stats) stats_ = std::make_unique<ShardStats>(*this, *server.stats);
}

Shard::~Shard() {
  drop_everything();
  queues_.clear();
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
  pthread_setname_np(pthread_self(), ("coney-" + std::to_string(int(id_))).c_str());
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
    std::erase_if(moves_, [this](const Move& move) { return try_move(move); });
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
  connections_.for_each([this](ShardClient& client) { client.tick(now_); });
  for (auto& greeting : greetings_) greeting->tick(now_);
  for (const auto& peer : peers_) {
    if (peer) peer->tick();
  }
  if (groups_) groups_->memory().recent.tick();
  plan_moves();
  // During an alarm, each queue is asked for memory every second.
  for (int n = alarm_.empty() ? 1 : 10; n != 0; --n) queues_.compact_some();
  storage_->tick();
  if (stats_) stats_->tick();
  if (!alarm_.empty()) release_free_memory();  // or the alarm would not see what was consumed
}

void Shard::run_later(std::function<void()> task) {
  loop_->post(std::move(task));
}

void Shard::run_after(Clock::duration delay, std::function<void()> task) {
  loop_->post_at(Clock::now() + delay, std::move(task));
}

std::unique_ptr<SocketWatch> Shard::watch(int fd, SocketHandler& handler) {
  return loop_->watch(fd, handler);
}

// ---- clocks ----

std::uint64_t Shard::wall_time() const {
  const auto since = server_.wall_clock().time_since_epoch();
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(since).count());
}

std::uint64_t Shard::uptime() const {
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - made_at_).count());
}

// ---- mail ----

void Shard::deliver_mail(std::vector<Mail>& batch) {
  if (!batch.empty() && inbox_.append(batch)) wake();
}

void Shard::deliver_task(std::function<void()> task) {
  std::vector<Mail> batch;
  batch.emplace_back(TaskMail{std::move(task)});
  deliver_mail(batch);
}

Peer& Shard::peer(NodeNumber node) {
  const ClusterContext& cluster = server_.cluster;
  while (peers_.size() <= static_cast<std::size_t>(node)) {
    const auto next = static_cast<NodeNumber>(peers_.size());
    peers_.push_back(std::make_unique<Peer>(*this, *cluster.links, cluster.self, next));
  }
  return *peers_[static_cast<std::size_t>(node)];
}

bool Shard::exists(ShardId shard) const {
  const auto node = static_cast<std::size_t>(node_of(shard));
  if (node != 0) return node < peers_.size() && peers_[node]->is_connected();
  return index_of(shard) < server_.shards.size();
}

void Shard::post(ShardId to, Mail&& mail) {
  check_thread();
  end_confirms();
  if (const auto node = static_cast<std::size_t>(node_of(to)); node != 0) [[unlikely]] {
    if (node < peers_.size()) peers_[node]->post(to, std::move(mail));
    return;
  }
  assert(exists(to));
  const std::size_t index = index_of(to);
  if (index >= outgoing_.size()) outgoing_.resize(index + 1);
  outgoing_[index].push_back(std::move(mail));
}

void Shard::send_mail() {
  const std::size_t count = std::min(outgoing_.size(), server_.shards.size());
  for (std::size_t n = 0; n != count; ++n) {
    if (outgoing_[n].empty()) continue;
    Shard& to = *server_.shards[n];
    if (!is_quiet_ || outgoing_[n].size() > kLittleMail || !to.loop_->sleeps()) {
      to.deliver_mail(outgoing_[n]);
    } else if (to.inbox_.append(outgoing_[n])) {
      to_stand_in_for_.push_back(&to);
    }
    if (outgoing_[n].capacity() > kKeptMailCapacity) std::vector<Mail>().swap(outgoing_[n]);
  }
  for (const auto& peer : peers_) peer->end_turn();
}

void Shard::drain_inbox() {
  if (draining_ || !inbox_.has_mail()) return;
  draining_ = true;
  inbox_.take(received_);
  for (std::size_t n = 0; n != received_.size(); ++n) {
    if (n + kPreloadedMails < received_.size()) {
      const MessageBatch* const soon = messages_in(received_[n + kPreloadedMails]);
      if (soon && soon->size() == 1) preload(*soon->front(), soon->bytes());
    }
    handle(received_[n]);
  }
  received_.clear();
  if (received_.capacity() > kKeptMailCapacity) std::vector<Mail>().swap(received_);
  return_credit();
  draining_ = false;
}

// ---- the end of a turn ----

// Mail leaves before bytes do: see the head of shard.h.
void Shard::end_turn() {
  if (greeting_done_) finish_greetings();
  if (!restores_.empty()) restore_queues();
  for (int round = 0; round != kRoundsPerTurn; ++round) {
    hand_out();
    if (to_flush_.empty() && to_remove_.empty()) return;
    flush_connections();
    remove_connections();
  }
  hand_out();
  if (!to_flush_.empty() || !to_remove_.empty()) wake();
}

// First the log, then mail: whatever others do because of it comes behind it in the log.
void Shard::hand_out() {
  for (QueueId id : std::exchange(ending_turns_, {})) {
    if (Queue* queue = find(id)) queue->end_turn();
  }
  return_credit();
  if (!flow_.empty()) release_publishers();
  storage_->submit();
  send_mail();
  storage_->after_mail();
}

// What is on its way to a queue by this shard's own mail has to be in the inbox first: it is
// handled before anything that comes directly to the queue.
void Shard::restore_queues() {
  hand_out();
  for (RestoreQueueMail& mail : std::exchange(restores_, {})) {
    --restoring_;
    if (Queue* queue = find(mail.queue)) queue->restore(mail.lanes, std::move(mail.group));
  }
  if (!restoring()) storage_->restored();
}

void Shard::flush_later(ShardClient& client) {
  check_thread();
  to_flush_.push_back(&client);
}

void Shard::remove_later(ShardClient& client) {
  to_remove_.push_back(client.id());
}

void Shard::flush_connections() {
  flushing_.swap(to_flush_);
  for (ShardClient* client : flushing_) client->flush();
  flushing_.clear();
}

// A connection's end may give messages to others, which then have something to flush.
void Shard::remove_connections() {
  const std::vector<ConnectionId> ids = std::exchange(to_remove_, {});
  for (ConnectionId id : ids) {
    ShardClient* client = find(id);
    if (!client) continue;
    std::erase(to_flush_, client);
    connections_.destroy(id);
    std::erase(to_flush_, client);  // it may have been sent something once more
    free_connection_slot(id);
  }
}

}  // namespace coney
