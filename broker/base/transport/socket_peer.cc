#include "broker/base/transport/socket_peer.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

namespace coney {

bool peer_has_ended(int socket) {
  pollfd watched{.fd = socket, .events = POLLRDHUP, .revents = 0};  // POLLHUP and POLLERR always
  return ::poll(&watched, 1, 0) == 1;
}

bool has_unread_bytes(int socket) {
  int count = 0;
  return ::ioctl(socket, FIONREAD, &count) == 0 && count > 0;
}

// The end of the stream counts as a byte.
bool has_sent_anything(int socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  const bool known = ::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) == 0;
  return !known || info.tcpi_bytes_received > 1;
}

}  // namespace coney
