#pragma once
// From a URI to a byte stream, without waiting: reads the TLS files, looks the host up, tries its
// addresses in turn, and makes the TLS handshake. Used on the thread of its loop.

#include <functional>
#include <memory>
#include <vector>

#include "broker/base/transport/setup_error.h"
#include "broker/base/transport/socket_address.h"
#include "broker/base/transport/tls_context.h"
#include "broker/base/transport/transport.h"
#include "broker/config/config.h"
#include "broker/shard/event_loop.h"
#include "broker/topology/amqp_uri.h"

namespace coney {

class Dialer final : private SocketHandler {
 public:
  // Called once, in a later turn, unless the dialer has gone by then.
  using Then = std::function<void(SetupResult<std::unique_ptr<Transport>>)>;

  // `config` has the TLS options that the URI leaves out.
  // A file or a name server may block for ever, so they are asked on a thread that nobody waits
  // for. That thread holds `busy` until it ends, which may be long after the dialer has gone.
  Dialer(const std::shared_ptr<EventLoop>& loop, AmqpUri uri, const Config& config,
         std::shared_ptr<void> busy, Then then);

 private:
  struct Prepared {
    std::vector<SocketAddress> addresses;
    std::shared_ptr<const TlsContext> tls;  // null: the URI asks for no TLS
  };

  static SetupResult<Prepared> prepare(const AmqpUri& uri, const TlsOptions& options);
  void begin(const SetupResult<Prepared>& prepared);
  std::unique_ptr<Transport> make_transport();
  void on_readable() override { shake_hands(); }
  void on_writable() override;
  void try_next_address(const std::string& last_error);
  void shake_hands();

  EventLoop& loop_;
  const AmqpUri uri_;
  const std::string server_name_;  // empty: none is sent or verified
  const Then then_;
  const std::shared_ptr<Dialer*> self_ = std::make_shared<Dialer*>(this);
  std::vector<SocketAddress> addresses_;  // not tried yet
  std::shared_ptr<const TlsContext> tls_;
  FileDescriptor socket_;
  std::unique_ptr<Transport> transport_;
  std::unique_ptr<SocketWatch> watch_;
};

}  // namespace coney
