#include "broker/protocols/amqp091/channel/channel.h"
#include "broker/protocols/amqp091/channel/method_handlers.h"

namespace coney {

void handle(Channel& channel, const amqp::ChannelFlow& method) {
  if (method.active) return channel.send(amqp::ChannelFlowOk{.active = true});
  channel.scope().fail(connection_error(ReplyCode::kNotImplemented, "active=false"));
}

void handle(Channel& channel, const amqp::ChannelClose&) {
  channel.release([&channel] {
    channel.router().send_confirms();  // Nothing may follow close-ok.
    channel.send(amqp::ChannelCloseOk{});
    channel.scope().connection().channels().remove(channel.number());
  });
}

void handle(Channel& channel, const amqp::AccessRequest&) {
  channel.send(amqp::AccessRequestOk{.reserved_1 = 1});
}

void handle(Channel& channel, const amqp::ConfirmSelect& method) {
  if (channel.router().select_confirms() && !method.nowait) channel.send(amqp::ConfirmSelectOk{});
}

void handle(Channel& channel, const amqp::TxSelect&) {
  if (channel.transaction().select()) channel.send(amqp::TxSelectOk{});
}

void handle(Channel& channel, const amqp::TxCommit&) {
  channel.transaction().commit(channel.answer<amqp::TxCommitOk>());
}

void handle(Channel& channel, const amqp::TxRollback&) {
  if (channel.transaction().roll_back()) channel.send(amqp::TxRollbackOk{});
}

}  // namespace coney
