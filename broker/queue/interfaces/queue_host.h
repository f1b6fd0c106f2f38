#pragma once
// The services that a queue needs from its shard. Used on the shard's thread; the host outlives its
// queues. No method waits or fails. Consumers on the same shard may receive and settle messages
// before deliver() returns; no other method calls back into a queue synchronously.

#include <cassert>
#include <chrono>
#include <cstdint>
#include <memory>
#include <thread>

#include "broker/base/deletion_reasons.h"
#include "broker/base/ids.h"
#include "broker/config/config.h"
#include "broker/model/stats/shard_counters.h"
#include "broker/queue/interfaces/queue_call.h"
#include "broker/queue/interfaces/queue_client.h"
#include "broker/topology/routing_catalog.h"

namespace coney {

class VhostMeter;
class MessageTap;  // broker/model/trace/message_tap.h

// A dead letter on its way to a target queue. If `source` is valid, the source queue keeps the dead
// letter until Queue::dead_letter_arrived() answers.
struct DeadLetterMail {
  QueueId queue;
  MessageRef message;
  MessageFacts facts;
  QueueId source;
  QueuePosition position = 0;
  bool must_arrive = false;  // After a refusal, the source wants to know when there is room.
};

class QueueHost {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::milliseconds kTickInterval{250};

  QueueHost(ShardId id, const Config& config) : id_(id), config_(config), now_(Clock::now()) {}
  virtual ~QueueHost() = default;
  QueueHost(const QueueHost&) = delete;
  QueueHost& operator=(const QueueHost&) = delete;

  // Asserts that the caller is on the host's thread, if that thread is running.
  void check_thread() const {
    assert(thread_ == std::thread::id() || thread_ == std::this_thread::get_id());
  }

  ShardId id() const { return id_; }
  const Config& config() const { return config_; }
  RoutingCatalog& catalog() {
    check_thread();
    return catalog_;
  }
  ShardCounters& counters() { return counters_; }
  // Is null unless an operator watches messages.
  MessageTap* tap() const { return tap_.get(); }
  virtual std::shared_ptr<VhostMeter> meter_of(const std::string& /*vhost*/) { return nullptr; }
  void set_tap(std::shared_ptr<MessageTap> tap) { tap_ = std::move(tap); }

  // ---- time ----
  Clock::time_point now() const { return now_; }  // The clock is read once per turn.
  // The number of kTickIntervals from the host's creation to the last tick.
  std::uint32_t ticks() const { return ticks_; }
  // Milliseconds since 1970. This clock may be set at any time.
  virtual std::uint64_t wall_time() const = 0;
  // Milliseconds since the host's creation. This clock is monotonic.
  virtual std::uint64_t uptime() const = 0;
  // Schedules Queue::on_time() for a value of wall_time() or of uptime(), respectively.
  virtual void wake_queue_at(QueueId queue, std::uint64_t time) = 0;
  virtual void wake_queue_at_uptime(QueueId queue, std::uint64_t time) = 0;

  // ---- clients and other queues, on any shard or node ----
  // Answers a call for which Queue::call() has returned no answer.
  virtual void answer(QueueCaller caller, QueueId queue, QueueAnswer answer) = 0;
  // REQUIRES: the consumer's window is open.
  virtual void deliver(DeliverMail&& mail, const ConsumerOptions& consumer) = 0;
  virtual void cancel_consumer(const ConsumerKey& consumer) = 0;
  // The notice arrives behind the deliveries so far.
  virtual void notify(const ConsumerKey& consumer, const LinkNotice& notice) = 0;
  virtual void send_dead_letter(DeadLetterMail mail) = 0;
  // `then` is called in a later turn, once the accepted messages are as safe as confirmed ones.
  using ThenPublished = std::function<void(PublishAnswer)>;
  virtual void publish_to(QueueId /*queue*/, std::vector<MessageRef>&& /*messages*/,
                          const ThenPublished& /*then*/) {}
  // The node is shutting down, so work that starts now may not finish.
  virtual bool is_ending() const { return false; }
  // See Queue::take_dead_letter().
  virtual void answer_dead_letter(QueueId /*source*/, QueuePosition /*position*/, QueueId /*by*/,
                                  bool /*accepted*/) {}
  // Tells `source` that there is room now for a dead letter that was refused.
  virtual void tell_of_room(QueueId source) = 0;

  // Sends the confirm to the publisher, on any shard or node.
  virtual void confirm(const ConfirmMail& confirm) = 0;

  // ---- the queue itself ----
  // Requests a call of Queue::end_turn() before this turn's records are handed to the log.
  virtual void end_turn_later(QueueId queue) = 0;
  // The filters of all streams share this much work in each turn; see MessageFilter::matches().
  static constexpr std::uint64_t kScanWorkPerTurn = 1'000'000;
  bool may_scan() const { return scan_work_ < kScanWorkPerTurn; }
  void count_scan(std::uint64_t work) { scan_work_ += work; }
  // Requests one call of Queue::scan() in a later turn, behind the queues that have asked before.
  virtual void scan_later(QueueId queue) = 0;
  // The queue's statistics have changed. Queue::report() is called once if anybody collects them.
  virtual void queue_changed(QueueId queue) = 0;
  // The queue's state is kServing again, so the mail that has waited for it is handled now.
  virtual void queue_serves(QueueId queue) = 0;
  // Requests one call of Queue::retry_dead_letters() after the next change of the topology.
  virtual void tell_of_changes(QueueId queue) = 0;
  // Asks the topology to delete the queue.
  // `reason` is one of deletion_reason, or empty if the deletion was decided earlier.
  virtual void delete_queue(QueueId queue, std::string_view reason) = 0;

 protected:
  const ShardId id_;
  const Config& config_;
  RoutingCatalog catalog_;
  ShardCounters counters_;
  Clock::time_point now_;
  std::shared_ptr<MessageTap> tap_;
  std::uint32_t ticks_ = 0;
  std::uint64_t scan_work_ = 0;  // In this turn.
  std::thread::id thread_;       // Empty before the thread starts and after it ends.
};

}  // namespace coney
