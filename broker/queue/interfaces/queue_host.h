#pragma once
// What a queue asks of the shard that it lives on. Used on the shard's thread; the host outlives
// its queues. Nothing here waits or fails. Consumers of the same shard may be given messages, and
// settle them, before deliver() returns; nothing else calls a queue back at once.

#include <cassert>
#include <chrono>
#include <cstdint>
#include <thread>

#include "broker/config/config.h"
#include "broker/ids.h"
#include "broker/queue/interfaces/queue_call.h"
#include "broker/queue/interfaces/queue_client.h"
#include "broker/stats/shard_counters.h"
#include "broker/topology/catalog.h"

namespace coney {

// A message that died in a queue, for another one. Answered through Queue::dead_letter_arrived when
// `source` is valid: the letter is kept there until then.
struct DeadLetterMail {
  QueueId queue;
  MessageRef message;
  MessageFacts facts;
  QueueId source;
  QueuePosition position = 0;
  bool must_arrive = false;  // if it is refused the source wants to know when there is room
};

class QueueHost {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::milliseconds kTickInterval{250};

  QueueHost(ShardId id, const Config& config) : id_(id), config_(config), now_(Clock::now()) {}
  virtual ~QueueHost() = default;
  QueueHost(const QueueHost&) = delete;
  QueueHost& operator=(const QueueHost&) = delete;

  // Asserts that the caller is on the host's thread, once that runs.
  void check_thread() const {
    assert(thread_ == std::thread::id() || thread_ == std::this_thread::get_id());
  }

  ShardId id() const { return id_; }
  const Config& config() const { return config_; }
  Catalog& catalog() {
    check_thread();
    return catalog_;
  }
  ShardCounters& counters() { return counters_; }

  // ---- time ----
  Clock::time_point now() const { return now_; }  // read once a turn
  // Of kTickInterval each, since the host was made; as of the last one.
  std::uint32_t ticks() const { return ticks_; }
  // Milliseconds since 1970, of a clock that may be set at any time.
  virtual std::uint64_t wall_time() const = 0;
  // Milliseconds since the host was made, whatever is done to clocks.
  virtual std::uint64_t uptime() const = 0;
  // Queue::on_time() is called then; the time is one of wall_time(), or of uptime().
  virtual void wake_queue_at(QueueId queue, std::uint64_t time) = 0;
  virtual void wake_queue_at_uptime(QueueId queue, std::uint64_t time) = 0;

  // ---- clients, and other queues, wherever they are ----
  // Of a call to which Queue::call() had no answer yet.
  virtual void answer(QueueCaller caller, QueueId queue, QueueAnswer answer) = 0;
  // REQUIRES: the consumer's window is open.
  virtual void deliver(DeliverMail&& mail, const ConsumerOptions& consumer) = 0;
  virtual void cancel_consumer(const ConsumerKey& consumer) = 0;
  virtual void send_dead_letter(DeadLetterMail mail) = 0;
  // `then` is called in a later turn, once what the queue took is as safe as a confirm would say.
  using ThenPublished = std::function<void(PublishAnswer)>;
  virtual void publish_to(QueueId /*queue*/, std::vector<MessageRef>&& /*messages*/,
                          const ThenPublished& /*then*/) {}
  // The node stops: what is begun now may not be finished.
  virtual bool is_ending() const { return false; }
  // See Queue::take_letter().
  virtual void answer_letter(QueueId /*source*/, QueuePosition /*position*/, QueueId /*by*/,
                             bool /*accepted*/) {}
  // `source` has been refused a dead letter, for which there is room now.
  virtual void tell_of_room(QueueId source) = 0;

  // Its messages go to a queue that another node leads, which may have an alarm of its own.
  virtual void publishes_to(NodeNumber /*node*/, ConnectionId /*publisher*/) {}
  // To the publisher, wherever it is.
  virtual void confirm(const ConfirmMail& confirm) = 0;

  // ---- the queue itself ----
  // Queue::end_turn() is called before the log is given what this turn has to say.
  virtual void end_turn_later(QueueId queue) = 0;
  // It has something to tell the statistics: Queue::report() is called, once, if anybody wants to
  // know.
  virtual void queue_changed(QueueId queue) = 0;
  // The queue's state is kServing again: what has had to wait is handled now.
  virtual void queue_serves(QueueId queue) = 0;
  // Queue::retry_dead_letters() is called, once, when the topology has changed.
  virtual void tell_of_changes(QueueId queue) = 0;
  // Has the topology delete it.
  virtual void delete_queue(QueueId queue) = 0;

 protected:
  const ShardId id_;
  const Config& config_;
  Catalog catalog_;
  ShardCounters counters_;
  Clock::time_point now_;
  std::uint32_t ticks_ = 0;
  std::thread::id thread_;  // none: before it runs, and after it
};

}  // namespace coney
