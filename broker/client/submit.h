#pragma once
// The only two ways from a protocol to the topology. See Topology::submit().

#include "broker/access/rules/permitted_command.h"
#include "broker/shard/shard.h"

namespace coney {

// The connection gets the answer as mail, unless it is invalid.
inline void submit_for(ConnectionId connection, Shard& shard, PermittedCommand command,
                       std::shared_ptr<CommandChain> chain = nullptr,
                       ActorPtr actor = broker_actor()) {
  shard.topology().submit(connection, std::move(command).take(), std::move(chain),
                          std::move(actor));
}

// `then` is called on the topology's thread.
inline void submit(Shard& shard, PermittedCommand command, Topology::Then then,
                   ActorPtr actor = broker_actor()) {
  shard.topology().submit(std::move(command).take(), std::move(then), std::move(actor));
}

}  // namespace coney
