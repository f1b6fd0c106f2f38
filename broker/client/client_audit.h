#pragma once
// What the audit log records of a client, apart from the changes of definitions that the
// topology reports. Used on the connection's shard.

#include "broker/client/client_connection.h"
#include "broker/model/trace/audit_event.h"

namespace coney {

ActorPtr actor_of(const ConnectionIdentity& identity);

void audit_failed_login(ClientConnection& connection, const std::string& reason);
// Does nothing unless the error refuses access to a user who has logged in.
void audit_refusal(ClientConnection& connection, const ProtocolError& error);
void audit_purge(ClientConnection& connection, const QueueRecord& queue, std::uint64_t messages);

}  // namespace coney
