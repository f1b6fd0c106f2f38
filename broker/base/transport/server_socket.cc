#include "broker/base/transport/server_socket.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <poll.h>

#include <system_error>

#include "broker/base/transport/socket_address.h"

namespace coney {
namespace {

SetupError error_of(int code) {
  return {std::system_category().message(code)};
}

SetupResult<FileDescriptor> connect_to(const SocketAddress& server, Deadline deadline, int type) {
  sockaddr_storage address{};
  const socklen_t size = server.to_sockaddr(address);
  FileDescriptor socket(::socket(address.ss_family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket || (::connect(socket.get(), reinterpret_cast<sockaddr*>(&address), size) != 0 &&
                  errno != EINPROGRESS)) {
    return error_of(errno);
  }
  if (!wait_for_socket(socket.get(), POLLOUT, deadline)) return error_of(ETIMEDOUT);
  int error = 0;
  socklen_t error_size = sizeof error;
  ::getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &error_size);
  if (error != 0) return error_of(error);
  const int on = 1;
  if (type == SOCK_STREAM) ::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return socket;
}

}  // namespace

SetupResult<FileDescriptor> connect_to_server(const std::string& host, std::uint16_t port,
                                              Deadline deadline, int type) {
  const std::vector<SocketAddress> addresses = look_up(host, port);
  SetupError last{"cannot resolve the host name"};
  auto left = static_cast<std::int64_t>(addresses.size());
  for (const SocketAddress& address : addresses) {
    // An address that does not answer leaves the others their share of the time.
    const Deadline now = Deadline::clock::now();
    auto socket = connect_to(address, now + (deadline - now) / left--, type);
    if (socket) return socket;
    last = socket.error();
  }
  return last;
}

bool wait_for_socket(int socket, short events, Deadline deadline) {
  for (;;) {
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - Deadline::clock::now());
    if (left.count() <= 0) return false;
    pollfd watched{.fd = socket, .events = events};
    const int ready = ::poll(&watched, 1, static_cast<int>(left.count()));
    if (ready > 0 || (ready < 0 && errno != EINTR)) return true;
  }
}

}  // namespace coney
