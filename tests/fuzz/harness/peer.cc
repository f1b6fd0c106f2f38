#include "tests/fuzz/harness/peer.h"

#include <linux/sockios.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <vector>

#include "tests/fuzz/check.h"
#include "tests/fuzz/harness/small_broker.h"

namespace coney::fuzz {

bool Peer::send(std::string_view piece) {
  return ::send(socket_.get(), piece.data(), piece.size(), MSG_NOSIGNAL) >= 0 || errno != EAGAIN;
}

bool Peer::has_unread_output() const {
  int bytes = 0;
  return !has_ended_ && ::ioctl(socket_.get(), SIOCOUTQ, &bytes) == 0 && bytes != 0;
}

void Peer::end_output() {
  ::shutdown(socket_.get(), SHUT_WR);
}

// If the broker has closed its socket with unread input, the reset comes before its last output.
bool Peer::read() {
  static std::array<char, 1 << 20> buffer;
  const std::size_t before = received_.size();
  while (!has_ended_) {
    const ssize_t count = ::recv(socket_.get(), buffer.data(), buffer.size(), 0);
    if (count < 0 && errno == EAGAIN) break;
    if (count < 0 && (errno == ECONNRESET || errno == EINTR)) continue;
    has_ended_ = count <= 0;
    if (!has_ended_) received_.append(buffer.data(), static_cast<std::size_t>(count));
  }
  return received_.size() != before;
}

std::string_view Peer::take_news() {
  return received().substr(std::exchange(taken_, received_.size()));
}

// The timer of libFuzzer interrupts the wait.
void Peer::await_any(std::span<Peer* const> peers, const Peer* writer) {
  std::vector<pollfd> waits;
  for (const Peer* peer : peers) {
    if (!peer->has_ended_) waits.push_back({peer->socket_.get(), POLLIN, 0});
  }
  if (writer) waits.push_back({writer->socket_.get(), POLLOUT, 0});
  const int ready = ::poll(waits.data(), waits.size(), static_cast<int>(kPatience.count()));
  amqp::fuzz::check(ready != 0, "the broker serves a connection or ends it");
}

}  // namespace coney::fuzz
