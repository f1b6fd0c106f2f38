#pragma once
// Who publishes to queues and consumes from them, as queues see it: the connection of a client. On
// another shard it is told by mail, which has the same content.

#include <cstdint>

#include "broker/ids.h"
#include "broker/message/message.h"
#include "broker/message/message_run.h"
#include "broker/queue/interfaces/queue_call.h"
#include "persistence/message_facts.h"

namespace coney {

// Messages for a consumer, from `position` on. All that is said holds for each.
struct DeliverMail {
  ConsumerKey consumer;
  QueueId queue;
  QueuePosition position = 0;
  bool redelivered = false;
  bool limited = false;   // took one of the channel's global prefetch
  DeliveryCounts counts;  // shown to the client when it was acquired before
  MessageRun messages;

  DeliverMail one(std::uint32_t n) const {
    return {consumer, queue, position + n, redelivered, limited, counts, messages.all()[n]};
  }
};
// What became of messages that the client published.
struct ConfirmMail {
  PublishId first;
  std::uint32_t count = 1;  // consecutive sequences
  bool accepted = true;     // false: basic.nack

  // True: `next` follows it, and is a part of it now.
  bool join(const ConfirmMail& next) {
    if (first.after(count) != next.first || accepted != next.accepted) return false;
    count += next.count;
    return true;
  }
};
// What a queue asks of a publisher.
enum class Pace : std::uint8_t {
  kFree,
  kYields,    // the queue's consumers cannot keep up: they get more turns
  kHeld,      // it waits for them (PublisherFlow)...
  kReleased,  // ...until this comes
};
// So much of what the client mailed to queues has been taken.
struct PublishCreditMail {
  ConnectionId publisher;
  std::uint64_t bytes = 0;
  Pace pace = Pace::kFree;
};
struct QueueAnswerMail {
  ConnectionId caller;
  QueueId queue;
  QueueAnswer answer;
};

// Used on its own shard's thread. Nothing here waits or fails: what the client cannot take goes
// back to its queue by mail.
class QueueClient {
 public:
  virtual ~QueueClient() = default;

  virtual void deliver(DeliverMail& mail) = 0;     // from a queue of this shard, at once
  virtual void on_deliver(DeliverMail& mail) = 0;  // from another shard
  virtual void on_confirm(const ConfirmMail& mail) = 0;
  virtual void on_publish_credit(const PublishCreditMail& mail) = 0;
  virtual void on_queue_answer(QueueAnswerMail& mail) = 0;
  virtual void on_consumer_cancelled(const ConsumerKey& consumer) = 0;  // by the queue
};

}  // namespace coney
