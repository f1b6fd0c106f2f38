#pragma once
// What a client has said of itself and what was agreed. It is complete once the connection is open.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "amqp/field.h"
#include "broker/access/login/principal.h"
#include "broker/base/transport/socket_address.h"
#include "broker/model/stats/client_protocol.h"

namespace coney {

struct ConnectionIdentity {
  ClientProtocol protocol{};
  std::string user;
  Principal principal;  // Of that user, once the login has succeeded.
  std::string vhost;
  SocketAddress client;
  SocketAddress server;
  std::string name;  // "127.0.0.1:56789 -> 127.0.0.1:5672"
  std::shared_ptr<const amqp::Table> client_properties;
  std::string_view auth_mechanism;       // One of SaslMechanism's texts.
  std::optional<std::string> client_id;  // Topic permissions may refer to it.
  bool consumer_cancel_notify = false;   // The client can be told that a consumer was cancelled.
  bool authentication_failure_close = false;
  bool connection_blocked = false;
  bool nack_for_deleted_queue = false;  // See Router::counts_as_stored().
  std::uint16_t channel_max = 0;
  std::uint32_t frame_max = 0;  // 0: no limit
  std::uint16_t heartbeat = 0;  // seconds
  bool is_websocket = false;
  std::string session_id;    // Of STOMP.
  std::string container_id;  // Of AMQP 1.0.
  bool is_direct = false;    // A shovel or link of this node, without a socket.

  // For the log, with the name that the client gives itself: "... -> 127.0.0.1:5672 - billing".
  std::string title() const;
  // A direct client whose URI names no user. No permission is checked for it.
  bool is_broker() const;
};

}  // namespace coney
