#include "broker/bridge/dialer.h"

#include <netdb.h>
#include <netinet/tcp.h>

#include <system_error>
#include <thread>

#include "broker/transport/tcp_transport.h"
#include "broker/transport/tls_transport.h"

namespace coney {
namespace {

std::vector<SocketAddress> look_up(const std::string& host, std::uint16_t port) {
  addrinfo wanted{.ai_socktype = SOCK_STREAM}, *found = nullptr;
  std::vector<SocketAddress> addresses;
  if (::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &wanted, &found) != 0)
    return addresses;
  for (const addrinfo* each = found; each; each = each->ai_next)
    addresses.push_back(SocketAddress::from(each->ai_addr));
  ::freeaddrinfo(found);
  return addresses;
}

SetupResult<std::unique_ptr<Transport>> transport_for(FileDescriptor socket, const AmqpUri& uri) {
  if (!uri.tls)
    return std::unique_ptr<Transport>(std::make_unique<TcpTransport>(std::move(socket)));
  const auto context =
      TlsContext::load_for_client({.ca_certificate_file = uri.option("cacertfile"),
                                   .certificate_file = uri.option("certfile"),
                                   .key_file = uri.option("keyfile"),
                                   .key_password = uri.option("password"),
                                   .verify_peer = uri.option("verify") != "verify_none"});
  if (!context) return context.error();
  auto tls = std::make_unique<TlsTransport>(std::move(socket), **context);
  const std::string name = uri.option("server_name_indication");
  tls->be_client_of(name.empty() ? uri.host : name == "disable" ? "" : name);
  return std::unique_ptr<Transport>(std::move(tls));
}

}  // namespace

// A lookup cannot be given up, so it has a thread that nobody waits for.
Dialer::Dialer(const std::shared_ptr<EventLoop>& loop, AmqpUri uri, Then then)
    : loop_(*loop), uri_(std::move(uri)), then_(std::move(then)) {
  const auto tell = [loop, weak = std::weak_ptr(self_)](const std::vector<SocketAddress>& addresses,
                                                        const char* otherwise) {
    loop->post([weak, addresses, otherwise] {
      const auto self = weak.lock();
      if (!self) return;
      (*self)->addresses_ = addresses;
      (*self)->try_next_address(otherwise);
    });
  };
  if (const auto literal = SocketAddress::parse(uri_.host, uri_.port)) {
    tell({*literal}, "");
    return;
  }
  try {
    std::thread([tell, host = uri_.host, port = uri_.port] {
      tell(look_up(host, port), "the host is not known");
    }).detach();
  } catch (const std::system_error&) {
    tell({}, "there is no thread to look the host up");
  }
}

void Dialer::try_next_address(const std::string& last_error) {
  watch_.reset();
  if (addresses_.empty()) return then_(SetupError{last_error});
  sockaddr_storage address{};
  const socklen_t size = addresses_.front().to_sockaddr(address);
  addresses_.erase(addresses_.begin());
  socket_.reset(::socket(address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket_ || (::connect(socket_.get(), reinterpret_cast<sockaddr*>(&address), size) != 0 &&
                   errno != EINPROGRESS)) {
    return try_next_address(std::system_category().message(errno));
  }
  const int on = 1;
  ::setsockopt(socket_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  watch_ = loop_.watch(socket_.get(), *this);
  watch_->wait_writable();
}

void Dialer::on_writable() {
  if (transport_) return shake_hands();
  int error = 0;
  socklen_t size = sizeof error;
  ::getsockopt(socket_.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  if (error != 0) return try_next_address(std::system_category().message(error));
  watch_.reset();
  auto transport = transport_for(std::move(socket_), uri_);
  if (!transport) return then_(transport.error());
  transport_ = std::move(*transport);
  watch_ = loop_.watch(transport_->fd(), *this);
  shake_hands();
}

void Dialer::shake_hands() {
  const IoResult result = transport_->handshake();
  if (result.status == IoStatus::kWantRead) return watch_->wait_readable();
  if (result.status == IoStatus::kWantWrite) return watch_->wait_writable();
  watch_.reset();
  if (result.status == IoStatus::kOk) return then_(std::move(transport_));
  then_(SetupError{result.error.empty() ? "closed in the TLS handshake" : result.error});
}

}  // namespace coney
