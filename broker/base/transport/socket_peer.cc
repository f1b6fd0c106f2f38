#include "broker/base/transport/socket_peer.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

namespace coney {
namespace {

std::optional<tcp_info> info_of(int socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return std::nullopt;
  return info;
}

}  // namespace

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
  const auto info = info_of(socket);
  return !info || info->tcpi_bytes_received > 1;
}

std::optional<std::chrono::milliseconds> age_of_input(int socket) {
  const auto info = info_of(socket);
  if (!info) return std::nullopt;
  return std::chrono::milliseconds(info->tcpi_last_data_recv);
}

std::optional<std::chrono::milliseconds> age_of_output(int socket) {
  const auto info = info_of(socket);
  if (!info) return std::nullopt;
  return std::chrono::milliseconds(info->tcpi_last_data_sent);
}

}  // namespace coney
