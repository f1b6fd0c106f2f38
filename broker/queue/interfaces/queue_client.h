#pragma once
// A client's connection as queues see it: a publisher and consumer. A client on another shard gets
// the same information by mail.

#include <cstdint>

#include "broker/base/ids.h"
#include "broker/base/link_credit.h"
#include "broker/model/message/message.h"
#include "broker/model/message/message_batch.h"
#include "broker/queue/interfaces/queue_call.h"
#include "broker/queue/interfaces/refusal.h"
#include "persistence/message_facts.h"

namespace coney {

// A batch of messages for a consumer, from `position` on. The fields apply to every message.
struct DeliverMail {
  ConsumerKey consumer;
  QueueId queue;
  QueuePosition position = 0;
  bool redelivered = false;
  bool limited = false;   // The delivery counts against the channel's global prefetch limit.
  DeliveryCounts counts;  // Shown to the client if the message was acquired before.
  MessageBatch messages;

  DeliverMail one(std::uint32_t n) const {
    return {consumer, queue, position + n, redelivered, limited, counts, messages.all()[n]};
  }
};
// The outcome of messages that the client has published.
struct ConfirmMail {
  PublishId first;
  std::uint32_t count = 1;  // The number of consecutive sequences.
  bool accepted = true;     // false: basic.nack
  // Why the messages were not accepted, and by which queue if that is known.
  QueueRefusal refusal = QueueRefusal::kUnavailable;
  QueueId refused_by{};

  bool is_of_deleted_queue() const { return !accepted && refusal == QueueRefusal::kDeleted; }
  // Merges `next` into this confirm if it follows directly, and returns whether it did.
  bool join(const ConfirmMail& next) {
    if (first.after(count) != next.first || accepted != next.accepted) return false;
    if (!accepted && (refusal != next.refusal || refused_by != next.refused_by)) return false;
    count += next.count;
    return true;
  }
};
struct LinkNoticeMail {
  ConsumerKey consumer;
  LinkNotice notice;
};
// The flow control that a queue imposes on a publisher.
enum class Pace : std::uint8_t {
  kFree,
  kYields,    // The queue's consumers cannot keep up, so they get more turns.
  kHeld,      // The publisher waits for the consumers (see PublisherFlow).
  kReleased,  // Ends kHeld.
};
// Queues have taken this many of the bytes that the client has mailed to them.
struct PublishCreditMail {
  ConnectionId publisher;
  std::uint64_t bytes = 0;
  Pace pace = Pace::kFree;
};
struct QueueAnswerMail {
  ConnectionId caller;
  QueueId queue;
  QueueAnswer answer;
  ChannelNumber channel = 0;  // As in QueueCaller.
};

// Used on the thread of the client's shard. No method waits or fails: messages that the client
// cannot take return to their queue by mail.
class QueueClient {
 public:
  virtual ~QueueClient() = default;

  virtual void deliver(DeliverMail& mail) = 0;     // from a queue of this shard, at once
  virtual void on_deliver(DeliverMail& mail) = 0;  // from another shard
  virtual void on_confirm(const ConfirmMail& mail) = 0;
  virtual void on_publish_credit(const PublishCreditMail& mail) = 0;
  virtual void on_queue_answer(QueueAnswerMail& mail) = 0;
  // The queue has cancelled the consumer.
  virtual void on_consumer_cancelled(const ConsumerKey& consumer) = 0;
  virtual void on_link_notice(const LinkNoticeMail& mail) = 0;
};

}  // namespace coney
