#pragma once
// The MakeClient of STOMP.

#include <memory>
#include <string>

#include "broker/base/ids.h"

namespace coney {

class Shard;
class ShardClient;
class SocketAddress;
class Transport;

std::unique_ptr<ShardClient> make_stomp_connection(Shard& shard, ConnectionId id,
                                                   std::unique_ptr<Transport> transport,
                                                   const SocketAddress& client,
                                                   const SocketAddress& server,
                                                   const std::string& listener);

}  // namespace coney
