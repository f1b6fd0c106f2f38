#include "tests/sim/cluster/connection.h"

#include <sys/socket.h>
#include <unistd.h>

#include <array>

namespace coney::sim::cluster {

Connection::Connection(Node& node, std::uint16_t port)
    : node_(node), fd_(connect_to(node, port)), stream_(os::this_process().find(fd_)) {
  if (!stream_) throw Closed{0, "cannot connect"};
}

Connection::~Connection() {
  ::close(fd_);
}

void Connection::add_proxy_header() {
  if (!node_.expects_proxy_header()) return;
  output().insert(0, "PROXY TCP4 192.0.2.1 192.0.2.2 40000 5672\r\n");
}

void Connection::await(std::string_view request, const std::function<bool()>& is_answered) {
  const Time asked_at = now();
  while (!serve(now() + 1s, is_answered)) {
    if (now() < std::max(asked_at, excused_until()) + 61s) continue;
    violate(6, "{} has not answered {} for {:.0f} s", node_.name(), request,
            seconds(now() - asked_at));
  }
}

void Connection::delay_output(Time delay) {
  static_cast<os::Socket&>(*stream_).delay = delay;
}

void Connection::end_output() {
  flush();
  ::shutdown(fd_, SHUT_WR);
}

void Connection::end(Closed closed) {
  flush();
  trace(Verbosity::kLogs, "closed by {}: {} {}", node_.name(), closed.code, closed.text);
  throw std::move(closed);
}

bool Connection::serve(Time deadline, const std::function<bool()>& is_done) {
  for (;;) {
    const bool is_finished = is_done && is_done();
    if (!is_finished && take_frame()) continue;
    flush();
    if (is_finished) return true;
    if (receive()) continue;
    if (now() >= deadline) return false;
    stream_->waiters.wait(deadline);
  }
}

// An error shows when the socket is read, behind what the node has still sent.
void Connection::flush() {
  std::string& unsent = output();
  if (unsent.empty()) return;
  unsent.erase(0, static_cast<std::size_t>(std::max(stream_->write(unsent), 0L)));
}

bool Connection::receive() {
  std::array<char, 16384> bytes;
  const long count = stream_->read(bytes);
  if (count == -EAGAIN) return false;
  if (count <= 0) end({0, "the socket has ended"});
  add_input({bytes.data(), static_cast<std::size_t>(count)});
  return true;
}

}  // namespace coney::sim::cluster
