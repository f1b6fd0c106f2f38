#pragma once
// Makes the connection of a client whose protocol header is that of AMQP 1.0; see
// ClientConnection::hand_over().

#include <memory>
#include <string>

#include "broker/client/client_connection.h"

namespace coney {

std::unique_ptr<ClientConnection> make_amqp10_connection(Shard& shard, ConnectionId id,
                                                         std::unique_ptr<Transport> transport,
                                                         const SocketAddress& client,
                                                         const SocketAddress& server,
                                                         const std::string& listener);

}  // namespace coney
