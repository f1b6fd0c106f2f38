#include "broker/protocols/stomp/stomp_acknowledger.h"

#include <fmt/format.h>

#include "amqp/methods.h"
#include "broker/protocols/stomp/message_frame.h"

namespace coney {

void StompAcknowledger::consumer_ends(ConsumerNumber consumer, bool has_lost_messages) {
  cumulative_.erase(consumer);
  if (has_lost_messages) unsettled_.erase(consumer);
}

void StompAcknowledger::note_deliveries(ConsumerNumber consumer, DeliveryTag first,
                                        std::size_t count) {
  if (!cumulative_.contains(consumer)) return;
  std::deque<Tags>& list = unsettled_[consumer];
  if (list.empty() || list.back().end != first) list.push_back({first, first});
  list.back().end += count;
}

// The receipt precedes the messages that the queue sends in response.
void StompAcknowledger::settle(const stomp::Frame& frame) {
  const auto tag = read_tag(frame);
  if (!tag) return;
  if (transactions_.has_to_hold(frame)) {
    channel_.end_batch();
    if (transactions_.hold(frame)) answers_.accept();
    return;
  }
  Subscriptions& subscriptions = channel_.subscriptions();
  const Unacked* delivery = subscriptions.unacked().find(*tag);
  if (delivery || subscriptions.unacked().may_be_late(*tag)) answers_.accept();
  if (delivery && unsettled_.contains(delivery->consumer))
    return settle_up_to(*tag, delivery->consumer, settlement_of(frame));
  if (frame.command == stomp::Command::kAck && subscriptions.settlements().acknowledge_later(*tag))
    return;
  channel_.end_batch();
  channel_.scope().handles(amqp::BasicAck::kMethod.id);
  subscriptions.settlements().settle(*tag, false, settlement_of(frame));
}

// Tells the client and returns nullopt if the frame names no message of this connection.
std::optional<DeliveryTag> StompAcknowledger::read_tag(const stomp::Frame& frame) {
  const ConnectionIdentity& identity = channel_.scope().connection().identity();
  const std::string_view header =
      identity.protocol == ClientProtocol::kStomp12 ? "id" : "message-id";
  const auto text = frame.find(header);
  const auto id = parse_stomp_message_id(text.value_or(""));
  Subscriptions& subscriptions = channel_.subscriptions();
  if (!text) {
    answers_.refuse({"Missing header",
                     fmt::format("\"{}\" must include the \"{}\" header\n", frame.name, header)});
  } else if (!id) {
    answers_.refuse({"Invalid header", fmt::format("\"{}\" must include a valid \"{}\" header\n",
                                                   frame.name, header)});
  } else if (id->session != identity.session_id ||
             !(subscriptions.unacked().find(id->tag) ||
               subscriptions.consumers().find_tag(id->consumer_tag))) {
    answers_.refuse(
        {"Subscription not found",
         fmt::format("Message with id \"{}\" has no subscription\n", shown_in_stomp_error(*text))});
  } else {
    return id->tag;
  }
  return std::nullopt;
}

Settlement StompAcknowledger::settlement_of(const stomp::Frame& frame) {
  if (frame.command == stomp::Command::kAck) return Settlement::kAcknowledge;
  const bool requeues =
      frame.flag("requeue").value_or(channel_.scope().config().stomp.nack_requeues);
  return requeues ? Settlement::kGiveBack : Settlement::kDiscard;
}

void StompAcknowledger::settle_up_to(DeliveryTag last, ConsumerNumber consumer,
                                     Settlement settlement) {
  UnackedWindow& unacked = channel_.subscriptions().unacked();
  std::deque<Tags>& list = unsettled_.at(consumer);
  UnackedRuns settled;
  while (!list.empty() && list.front().first <= last) {
    const DeliveryTag tag = list.front().first++;
    if (list.front().first == list.front().end) list.pop_front();
    if (unacked.find(tag)) settled.add(unacked.take(tag));
  }
  if (list.empty()) unsettled_.erase(consumer);
  channel_.subscriptions().settlements().tell_queues(settled, settlement);
}

}  // namespace coney
