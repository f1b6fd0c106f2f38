#pragma once
// Turns the methods of a channel into calls of the shared layer (broker/client), and their results
// into answers. Used on the connection's shard.

#include "amqp/methods.h"

namespace coney {

class Channel;

// channel_methods.cc: the classes channel, confirm and tx (spec 1.5 and 1.9)
void handle(Channel& channel, const amqp::ChannelFlow& method);
void handle(Channel& channel, const amqp::ChannelClose& method);
void handle(Channel& channel, const amqp::AccessRequest& method);
void handle(Channel& channel, const amqp::ConfirmSelect& method);
void handle(Channel& channel, const amqp::TxSelect& method);
void handle(Channel& channel, const amqp::TxCommit& method);
void handle(Channel& channel, const amqp::TxRollback& method);

// exchange_methods.cc (spec 1.6)
void handle(Channel& channel, const amqp::ExchangeDeclare& method);
void handle(Channel& channel, const amqp::ExchangeDelete& method);
void handle(Channel& channel, const amqp::ExchangeBind& method);
void handle(Channel& channel, const amqp::ExchangeUnbind& method);

// queue_methods.cc (spec 1.7)
void handle(Channel& channel, const amqp::QueueDeclare& method);
void handle(Channel& channel, const amqp::QueueBind& method);
void handle(Channel& channel, const amqp::QueueUnbind& method);
void handle(Channel& channel, const amqp::QueuePurge& method);
void handle(Channel& channel, const amqp::QueueDelete& method);

// basic_methods.cc (spec 1.8), apart from basic.publish
void handle(Channel& channel, const amqp::BasicQos& method);
void handle(Channel& channel, const amqp::BasicConsume& method);
void handle(Channel& channel, const amqp::BasicCancel& method);
void handle(Channel& channel, const amqp::BasicGet& method);
void handle(Channel& channel, const amqp::BasicAck& method);
void handle(Channel& channel, const amqp::BasicReject& method);
void handle(Channel& channel, const amqp::BasicNack& method);
void handle(Channel& channel, const amqp::BasicRecover& method);
void handle(Channel& channel, const amqp::BasicRecoverAsync& method);

}  // namespace coney
