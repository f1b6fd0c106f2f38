#pragma once
// What the audit log records of an AMQP client, apart from the changes of definitions that the
// topology reports. Used on the connection's shard.

#include "broker/channel/channel_host.h"
#include "broker/trace/audit_event.h"

namespace coney {

ActorPtr actor_of(const ConnectionIdentity& identity);

void audit_failed_login(ChannelHost& connection, const std::string& reason);
// Does nothing unless the error refuses access to a user who has logged in.
void audit_refusal(ChannelHost& connection, const ProtocolError& error);
void audit_purge(ChannelHost& connection, const QueueRecord& queue, std::uint64_t messages);

}  // namespace coney
