#include "broker/bridge/dialer.h"

#include <linux/tcp.h>
#include <netinet/in.h>

#include <filesystem>
#include <sstream>
#include <system_error>
#include <thread>

#include "broker/base/transport/tcp_transport.h"
#include "broker/base/transport/tls_transport.h"
#include "broker/config/tls_options.h"
#include "persistence/thread_name.h"

namespace coney {
namespace {

TlsOptions client_tls_options(const AmqpUri& uri, const Config& config) {
  TlsOptions options = tls_options(config.client_tls);
  for (const auto& [name, value] : uri.options) {
    if (name == "cacertfile") options.ca_certificate_file = value;
    if (name == "certfile") options.certificate_file = value;
    if (name == "keyfile") options.key_file = value;
    if (name == "password") options.key_password = value;
    if (name == "verify") options.verify_peer = value != "verify_none";
  }
  if (uri.options.contains("versions")) {
    options.versions.clear();
    std::istringstream names(uri.option("versions"));
    for (std::string name; std::getline(names, name, ',');) options.versions.push_back(name);
  }
  if (const auto depth = uri.number_option("depth")) {
    options.depth = static_cast<int>(std::clamp<std::int64_t>(*depth, 0, UINT8_MAX));
  }
  return options;
}

std::string server_name_of(const AmqpUri& uri, const Config& config) {
  std::string name = uri.option("server_name_indication");
  if (name.empty()) name = config.client_server_name;
  if (name.empty()) return uri.host;
  return name == "disable" ? "" : name;
}

SetupResult<std::shared_ptr<const TlsContext>> load_tls(const TlsOptions& options) {
  for (const std::string& file :
       {options.ca_certificate_file, options.certificate_file, options.key_file}) {
    std::error_code ignored;
    // A pipe or a device may never end.
    if (std::filesystem::is_other(file, ignored))
      return SetupError{"the TLS file " + file + " is not a regular file"};
  }
  return TlsContext::load_for_client(options);
}

}  // namespace

Dialer::Dialer(const std::shared_ptr<EventLoop>& loop, AmqpUri uri, const Config& config,
               std::shared_ptr<void> busy, Then then)
    : loop_(*loop),
      uri_(std::move(uri)),
      server_name_(server_name_of(uri_, config)),
      then_(std::move(then)) {
  const auto tell = [loop, weak = std::weak_ptr(self_)](const SetupResult<Prepared>& prepared) {
    loop->post([weak, prepared] {
      if (const auto self = weak.lock()) (*self)->begin(prepared);
    });
  };
  if (const auto literal = SocketAddress::parse(uri_.host, uri_.port); literal && !uri_.tls) {
    tell(Prepared{{*literal}, nullptr});
    return;
  }
  try {
    std::thread([tell, uri = uri_, options = client_tls_options(uri_, config),
                 busy = std::move(busy)]() mutable {
      name_this_thread("dialer");
      const auto prepared = prepare(uri, options);
      busy.reset();
      tell(prepared);
    }).detach();
  } catch (const std::system_error&) {
    tell(SetupError{"cannot start a thread for the DNS lookup"});
  }
}

SetupResult<Dialer::Prepared> Dialer::prepare(const AmqpUri& uri, const TlsOptions& options) {
  Prepared prepared{look_up(uri.host, uri.port), nullptr};
  if (prepared.addresses.empty()) return SetupError{"cannot resolve the host name"};
  if (!uri.tls) return prepared;
  const auto tls = load_tls(options);
  if (!tls) return tls.error();
  prepared.tls = *tls;
  return prepared;
}

void Dialer::begin(const SetupResult<Prepared>& prepared) {
  if (!prepared) return then_(prepared.error());
  addresses_ = prepared->addresses;
  tls_ = prepared->tls;
  try_next_address("");
}

std::unique_ptr<Transport> Dialer::make_transport() {
  if (!tls_) return std::make_unique<TcpTransport>(std::move(socket_));
  auto tls = std::make_unique<TlsTransport>(std::move(socket_), *tls_);
  tls->be_client_of(server_name_);
  return tls;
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
  transport_ = make_transport();
  watch_ = loop_.watch(transport_->fd(), *this);
  shake_hands();
}

void Dialer::shake_hands() {
  const IoResult result = transport_->handshake();
  if (result.status == IoStatus::kWantRead) return watch_->wait_readable();
  if (result.status == IoStatus::kWantWrite) return watch_->wait_writable();
  watch_.reset();
  if (result.status == IoStatus::kOk) return then_(std::move(transport_));
  then_(SetupError{result.error.empty() ? "the connection was closed during the TLS handshake"
                                        : result.error});
}

}  // namespace coney
