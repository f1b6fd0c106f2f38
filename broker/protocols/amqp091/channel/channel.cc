#include "broker/protocols/amqp091/channel/channel.h"

#include "broker/model/arguments/erlang_term.h"
#include "broker/protocols/amqp091/channel/content_frames.h"
#include "broker/protocols/amqp091/channel/method_handlers.h"
#include "broker/queue/stream/stream_header.h"

namespace coney {

// ---- methods ----

template <typename Method, typename Handler>
void Channel::call(std::string_view bytes, Handler&& handler) {
  const auto method = amqp::decode_arguments<Method>(bytes);
  if (method) return handler(*method);
  if (method.error() == amqp::DecodeError::kMalformedUtf8) {
    return scope().fail_connection(ReplyCode::kFrameError, "Malformed UTF-8 in shortstr");
  }
  scope().fail(connection_error(ReplyCode::kFrameError, "cannot decode " + erlang_binary(bytes)));
}

void Channel::on_method(std::string_view payload) {
  if (publisher_.receives_content()) return publisher_.interrupt();
  if (publisher_.repeats(payload)) return;
  scope().begin_request();
  handle_when_authorised(payload);
}

void Channel::handle_when_authorised(std::string_view payload) {
  handle_method(payload);
  if (!scope().rights().has_questions()) return;
  scope().rights().ask([this, method = std::string(payload)] {
    if (!closing()) handle_when_authorised(method);
  });
}

void Channel::handle_method(std::string_view payload) {
  amqp::Decoder decoder(payload);
  amqp::MethodId id;
  id.class_id = decoder.u16();
  id.method_id = decoder.u16();
  scope().handles(id);
  const std::string_view bytes = decoder.rest();
  switch (id.packed()) {
    case amqp::BasicPublish::kMethod.id.packed():
      return call<amqp::BasicPublish>(bytes,
                                      [&](auto& method) { publisher_.begin(payload, method); });
#define CONEY_CASE(METHOD)                \
  case amqp::METHOD::kMethod.id.packed(): \
    return call<amqp::METHOD>(bytes, [this](const amqp::METHOD& method) { handle(*this, method); })
      CONEY_CASE(BasicAck);
      CONEY_CASE(BasicNack);
      CONEY_CASE(BasicReject);
      CONEY_CASE(BasicRecover);
      CONEY_CASE(BasicRecoverAsync);
      CONEY_CASE(BasicGet);
      CONEY_CASE(BasicQos);
      CONEY_CASE(BasicConsume);
      CONEY_CASE(BasicCancel);
      CONEY_CASE(ChannelFlow);
      CONEY_CASE(ChannelClose);
      CONEY_CASE(AccessRequest);
      CONEY_CASE(ExchangeDeclare);
      CONEY_CASE(ExchangeDelete);
      CONEY_CASE(ExchangeBind);
      CONEY_CASE(ExchangeUnbind);
      CONEY_CASE(QueueDeclare);
      CONEY_CASE(QueueBind);
      CONEY_CASE(QueueUnbind);
      CONEY_CASE(QueuePurge);
      CONEY_CASE(QueueDelete);
      CONEY_CASE(ConfirmSelect);
      CONEY_CASE(TxSelect);
      CONEY_CASE(TxCommit);
      CONEY_CASE(TxRollback);
#undef CONEY_CASE
    case amqp::BasicCancelOk::kMethod.id.packed():
      return scope().fail_connection(ReplyCode::kInternalError, "");
    default:
      scope().fail(connection_error(ReplyCode::kCommandInvalid, "unimplemented method"));
  }
}

std::optional<std::string> Channel::queue_name(std::string_view name) {
  if (!name.empty()) return std::string(name);
  if (!last_queue_.empty()) return last_queue_;
  scope().fail(channel_error(ReplyCode::kNotFound, "no previously declared queue"));
  return std::nullopt;
}

std::optional<amqp::Table> Channel::argument_table(std::string_view bytes) {
  auto table = amqp::decode_table(bytes);
  if (table) {
    table->canonicalize();
    return std::move(*table);
  }
  scope().fail(
      connection_error(ReplyCode::kSyntaxError,
                       "malformed arguments table: " + std::string(to_string(table.error()))));
  return std::nullopt;
}

// ---- acknowledgements in a row ----

namespace {

constexpr std::size_t kAckSize = amqp::kFrameOverhead + 13;

// Returns 0 unless `bytes` begin with this channel's basic.ack without `multiple`.
DeliveryTag tag_of_single_ack(std::string_view bytes, ChannelNumber channel) {
  const amqp::FrameRead read = amqp::read_frame(bytes, kAckSize - amqp::kFrameOverhead);
  if (read.consumed != kAckSize || read.status != amqp::FrameStatus::kFrame ||
      read.frame.channel != channel ||
      read.frame.type != static_cast<std::uint8_t>(amqp::FrameType::kMethod))
    return 0;
  amqp::Decoder decoder(read.frame.payload);
  if (decoder.u32() != amqp::BasicAck::kMethod.id.packed()) return 0;
  const DeliveryTag tag = decoder.u64();
  return decoder.u8() == 0 ? tag : 0;
}

}  // namespace

[[gnu::flatten]] std::size_t Channel::take_acks(std::string_view bytes) {
  const ChannelNumber channel = number();
  const DeliveryTag first = tag_of_single_ack(bytes, channel);
  if (first == 0 || closing() || !scope().connection().takes_messages()) return 0;
  Settlements& settlements = subscriptions().settlements();
  std::string_view left = bytes;
  for (DeliveryTag tag = first; tag != 0 && settlements.acknowledge_later(tag);
       tag = tag_of_single_ack(left, channel))
    left.remove_prefix(kAckSize);
  settlements.end_batch();
  return bytes.size() - left.size();
}

// ---- content ----

void Channel::on_header(std::string_view payload) {
  publisher_.on_header(payload);
  after_content();
}

void Channel::on_body(std::string_view payload) {
  publisher_.on_body(payload);
  after_content();
}

void Channel::after_content() {
  confirm_later();
  if (!scope().rights().has_questions()) return;
  scope().rights().ask([this] {
    if (closing()) return;
    publisher_.take_message();
    after_content();
  });
}

// ---- output ----

std::string Channel::delivery_prefix(std::string_view consumer_tag) const {
  return coney::delivery_prefix(consumer_tag);
}

void Channel::send_deliveries(const Consumer& consumer, DeliveryTag first, bool redelivered,
                              std::span<const MessageRef> messages) {
  coney::send_deliveries(scope(), consumer.prefix, first, redelivered, messages);
}

void Channel::send_stream_message(const Consumer& consumer, DeliveryTag tag,
                                  const MessageRef& message, QueuePosition offset) {
  thread_local std::string header;
  write_stream_header(header, message->header(), offset);
  send_delivery(scope(), consumer.prefix, tag, false, message, header);
}

void Channel::send_cancel(const Consumer& consumer) {
  send(amqp::BasicCancel{.consumer_tag = consumer.tag, .no_wait = true});
}

void Channel::send_confirm(PublishSequence sequence, bool multiple, bool accepted) {
  if (accepted) return send(amqp::BasicAck{.delivery_tag = sequence, .multiple = multiple});
  send(amqp::BasicNack{.delivery_tag = sequence, .multiple = multiple, .requeue = true});
}

void Channel::send_return(const MessageRef& message) {
  std::string method;
  amqp::encode_method(method, amqp::BasicReturn{.reply_code = 312,
                                                .reply_text = "NO_ROUTE",
                                                .exchange = message->exchange(),
                                                .routing_key = message->routing_key()});
  send_content(scope(), method, message);
}

}  // namespace coney
