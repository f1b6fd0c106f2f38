#pragma once
// Consumes from a queue in a session, and enters each delivery in the ledger.

#include <deque>

#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {

struct ConsumerOptions {
  std::uint16_t prefetch = 100;
  bool no_ack = false;
  bool exclusive = false;
  bool in_transactions = false;
  bool shares_prefetch = false;  // The limit is that of the session.
  bool ends_at_failover = false;
  std::optional<int> priority{};
  // These three apply to a stream. `start` says where to begin if there is no `first_offset`.
  std::optional<std::int64_t> first_offset = 0;
  StreamStart start{};
  std::optional<std::string> filter{};
};

class Consumer {
 public:
  Consumer(World& world, Session& session, Queue& queue, const ConsumerOptions& options);
  Consumer(const Consumer&) = delete;
  Consumer& operator=(const Consumer&) = delete;

  std::size_t unsettled() const { return unsettled_.size(); }
  std::vector<MessageId> unsettled_messages() const;
  std::int64_t next_offset() const { return next_offset_; }
  // Settles the oldest unsettled delivery.
  void settle(Verdict verdict);
  void ack_all();
  // The oldest unsettled delivery does not count until take_up(), like a job that takes long.
  // REQUIRES: unsettled() != 0
  void set_aside();
  void take_up();
  // Makes the acks of a transaction count.
  void commit();

 private:
  Subscription subscription() const;
  void take(const Received& delivery);
  void check_group_limit(MessageId id) const;
  void check_offset(std::int64_t offset, MessageId id);

  World& world_;
  Session& session_;
  Queue& queue_;
  const ConsumerOptions options_;
  const Time began_;
  Progress seen_;
  std::deque<std::pair<std::uint64_t, MessageId>> unsettled_, aside_;
  std::vector<MessageId> uncommitted_;
  std::int64_t next_offset_;
};

// The audit expects a consumer of the queue to be served while this lives.
class Serving {
 public:
  explicit Serving(Queue& queue) : queue_(queue) { ++queue_.serving_consumers; }
  Serving(const Serving&) = delete;
  Serving& operator=(const Serving&) = delete;
  ~Serving() { --queue_.serving_consumers; }

 private:
  Queue& queue_;
};

}  // namespace coney::sim::cluster
