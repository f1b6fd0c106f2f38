#pragma once
// The client's end of a connection to SmallBroker, which collects all bytes that the broker sends.

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <string>
#include <string_view>

#include "broker/transport/file_descriptor.h"
#include "tests/fuzz/check.h"

namespace coney::fuzz {

class BytePeer {
 public:
  explicit BytePeer(FileDescriptor socket) : socket_(std::move(socket)) {}

  const std::string& received() const { return received_; }
  bool has_ended() const { return has_ended_; }

  void send(std::string_view bytes, std::size_t piece) {
    while (!bytes.empty() && !has_ended_) {
      await(POLLIN | POLLOUT);
      const ssize_t sent =
          ::send(socket_.get(), bytes.data(), std::min(piece, bytes.size()), MSG_NOSIGNAL);
      if (sent > 0) bytes.remove_prefix(static_cast<std::size_t>(sent));
    }
  }
  void read_until_silence() {
    while (!has_ended_ && read(POLLIN, 2)) {
    }
  }
  void await(short events = POLLIN) {
    amqp::fuzz::check(read(events, 60'000), "the broker goes on");
  }
  void hang_up() {
    ::shutdown(socket_.get(), SHUT_WR);
    while (!has_ended_) await();
  }

 private:
  // Returns false if nothing has happened within the time.
  bool read(short events, int milliseconds) {
    static std::array<char, 1 << 18> buffer;
    pollfd wait{socket_.get(), events, 0};
    if (::poll(&wait, 1, milliseconds) == 0) return false;
    const ssize_t got = ::recv(socket_.get(), buffer.data(), buffer.size(), 0);
    has_ended_ = got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR);
    if (got > 0) received_.append(buffer.data(), static_cast<std::size_t>(got));
    return true;
  }

  FileDescriptor socket_;
  std::string received_;
  bool has_ended_ = false;
};

}  // namespace coney::fuzz
