// IPv4 and Unix stream sockets, and the resolver. The simulated machines have no IPv6.

#include <arpa/inet.h>
#include <linux/tcp.h>
#include <netdb.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>

#include "tests/sim/libc/calls.h"

using namespace coney::sim::os;

namespace {

Address read_address(const sockaddr* address) {
  if (address->sa_family == AF_UNIX) {
    return {.path = reinterpret_cast<const sockaddr_un*>(address)->sun_path};
  }
  const auto* inet = reinterpret_cast<const sockaddr_in*>(address);
  return {ntohl(inet->sin_addr.s_addr), ntohs(inet->sin_port)};
}

sockaddr_in inet_address(const Address& address) {
  return {AF_INET, htons(address.port), {htonl(address.host)}};
}

template <typename Value>
int give(const Value& value, void* into, socklen_t* size) {
  if (!into) return 0;
  std::memcpy(into, &value, std::min<std::size_t>(*size, sizeof value));
  *size = sizeof value;
  return 0;
}

int give_address(const Socket& socket, const Address& address, sockaddr* into, socklen_t* size) {
  return socket.is_unix() ? give(sa_family_t{AF_UNIX}, into, size)
                          : give(inet_address(address), into, size);
}

template <typename Operation>
auto with_socket(int fd, const Operation& operation)
    -> decltype(operation(std::declval<Socket&>())) {
  const auto socket = find<Socket>(fd);
  return socket ? operation(*socket) : status_of(-EBADF);
}

long receive(int fd, std::span<char> into, int flags) {
  return with_socket(fd, [&](Socket& socket) {
    return when_ready(socket, (flags & MSG_DONTWAIT) == 0, [&] {
      return (flags & MSG_PEEK) != 0 ? socket.peek(into) : socket.read(into);
    });
  });
}

long transmit(int fd, std::string_view bytes, int flags) {
  return with_socket(fd, [&](Socket& socket) {
    return when_ready(socket, (flags & MSG_DONTWAIT) == 0, [&] { return socket.write(bytes); });
  });
}

struct Resolved {
  addrinfo entry;
  sockaddr_in address;
};

}  // namespace

extern "C" {

int socket(int family, int type, int protocol) noexcept {
  PASS_ON(socket, family, type, protocol);
  if (family != AF_INET && family != AF_UNIX) return status_of(-EAFNOSUPPORT);
  const auto made = std::make_shared<Socket>(this_machine(), family == AF_UNIX);
  made->is_blocking = (type & SOCK_NONBLOCK) == 0;
  return this_process().add(made);
}

int bind(int fd, const sockaddr* address, socklen_t size) noexcept {
  PASS_ON(bind, fd, address, size);
  return with_socket(fd, [&](Socket& each) { return status_of(each.bind(read_address(address))); });
}

int listen(int fd, int backlog) noexcept {
  PASS_ON(listen, fd, backlog);
  return with_socket(fd, [](Socket& each) { return status_of(each.listen()); });
}

int accept4(int fd, sockaddr* address, socklen_t* size, int flags) {
  PASS_ON(accept4, fd, address, size, flags);
  return with_socket(fd, [&](Socket& listener) {
    return static_cast<int>(when_ready(listener, true, [&]() -> long {
      const std::shared_ptr<Socket> accepted = listener.accept();
      if (!accepted) return -EAGAIN;
      accepted->is_blocking = (flags & SOCK_NONBLOCK) == 0;
      give_address(*accepted, accepted->remote() ? *accepted->remote() : Address{}, address, size);
      return this_process().add(accepted);
    }));
  });
}

int accept(int fd, sockaddr* address, socklen_t* size) {
  return accept4(fd, address, size, 0);
}

int connect(int fd, const sockaddr* address, socklen_t size) {
  PASS_ON(connect, fd, address, size);
  return with_socket(fd, [&](Socket& each) {
    const long result = each.connect(read_address(address));
    if (result != -EINPROGRESS || !each.is_blocking) return status_of(result);
    while (each.is_connecting()) each.waiters.wait();
    return status_of(-each.take_error());
  });
}

int shutdown(int fd, int how) noexcept {
  PASS_ON(shutdown, fd, how);
  return with_socket(
      fd, [&](Socket& each) { return how == SHUT_RD ? 0 : status_of(each.shut_down()); });
}

ssize_t recv(int fd, void* into, size_t size, int flags) {
  PASS_ON(recv, fd, into, size, flags);
  return receive(fd, {static_cast<char*>(into), size}, flags);
}

ssize_t recvmsg(int fd, msghdr* message, int flags) {
  PASS_ON(recvmsg, fd, message, flags);
  long total = 0;
  for (const iovec& piece : std::span(message->msg_iov, message->msg_iovlen)) {
    if (piece.iov_len == 0) continue;
    const long count = receive(fd, {static_cast<char*>(piece.iov_base), piece.iov_len},
                               total == 0 ? flags : flags | MSG_DONTWAIT);
    if (count <= 0) return total == 0 ? count : total;
    total += count;
  }
  return total;
}

ssize_t send(int fd, const void* bytes, size_t size, int flags) {
  PASS_ON(send, fd, bytes, size, flags);
  return transmit(fd, {static_cast<const char*>(bytes), size}, flags);
}

ssize_t sendmsg(int fd, const msghdr* message, int flags) {
  PASS_ON(sendmsg, fd, message, flags);
  std::string bytes;
  for (const iovec& piece : std::span(message->msg_iov, message->msg_iovlen)) {
    bytes.append(static_cast<const char*>(piece.iov_base), piece.iov_len);
  }
  return transmit(fd, bytes, flags);
}

ssize_t sendfile(int to, int from, off_t* offset, size_t size) noexcept {
  PASS_ON(sendfile, to, from, offset, size);
  std::string bytes(size, '\0');
  const ssize_t count = pread(from, bytes.data(), size, *offset);
  if (count <= 0) return count;
  bytes.resize(static_cast<std::size_t>(count));
  const ssize_t sent = transmit(to, bytes, MSG_NOSIGNAL);
  if (sent > 0) *offset += sent;
  return sent;
}

int getsockname(int fd, sockaddr* address, socklen_t* size) noexcept {
  PASS_ON(getsockname, fd, address, size);
  return with_socket(fd,
                     [&](Socket& each) { return give_address(each, each.local(), address, size); });
}

int getpeername(int fd, sockaddr* address, socklen_t* size) noexcept {
  PASS_ON(getpeername, fd, address, size);
  return with_socket(fd, [&](Socket& each) {
    return each.remote() ? give_address(each, *each.remote(), address, size) : status_of(-ENOTCONN);
  });
}

int setsockopt(int fd, int level, int name, const void* value, socklen_t size) noexcept {
  PASS_ON(setsockopt, fd, level, name, value, size);
  return with_socket(fd, [&](Socket& each) {
    if (level == SOL_SOCKET && name == SO_KEEPALIVE) each.keeps_alive = true;
    return 0;
  });
}

int getsockopt(int fd, int level, int name, void* value, socklen_t* size) noexcept {
  PASS_ON(getsockopt, fd, level, name, value, size);
  return with_socket(fd, [&](Socket& each) {
    if (level == SOL_SOCKET && name == SO_ERROR) return give(each.take_error(), value, size);
    if (level == SOL_SOCKET && name == SO_PEERCRED)
      return give(ucred{1, geteuid(), 0}, value, size);
    if (level != IPPROTO_TCP || name != TCP_INFO) return status_of(-ENOPROTOOPT);
    const auto age_of = [now = coney::sim::os::scheduler().now()](auto time) {
      return static_cast<std::uint32_t>((now - time) / std::chrono::milliseconds(1));
    };
    return give(tcp_info{.tcpi_last_data_sent = age_of(each.sent_at()),
                         .tcpi_last_data_recv = age_of(each.received_at()),
                         .tcpi_bytes_received = each.received_bytes()},
                value, size);
  });
}

int getaddrinfo(const char* host, const char* service, const addrinfo* hints, addrinfo** found) {
  PASS_ON(getaddrinfo, host, service, hints, found);
  Address address{.port = static_cast<std::uint16_t>(service ? std::stoi(service) : 0)};
  if (in_addr literal{}; inet_pton(AF_INET, host, &literal) == 1) {
    address.host = ntohl(literal.s_addr);
  } else if (const Machine* machine = coney::sim::os::system().find_machine(host)) {
    address.host = machine->address();
  } else {
    return EAI_NONAME;
  }
  auto* const resolved = new Resolved{{}, inet_address(address)};
  resolved->entry = {.ai_family = AF_INET,
                     .ai_socktype = SOCK_STREAM,
                     .ai_protocol = IPPROTO_TCP,
                     .ai_addrlen = sizeof resolved->address,
                     .ai_addr = reinterpret_cast<sockaddr*>(&resolved->address)};
  *found = &resolved->entry;
  return 0;
}

void freeaddrinfo(addrinfo* found) noexcept {
  PASS_ON(freeaddrinfo, found);
  delete reinterpret_cast<Resolved*>(found);
}

}  // extern "C"
