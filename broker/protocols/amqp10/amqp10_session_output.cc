#include "broker/model/arguments/resource_text.h"
#include "broker/protocols/amqp10/amqp10_session.h"
#include "broker/protocols/amqp10/consumer_link.h"
#include "broker/protocols/amqp10/reply_link.h"

// What the shared layer has for the client.

namespace coney {

// ---- publishers ----

void Amqp10Session::send_confirm(PublishSequence sequence, bool multiple, bool accepted) {
  if (!closing()) publisher_.confirm(sequence, multiple, accepted);
}

void Amqp10Session::send_return(const MessageRef& /*message*/) {
  publisher_.note_unroutable();
  has_unroutable_ = true;
}

void Amqp10Session::note_refusal(PublishSequence first, std::uint32_t count, QueueId queue,
                                 QueueRefusal reason) {
  publisher_.note_refusal(first, count, queue, reason);
}

// ---- consumers ----

ConsumerLink* Amqp10Session::consumer_link_of(const Consumer& consumer) const {
  assert(!consumer.direct_reply);
  return static_cast<ConsumerLink*>(links_.of_consumer(consumer.number));
}

void Amqp10Session::send_deliveries(const Consumer& consumer, DeliveryTag /*first*/,
                                    bool /*redelivered*/, std::span<const MessageRef> messages) {
  assert(consumer.direct_reply);
  auto* link = static_cast<ReplyLink*>(links_.of_consumer(consumer.number));
  if (!link) return;
  for (const MessageRef& reply : messages) link->deliver(reply);
}

void Amqp10Session::send_stream_message(const Consumer& /*consumer*/, DeliveryTag /*tag*/,
                                        const MessageRef& /*message*/, QueuePosition /*offset*/) {
  assert(false && "the consumers of links have link credit");
}

// A link allows its queue nothing before it is in the table, and leaves it after its consumer.
void Amqp10Session::send_on_credit(const Consumer& consumer, DeliveryTag first, DeliverMail& mail) {
  ConsumerLink* link = consumer_link_of(consumer);
  assert(link);
  link->deliver(first, mail);
}

void Amqp10Session::send_available(const Consumer& consumer, std::uint64_t messages) {
  if (ConsumerLink* link = consumer_link_of(consumer)) link->take_available(messages);
}

void Amqp10Session::send_activity(const Consumer& consumer, bool is_active) {
  if (ConsumerLink* link = consumer_link_of(consumer)) link->take_activity(is_active);
}

void Amqp10Session::send_timed_out(const Consumer& consumer, DeliveryTag tag) {
  ConsumerLink* link = consumer_link_of(consumer);
  if (link && link->take_timeout(tag))
    return subscriptions().settlements().settle(tag, false, Settlement::kGiveBack);
  deliveries_.note_timeout(tag);
  flush_later();
}

// A consumer that has lost its permission ends its whole session; see check_rights().
void Amqp10Session::send_cancel(const Consumer& consumer) {
  namespace condition = amqp10::condition;
  ConsumerLink* link = consumer_link_of(consumer);
  if (!link) return;
  ClientScope& client = scope();
  const std::string queue = queue_text(consumer.queue_name, client.vhost_name());
  if (!client.shard().exists(consumer.queue.shard)) {
    link->give_up({condition::kIllegalState, "the node of " + queue + " is down or inaccessible"});
  } else {
    link->give_up({condition::kResourceDeleted, queue + " was deleted"});
  }
}

}  // namespace coney
