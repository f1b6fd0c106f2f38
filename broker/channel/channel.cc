#include "broker/channel/channel.h"

#include "broker/arguments/erlang_term.h"
#include "broker/channel/binding_methods.h"
#include "broker/channel/exchange_methods.h"
#include "broker/channel/queue_methods.h"

namespace coney {

// ---- methods ----

template <typename Method, typename Handler>
void Channel::call(std::string_view bytes, Handler&& handler) {
  const auto method = amqp::decode_arguments<Method>(bytes);
  if (method) return handler(*method);
  if (method.error() == amqp::DecodeError::kMalformedUtf8) {
    return client_.fail_connection(ReplyCode::kFrameError, "Malformed UTF-8 in shortstr");
  }
  client_.fail(connection_error(ReplyCode::kFrameError, "cannot decode " + erlang_binary(bytes)));
}

void Channel::on_method(std::string_view payload) {
  if (publisher_.receives_content()) return publisher_.interrupt();
  if (publisher_.repeats(payload)) return;
  client_.begin_method();
  handle_when_authorised(payload);
}

void Channel::handle_when_authorised(std::string_view payload) {
  handle_method(payload);
  if (!client_.rights().has_questions()) return;
  client_.rights().ask([this, method = std::string(payload)] {
    if (!closing()) handle_when_authorised(method);
  });
}

void Channel::handle_method(std::string_view payload) {
  amqp::Decoder decoder(payload);
  amqp::MethodId id;
  id.class_id = decoder.u16();
  id.method_id = decoder.u16();
  client_.handles(id);
  const std::string_view bytes = decoder.rest();
  switch (id.packed()) {
#define CONEY_CASE(METHOD, CALL)          \
  case amqp::METHOD::kMethod.id.packed(): \
    return call<amqp::METHOD>(bytes, [&]([[maybe_unused]] const amqp::METHOD& method) { CALL; })
    CONEY_CASE(BasicPublish, publisher_.begin(payload, method));
    CONEY_CASE(BasicAck, settlements_.on(method));
    CONEY_CASE(BasicNack, settlements_.on(method));
    CONEY_CASE(BasicReject, settlements_.on(method));
    CONEY_CASE(BasicRecover, settlements_.on(method));
    CONEY_CASE(BasicRecoverAsync, settlements_.on(method));
    CONEY_CASE(BasicGet, deliveries_.on(method));
    CONEY_CASE(BasicQos, deliveries_.on(method));
    CONEY_CASE(BasicConsume, consumers_.on(method));
    CONEY_CASE(BasicCancel, consumers_.on(method));
    CONEY_CASE(ChannelFlow, on(method));
    CONEY_CASE(ChannelClose, on(method));
    CONEY_CASE(AccessRequest, client_.send(amqp::AccessRequestOk{.reserved_1 = 1}));
    CONEY_CASE(ExchangeDeclare, handle(client_, method));
    CONEY_CASE(ExchangeDelete, handle(client_, method));
    CONEY_CASE(ExchangeBind, handle(client_, method));
    CONEY_CASE(ExchangeUnbind, handle(client_, method));
    CONEY_CASE(QueueDeclare, handle(client_, method));
    CONEY_CASE(QueueBind, handle(client_, method));
    CONEY_CASE(QueueUnbind, handle(client_, method));
    CONEY_CASE(QueuePurge, handle(client_, method));
    CONEY_CASE(QueueDelete, handle(client_, method));
    CONEY_CASE(ConfirmSelect, publisher_.on(method));
    CONEY_CASE(TxSelect, transaction_.on(method));
    CONEY_CASE(TxCommit, transaction_.on(method));
    CONEY_CASE(TxRollback, transaction_.on(method));
#undef CONEY_CASE
    case amqp::BasicCancelOk::kMethod.id.packed():
      return client_.fail_connection(ReplyCode::kInternalError, "");
    default:
      client_.fail(connection_error(ReplyCode::kCommandInvalid, "unimplemented method"));
  }
}

void Channel::on(const amqp::ChannelFlow& flow) {
  if (flow.active) return client_.send(amqp::ChannelFlowOk{.active = true});
  client_.fail(connection_error(ReplyCode::kNotImplemented, "active=false"));
}

void Channel::on(const amqp::ChannelClose&) {
  release([this] {
    end_of_turn();  // nothing may follow close-ok
    client_.send(amqp::ChannelCloseOk{});
    client_.connection().channel_closed(number());  // destroys this
  });
}

// ---- content and confirms ----

// In end_of_turn().
void Channel::confirm_later() {
  if (publisher_.has_confirms() && !std::exchange(flush_marked_, true)) {
    client_.connection().flush_channel_later(*this);
  }
}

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
  if (!client_.rights().has_questions()) return;
  client_.rights().ask([this] {
    if (closing()) return;
    publisher_.take_message();
    after_content();
  });
}

void Channel::confirm(const ConfirmMail& mail) {
  publisher_.settle(mail);
  if (uncommitted_.transactional) return transaction_.go_on();
  confirm_later();
}

// What it has of queues there is given to others: settling it says nothing any more.
void Channel::node_lost(NodeNumber node) {
  consumers_.node_lost(node);
  unacked_.visit(0, [node](DeliveryTag, Unacked& delivery) {
    if (node_of(delivery.queue.shard) == node) delivery.lose();
  });
}

// ---- end of life ----

void Channel::set_closing() {
  end_of_turn();  // nothing may follow the close
  release(nullptr);
  client_.set_closing();
  publisher_.forget_content();
}

void Channel::release(std::function<void()> then) {
  if (std::exchange(released_, true)) {
    if (then) then();
    return;
  }
  publisher_.count();
  stats_.tell_closed();
  transaction_.roll_back();
  client_.begin_method();
  // Consumers first: what goes back to the queues is not for them.
  const auto done = consumers_.cancel_all(std::move(then));
  deliveries_.go_on();
  settlements_.requeue_all(Settlement::kRequeue);
  done();
}

// ---- for who asks ----

UnackedList Channel::unacked(const UnackedCall& call) {
  return unacked_.list(call, client_.shard().ticks(), Shard::kTickInterval);
}

void Channel::report(std::vector<StatsEvent>& events) {
  if (released_) return;
  publisher_.count();
  ChannelGauges gauges;
  publisher_.measure(gauges);
  consumers_.measure(gauges);
  gauges.messages_unacknowledged = unacked_.size();
  gauges.messages_uncommitted = uncommitted_.publishes.size();
  gauges.acks_uncommitted = uncommitted_.settled.size();
  gauges.transactional = uncommitted_.transactional;
  gauges.closing = closing();
  stats_.report(events, gauges);
}

}  // namespace coney
