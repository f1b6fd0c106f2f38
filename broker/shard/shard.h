#pragma once
// One core's part of the broker: a thread with its event loop, its connections, its queues and its
// version of the catalog. Everything here belongs to that thread; other threads reach it through
// deliver_mail() alone.
//
// A turn of the loop: wait, handle what is ready, then flush: mail to the other shards first, bytes
// to the sockets after it, so that nothing a client learns is ahead of the mail behind it.
//
// Waking a thread takes longer than delivering a message. So a shard with time to spare that has a
// little mail for a sleeping one does that one's turn, as its owner for that long.
//
// This class runs the loop, and is the host that the queues see. The other jobs have classes of
// their own: ShardConnections, ShardQueues, ShardRoutes, ShardRequests, ShardMoves, ShardStats and
// Outbox.

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/interfaces/queue_host.h"
#include "broker/shard/inbox.h"
#include "broker/shard/mail.h"
#include "broker/shard/shutdown.h"

namespace coney {

class EventLoop;
class Outbox;
class Peer;
class ShardConnections;
class ShardGroups;
class ShardMoves;
class ShardQueues;
class ShardRequests;
class ShardRoutes;
class ShardStats;
class ShardStorage;
class SocketHandler;
class SocketWatch;
class Topology;
struct ServerContext;  // what all shards share: broker/shard/server_context.h

class Shard final : public QueueHost {
 public:
  Shard(ShardId id, const ServerContext& server);
  ~Shard() override;

  // ---- any thread ----
  // Appends a batch to the inbox (and empties `batch`), wakes the loop if it may sleep.
  void deliver_mail(std::vector<Mail>& batch);
  void deliver_mail(Mail&& mail);
  // For a version of the catalog whose changes do not concern this shard, which sleeps on.
  void leave_version(const CatalogUpdatePtr& version);
  void start();  // the thread
  void join();   // after a ShutDownMail, when the last connection is gone or the grace is over
  // On this shard's thread, behind the mail that is there.
  void deliver_task(std::function<void()> task);
  // A function for any thread that has `then` called on this shard's.
  template <typename Answer>
  std::function<void(Answer)> back_here(std::function<void(Answer)> then) {
    return [this, then = std::move(then)](Answer answer) {
      deliver_task([then, answer = std::move(answer)] { then(answer); });
    };
  }
  // Grows several times a second while the loop runs.
  std::uint32_t progress() const { return progress_.load(std::memory_order_relaxed); }
  // Its header says which methods other threads may call.
  ShardConnections& connections() const { return *connections_; }

  // ---- this shard's thread only ----
  const ServerContext& server() const { return server_; }
  Topology& topology() const;
  ShardQueues& queues() { return *queues_; }
  ShardRoutes& routes() { return *routes_; }
  ShardRequests& requests() { return *requests_; }
  ShardStorage& storage() { return *storage_; }
  // Null while nobody wants to know.
  ShardStats* stats() { return stats_.get(); }
  bool is_in_cluster() const { return groups_ != nullptr; }
  // REQUIRES: is_in_cluster()
  ShardGroups& groups() { return *groups_; }
  Peer& peer(NodeNumber node);

  // Mail to any shard, this one included; sent at the end of the turn. Mail to this shard is
  // handled in the next turn, never at once.
  // REQUIRES: exists(to), or it is of another node, where it may be lost.
  void post(ShardId to, Mail&& mail);
  // Of another node: there is a link to it.
  bool exists(ShardId shard) const;
  // Handles what lies in the inbox. Connections call it between reading bytes and parsing them.
  void drain_inbox();
  // At once, as if it had come out of the inbox.
  void handle(Mail& mail);

  // The reason for this node's alarm. It is empty while there is no alarm.
  const std::string& alarm() const { return alarm_; }
  bool has_disk_alarm() const { return alarm_.find("disk") != std::string::npos; }
  bool has_memory_alarm() const { return alarm_.ends_with("memory"); }
  // Runs `task` when this node's alarm ends, and at once if there is none.
  void run_after_alarm(std::function<void()> task);

  // Bytes were read from a socket: much of that ends the turn.
  void count_read(std::size_t bytes) { bytes_this_turn_ += bytes; }
  std::unique_ptr<SocketWatch> watch(int fd, SocketHandler& handler);
  // Runs `task` in a later turn, the next one or after `delay`; never once the thread has ended.
  // Whoever the task refers to may be gone by then: the task has to find out.
  void run_later(std::function<void()> task);
  void run_after(Clock::duration delay, std::function<void()> task);

  // ---- QueueHost: shard_queue_host.cc ----
  std::uint64_t wall_time() const override;
  std::uint64_t uptime() const override;
  void wake_queue_at(QueueId queue, std::uint64_t time) override;
  void wake_queue_at_uptime(QueueId queue, std::uint64_t time) override;
  void deliver(DeliverMail&& mail, const ConsumerOptions& consumer) override;
  void answer(QueueCaller caller, QueueId queue, QueueAnswer answer) override;
  void cancel_consumer(const ConsumerKey& consumer) override;
  void notify(const ConsumerKey& consumer, const LinkNotice& notice) override;
  void send_dead_letter(DeadLetterMail mail) override;
  void publish_to(QueueId queue, std::vector<MessageRef>&& messages,
                  const ThenPublished& then) override;
  bool is_ending() const override { return shutdown_.has_begun(); }
  void tell_of_room(QueueId source) override;
  void answer_dead_letter(QueueId source, QueuePosition position, QueueId by,
                          bool accepted) override;
  void confirm(const ConfirmMail& confirm) override;
  void end_turn_later(QueueId queue) override;
  void scan_later(QueueId queue) override;
  void queue_changed(QueueId queue) override;
  void queue_serves(QueueId queue) override;
  void tell_of_changes(QueueId queue) override;
  void delete_queue(QueueId id, std::string_view reason) override;
  std::shared_ptr<VhostMeter> meter_of(const std::string& vhost) override;

 private:
  friend class ShardMoves;  // It takes turns for two shards, to move a connection between them.
  struct MailHandler;       // one function per kind of mail: shard_mail.cc

  void run();
  void wake();
  // On the thread of another shard, which does `work` as the owner of this one. False: it is awake.
  bool borrow(const std::function<void()>& work);
  void stand_in();
  void tick();
  void schedule_tick();

  void turn();
  // The end of a turn.
  void end_turn();
  void hand_out();
  void send_mail();

  void shut_down();
  void say_farewell();
  void drop_everything();

  const ServerContext& server_;
  std::unique_ptr<EventLoop> loop_;
  std::thread own_thread_;
  std::mutex owner_;                     // held by the thread that does a turn
  bool is_quiet_ = false;                // it had time to spare before this turn
  std::vector<Shard*> to_stand_in_for_;  // they have mail of this turn, and were not woken
  const Clock::time_point made_at_ = now_;
  std::size_t bytes_this_turn_ = 0;
  std::atomic<std::uint32_t> progress_{0};
  std::string alarm_;
  std::vector<std::function<void()>> after_alarm_;
  Shutdown shutdown_;

  Inbox inbox_;
  std::vector<Mail> received_;  // out of the inbox, being handled
  bool draining_ = false;

  // A part may keep references to the parts above it.
  std::unique_ptr<ShardStats> stats_;
  std::unique_ptr<ShardConnections> connections_;
  std::unique_ptr<Outbox> outbox_;
  std::unique_ptr<ShardGroups> groups_;  // null: there is no cluster
  std::unique_ptr<ShardQueues> queues_;
  std::unique_ptr<ShardRoutes> routes_;
  std::unique_ptr<ShardRequests> requests_;
  std::unique_ptr<ShardMoves> moves_;
  std::unique_ptr<ShardStorage> storage_;
};

}  // namespace coney
