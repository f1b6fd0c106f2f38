#include "broker/protocols/stomp/stomp_channel.h"

#include <fmt/format.h>

#include <cassert>

#include "broker/protocols/stomp/message_frame.h"
#include "broker/queue/stream/stream_header.h"

namespace coney {

// ---- the client's frames ----

void StompChannel::handle(const stomp::Frame& frame) {
  assert(!is_committing());
  answers_.begin(frame);
  dispatch(frame);
}

// An ACK or NACK has had its receipt already.
void StompChannel::continue_commit() {
  const auto kept = transactions_.next_committed();
  if (!kept) return;
  if (kept->frame().command == stomp::Command::kSend) {
    answers_.begin(kept->frame());
  } else {
    answers_.leave_unanswered();
  }
  dispatch(kept->frame());
}

void StompChannel::dispatch(const stomp::Frame& frame) {
  using stomp::Command;
  scope().begin_request();
  if (frame.command != Command::kSend) end_publishing();
  if (frame.command != Command::kAck) subscriptions().settlements().end_batch();
  switch (frame.command) {
    case Command::kSend:
      return sender_.send(frame);
    case Command::kAck:
    case Command::kNack:
      return acknowledger_.settle(frame);
    case Command::kSubscribe:
      return subscriber_.subscribe(frame);
    case Command::kUnsubscribe:
      return subscriber_.unsubscribe(frame);
    case Command::kBegin:
      return transactions_.begin(frame);
    case Command::kCommit:
      return transactions_.commit(frame);
    case Command::kAbort:
      return transactions_.abort(frame);
    default:
      return answers_.refuse({"Bad command", fmt::format("Could not interpret command \"{}\"\n",
                                                         shown_in_stomp_error(frame.name))});
  }
}

// ---- answers ----

std::optional<std::string_view> StompChannel::pending_receipt() const {
  if (const auto& receipt = answers_.receipt()) return *receipt;
  return transactions_.commit_receipt();
}

void StompChannel::after_answers(std::function<void()> then) {
  if (!answers_.is_waiting()) return then();
  after_answers_ = std::move(then);
}

void StompChannel::on_flush() {
  if (after_answers_ && !answers_.is_waiting() && !closing())
    std::exchange(after_answers_, nullptr)();
}

// ---- deliveries ----

std::string StompChannel::delivery_prefix(std::string_view consumer_tag) const {
  return message_frame_prefix(consumer_tag, connection_.identity().session_id);
}

void StompChannel::send_deliveries(const Consumer& consumer, DeliveryTag first, bool redelivered,
                                   std::span<const MessageRef> messages) {
  if (!consumer.no_ack) acknowledger_.note_deliveries(consumer.number, first, messages.size());
  for (const MessageRef& message : messages)
    write_message(consumer, first++, redelivered, message, message->header());
  connection_.output_changed();
}

void StompChannel::send_stream_message(const Consumer& consumer, DeliveryTag tag,
                                       const MessageRef& message, QueuePosition offset) {
  thread_local std::string header;
  write_stream_header(header, message->header(), offset);
  acknowledger_.note_deliveries(consumer.number, tag, 1);
  write_message(consumer, tag, false, message, header);
  connection_.output_changed();
}

void StompChannel::write_message(const Consumer& consumer, DeliveryTag tag, bool redelivered,
                                 const MessageRef& message, std::string_view content_header) {
  const bool has_ack_header =
      !consumer.no_ack && connection_.identity().protocol == ClientProtocol::kStomp12;
  const StompDelivery delivery{consumer.prefix, scope().config().stomp.topic_exchange, tag,
                               redelivered, has_ack_header};
  OutputBuffer& output = connection_.output();
  output.append_stored(room_for_message_head(delivery, *message, content_header), [&](char* to) {
    return store_message_head(to, delivery, *message, content_header);
  });
  const std::string_view body = message->body();
  body.size() < OutputBuffer::kReferenceFrom ? output.append(body)
                                             : output.append_reference(message, body);
  output.append(as_configured(stomp::kFrameEnd, scope().config().stomp));
}

void StompChannel::send_cancel(const Consumer& consumer) {
  connection_.output().append(
      as_configured(subscriber_.cancelled(consumer), scope().config().stomp));
  connection_.output_changed();
}

}  // namespace coney
