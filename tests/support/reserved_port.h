#pragma once
// A TCP port for a server that has to be told its port before it starts.

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdint>
#include <stdexcept>

namespace coney::test {

// Holds a socket that is bound to a free port on all addresses and never listens. While the object
// lives, Linux gives that port to no other program that asks for a free one and to no outgoing
// connection, but a server that sets SO_REUSEADDR can listen on it.
class ReservedPort {
 public:
  ReservedPort() : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    const int on = 1;
    sockaddr_in address{.sin_family = AF_INET};
    socklen_t size = sizeof address;
    auto* name = reinterpret_cast<sockaddr*>(&address);
    if (::setsockopt(socket_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
        ::bind(socket_, name, size) != 0 || ::getsockname(socket_, name, &size) != 0) {
      ::close(socket_);
      throw std::runtime_error("cannot reserve a port");
    }
    number_ = ntohs(address.sin_port);
  }
  ~ReservedPort() { ::close(socket_); }
  ReservedPort(const ReservedPort&) = delete;
  ReservedPort& operator=(const ReservedPort&) = delete;

  std::uint16_t number() const { return number_; }

 private:
  int socket_;
  std::uint16_t number_ = 0;
};

}  // namespace coney::test
