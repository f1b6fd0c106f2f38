#pragma once
// One core's part of the broker: a thread with its event loop, its connections, its queues and its
// copy of the catalog. Everything here belongs to that thread; other threads reach it through
// deliver_mail() alone.
//
// A turn of the loop: wait, handle what is ready, then flush: mail to the other shards first, bytes
// to the sockets after it, so that nothing a client learns is ahead of the mail behind it.
//
// Waking a thread takes longer than delivering a message. So a shard with time to spare that has a
// little mail for a sleeping one does that one's turn, as its owner for that long.

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <thread>
#include <unordered_map>
#include <utility>
#include <vector>

#include "broker/ids.h"
#include "broker/queue/interfaces/queue_host.h"
#include "broker/shard/connection_table.h"
#include "broker/shard/inbox.h"
#include "broker/shard/mail.h"
#include "broker/shard/publisher_flow.h"
#include "broker/shard/queue_table.h"
#include "broker/shard/queue_timers.h"
#include "broker/shard/shard_client.h"
#include "broker/shard/shard_load.h"
#include "broker/shard/shutdown.h"
#include "broker/shard/socket_handler.h"
#include "broker/shard/waiting_mail.h"
#include "broker/storage/storage_host.h"

namespace coney {

class EventLoop;
class FileDescriptor;
class ProxyGreeting;
class SocketAddress;
class Peer;
class Topology;
class Transport;
class Shard;
class ShardGroups;
class ShardStats;
class ShardStorage;
struct ServerContext;  // what all shards share: broker/shard/server_context.h

// What became at once of messages that a client has published.
struct PublishProgress {
  std::uint32_t answers = 0;         // so many ConfirmMails are about each of them...
  std::vector<ConfirmMail> at_once;  // ...with these
  Pace pace = Pace::kFree;           // the slowest that one of the queues asks for
  std::uint64_t mailed = 0;          // bytes, which PublishCreditMails will give back
};

class Shard final : public QueueHost, private StorageHost {
 public:
  static constexpr std::size_t kReadBufferSize = 256 * 1024;

  Shard(ShardId id, const ServerContext& server);
  ~Shard() override;

  // ---- any thread ----
  // Appends a batch to the inbox (and empties `batch`), wakes the loop if it may sleep.
  void deliver_mail(std::vector<Mail>& batch);
  void start();  // the thread
  void join();   // after a ShutDownMail, when the last connection is gone or the grace is over
  // Takes an accepted socket; it counts as a connection from now on.
  void hand_over(AcceptedMail accepted);
  // The same of a client in this process.
  void hand_over(std::unique_ptr<Transport> transport);
  // On this shard's thread, behind the mail that is there.
  void deliver_task(std::function<void()> task);
  // A function for any thread that has `then` called on this shard's.
  template <typename Answer>
  std::function<void(Answer)> back_here(std::function<void(Answer)> then) {
    return [this, then = std::move(then)](Answer answer) {
      deliver_task([then, answer = std::move(answer)] { then(answer); });
    };
  }
  std::uint32_t connection_count() const { return connections_.count(); }
  // Grows several times a second while the loop runs.
  std::uint32_t progress() const { return progress_.load(std::memory_order_relaxed); }

  // ---- this shard's thread only ----
  const ServerContext& server() const { return server_; }
  Topology& topology() const;
  // Null while nobody wants to know.
  ShardStats* stats() { return stats_.get(); }

  ShardClient* find(ConnectionId id) {
    check_thread();
    return connections_.find(id);
  }
  Queue* find(QueueId id) {
    check_thread();
    return queues_.find(id);
  }

  // Mail to any shard, this one included; sent at the end of the turn. Mail to this shard is
  // handled in the next turn, never at once.
  // REQUIRES: exists(to), or it is of another node, where it may be lost.
  void post(ShardId to, Mail&& mail);
  // Of another node: there is a link to it.
  bool exists(ShardId shard) const;
  bool has_memory_alarm() const { return alarm_.ends_with("memory"); }
  bool has_mail() const { return inbox_.has_mail(); }
  // Handles what lies in the inbox. Connections call it between reading bytes and parsing them.
  void drain_inbox();
  // At once, as if it had come out of the inbox.
  void handle(Mail& mail);

  std::span<char> read_buffer() { return read_buffer_; }
  // Bytes were read from a socket: much of that ends the turn.
  void count_read(std::size_t bytes) { bytes_this_turn_ += bytes; }
  std::unique_ptr<SocketWatch> watch(int fd, SocketHandler& handler);
  // The connection has output; its flush() is called at the end of this turn.
  void flush_later(ShardClient& client);
  // The connection is finished; it is destroyed at the end of this turn.
  void remove_later(ShardClient& client);

  // Of replicated queues. REQUIRES: there is a cluster.
  ShardGroups& groups() { return *groups_; }

  // ---- for clients: to queues, wherever they are (shard_routes.cc) ----
  // A queue that is gone hears nothing. An id that is not valid stands for a queue that cannot be
  // reached, and refuses the messages.
  // REQUIRES: there are queues; all messages are persistent, or none. `vhost`: theirs.
  PublishProgress publish(std::span<const QueueId> queues, MessageBatch&& messages,
                          const PublishId& id, const std::string& vhost);
  void settle(const SettleMail& settled);
  void give_credit(const StreamCreditMail& credit);
  void resume(const ConsumerTurn& consumer);
  // One after the other, the last one first.
  void resume(std::vector<ConsumerTurn> turns);
  // The answer, if it is there at once; else ShardClient::on_queue_answer() is called.
  std::optional<QueueAnswer> ask(QueueId queue, QueueCall call, QueueCaller caller);
  // The same: does a requester still take direct replies?
  std::optional<bool> ask(const DirectReplyAddress& requester, ConnectionId caller);
  // No connection waits for the answer. An auto-delete queue goes with its last consumer.
  void tell(QueueId queue, QueueCall call, QueueCaller caller = {});

  // ---- the event exchange ----
  bool has_event_listeners();
  void announce(const BrokerEvent& event);

  // ---- QueueHost: shard.cc, shard_routes.cc ----
  std::uint64_t wall_time() const override;
  std::uint64_t uptime() const override;
  void wake_queue_at(QueueId queue, std::uint64_t time) override { timers_.wake_at(queue, time); }
  void wake_queue_at_uptime(QueueId queue, std::uint64_t time) override {
    timers_.wake_at_uptime(queue, time);
  }
  void deliver(DeliverMail&& mail, const ConsumerOptions& consumer) override;
  void answer(QueueCaller caller, QueueId queue, QueueAnswer answer) override;
  void cancel_consumer(const ConsumerKey& consumer) override;
  void send_dead_letter(DeadLetterMail mail) override;
  void publish_to(QueueId queue, std::vector<MessageRef>&& messages,
                  const ThenPublished& then) override;
  bool is_ending() const override { return shutdown_.has_begun(); }
  void tell_of_room(QueueId source) override;
  void answer_dead_letter(QueueId source, QueuePosition position, QueueId by,
                          bool accepted) override;

  void confirm(const ConfirmMail& confirm) override;
  void end_turn_later(QueueId queue) override { ending_turns_.push_back(queue); }
  void queue_changed(QueueId queue) override;
  void queue_serves(QueueId queue) override { waiting_mail_.release(queue); }
  void tell_of_changes(QueueId queue) override { awaiting_changes_.push_back(queue); }
  void delete_queue(QueueId id, std::string_view reason) override;

  // Runs `task` in a later turn, the next one or after `delay`; never once the thread has ended.
  // Whoever the task refers to may be gone by then: the task has to find out.
  void run_later(std::function<void()> task);
  void run_after(Clock::duration delay, std::function<void()> task);
  // ---- the disk ----
  ShardStorage& storage() { return *storage_; }
  bool restoring() const override { return restoring_ != 0; }
  // The connection waits until the disk has caught up: ShardClient::on_storage_ready is called.
  void wait_for_storage(ConnectionId connection) { waiting_for_storage_.push_back(connection); }
  // Keeps what listens until the shard shuts down. Also allowed before start().
  void keep_listening(std::unique_ptr<SocketHandler> acceptor);
  void stop_listening() { acceptors_.clear(); }
  // Of all clients, with 320 CONNECTION_FORCED.
  void close_connections(const std::string& reason);

 private:
  friend class Peer;         // which hands on the mail of another node
  friend class ShardGroups;  // and writes to it
  struct MailHandler;        // one function per kind of mail: shard_mail.cc
  struct Move {
    ConnectionId connection;
    ShardId to{};
  };
  // A PublishRequestMail of which some messages are not answered yet.
  struct OpenRequest {
    PublishAnswer answer;
    std::uint32_t open = 0;
    std::function<void(PublishAnswer)> then;
  };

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
  // As post(), for what there is one of for each message.
  template <typename Kind>
  void post_in_place(ShardId to, Kind&& mail);
  Peer& peer(NodeNumber node);  // in a cluster
  void restore_queues();
  void flush_connections();
  void remove_connections();
  void finish_greetings();

  // StorageHost: shard_routes.cc
  void mail(StorageMail mail) override;
  StoredQueue* find_stored(QueueId id) override;
  void visit_queues(const std::function<void(StoredQueue&)>& visit) override;
  void confirm_requests(const ConfirmMail& confirm);
  bool goes_by_mail(QueueId id);
  template <typename Answer>
  Pace publish_here(Queue& queue, MessageBatch& messages, const PublishId& id, BodyId body,
                    Answer answer);
  Pace pace_of(Queue& queue, ConnectionId publisher, std::uint32_t published);
  void release_publishers();
  void handle_publish(PublishMail& mail);
  BodyId log_once(const MessageBatch& messages, std::span<const QueueId> queues);
  void end_transaction(ShardId shard, TxId id) override;
  void storage_news() override;

  // Mail: shard_mail.cc
  void handle_call(QueueCallMail& mail);
  void handle_request(PublishRequestMail& mail);
  void handle_letter(DeadLetterMail& mail);
  bool was_deleted(QueueId id) const { return !groups_ || queues_.has_had(id); }

  // The topology: shard_queues.cc
  void apply(const Changes& changes);
  void put_queue(const QueuePut& put);
  void put_members(const QueueMembersPut& change);
  void replicate(QueueId id);
  void forget_groups(const Change& change);
  void retire_queue(QueueId id);
  void post_confirm(const ConfirmMail& confirm);
  void end_confirms();
  void add_credit(ConnectionId publisher, std::uint64_t bytes, Pace pace);
  void return_credit();

  // shard_moves.cc
  void plan_moves();
  bool try_move(const Move& move);
  bool comes_to_rest_with(Shard& other);
  void hand_to(Shard& to, ConnectionId id);
  ShardId way_to(ConnectionId id) const { return connections_.way_to(id); }

  // Connections: shard_connections.cc
  void accept(const AcceptedMail& mail);
  void await_greeting(FileDescriptor socket, std::uint32_t listener);
  void open_connection(FileDescriptor socket, std::uint32_t listener, SocketAddress client,
                       SocketAddress server);
  void open_connection(std::unique_ptr<Transport> transport, const SocketAddress& client,
                       const SocketAddress& server, const std::string& listener);
  void free_connection_slot(ConnectionId id);
  void drop_greetings();
  void shut_down();
  void say_farewell();
  void drop_connections();
  void drop_everything();

  const ServerContext& server_;
  std::unique_ptr<EventLoop> loop_;
  std::thread own_thread_;
  std::mutex owner_;                     // held by the thread that does a turn
  bool is_quiet_ = false;                // it had time to spare before this turn
  std::vector<Shard*> to_stand_in_for_;  // they have mail of this turn, and were not woken
  const Clock::time_point made_at_ = now_;
  std::unique_ptr<ShardStats> stats_;
  std::vector<char> read_buffer_;
  std::size_t bytes_this_turn_ = 0;

  Inbox inbox_;
  std::vector<Mail> received_;  // out of the inbox, being handled
  bool draining_ = false;
  std::vector<std::vector<Mail>> outgoing_;   // by ShardId
  std::vector<std::unique_ptr<Peer>> peers_;  // by NodeNumber, as they come
  std::unique_ptr<ShardGroups> groups_;       // null: there is no cluster
  std::vector<PublishCreditMail> credits_;    // of the mail being handled
  std::optional<ConfirmMail> confirms_;       // the last consecutive ones of it
  std::unordered_map<PublishSequence, OpenRequest> requests_;
  PublishSequence last_request_ = 0;
  PublisherFlow flow_;
  bool looks_at_flow_ = false;  // a timer runs for that

  QueueTable queues_;
  WaitingMail waiting_mail_{*this, queues_};
  QueueTimers timers_{*this, made_at_, *loop_, queues_};
  std::vector<QueueId> awaiting_changes_, ending_turns_;
  ConnectionTable connections_{id_};
  std::vector<Move> moves_;  // planned in the last tick
  ShardLoad load_;
  std::uint64_t closings_ = 0;  // calls of close_connections()
  std::atomic<std::uint32_t> progress_{0};

  std::vector<ShardClient*> to_flush_, flushing_;
  std::vector<ConnectionId> to_remove_;
  std::vector<std::unique_ptr<ProxyGreeting>> greetings_;
  bool greeting_done_ = false;
  std::vector<std::unique_ptr<SocketHandler>> acceptors_;

  std::unique_ptr<ShardStorage> storage_;
  std::vector<RestoreQueueMail> restores_;
  std::uint32_t restoring_ = 0;  // queues
  std::vector<ConnectionId> waiting_for_storage_;
  // Answers that would let more dead letters come while the disk cannot keep up.
  std::vector<DeadLetterArrivedMail> answers_for_storage_;

  std::string alarm_;  // reason while an alarm is on
  Shutdown shutdown_;
};

}  // namespace coney
