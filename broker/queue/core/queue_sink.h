#pragma once
// The effects of a QueueCore. Used on the queue's shard.

#include <cstdint>
#include <optional>

#include "broker/base/ids.h"
#include "broker/model/dead_letter/death_reason.h"
#include "broker/model/message/message.h"
#include "broker/model/message/message_batch.h"
#include "broker/queue/core/arrival_times.h"
#include "broker/queue/core/consumer_options.h"
#include "persistence/message_facts.h"

namespace coney {

// A message that has left the ready messages because it may not stay.
struct DeadLetter {
  QueuePosition position = 0;
  DeathReason reason{};
  bool kept = false;  // the disk has it and keeps it until QueueCore::release_dead()
  MessageFacts facts;
  MessageRef message;
};

// Carries out what the core decides. Called from inside the core's methods: it must not call back.
class QueueSink {
 public:
  virtual ~QueueSink() = default;
  // May `consumer` be sent a message now? False pauses it until QueueCore::resume.
  virtual bool admit(const ConsumerOptions& consumer) = 0;
  virtual void deliver(const ConsumerKey& key, const ConsumerOptions& consumer,
                       QueuePosition position, const MessageFacts& facts, MessageRef message) = 0;
  // After admit(): bytes up to which it may be sent a batch in place of one message; 0: none.
  virtual std::uint64_t room_for_batch(const ConsumerOptions& /*consumer*/) { return 0; }
  // Consecutive messages that nobody has had before.
  virtual void deliver_batch(const ConsumerKey& /*key*/, const ConsumerOptions& /*consumer*/,
                             QueuePosition /*first*/, MessageBatch&& /*messages*/) {}
  // The message may not stay. dead_letter() follows if there is a dead letter exchange.
  // The message is null if only the disk has it.
  virtual void dies(QueuePosition /*position*/, const MessageRef& /*message*/, DeathReason) {}
  // Only while the settings name a dead letter exchange.
  virtual void dead_letter(DeadLetter letter) = 0;
  // False keeps expired and surplus messages in the queue until QueueCore::resume_deaths().
  // Rejected messages become dead letters regardless.
  virtual bool has_room_for_dead_letter() { return true; }
  // Milliseconds of a monotonic clock.
  virtual std::uint64_t uptime() { return 0; }
  // Whether the index of groups and delivery times, which has so many bytes, may grow.
  virtual bool has_room_for_order(std::uint64_t /*bytes*/) { return true; }
  // MessageChoice::announcements() has something to log.
  virtual void announces() {}
  // A lower bound of a message's age, in milliseconds of a monotonic clock.
  virtual std::uint64_t least_age(std::optional<ArrivalTimes::Span> /*arrival*/) { return 0; }
};

}  // namespace coney
