#include "tests/sim/system/network.h"

#include <algorithm>

#include "tests/sim/system/system.h"

namespace coney::sim::os {
namespace {

using namespace std::chrono_literals;

constexpr Time kFirstBackoff = 200ms, kLongestBackoff = 3200ms;
constexpr Time kKeepAlive = 2s;

Network& network() {
  return system().network;
}

}  // namespace

Network::Route& Network::route(const Machine& from, const Machine& to) {
  return routes_[{from.address(), to.address()}];
}

bool Network::carries(const Machine& from, const Machine& to) {
  return from.is_on() && to.is_on() && route(from, to).cuts == 0;
}

Time Network::latency(const Machine& from, const Machine& to) {
  if (&from == &to) return 5us;
  return route(from, to).delay +
         draw(dice_, options_.longest_latency / 4, options_.longest_latency);
}

void Network::silence_connections(const Machine& one, const Machine& other) {
  for (const std::weak_ptr<Socket>& connection : connections_) {
    const std::shared_ptr<Socket> socket = connection.lock();
    if (!socket) continue;
    const Machine *here = &socket->machine_, *there = &socket->peer_->machine_;
    if ((here != &one || there != &other) && (here != &other || there != &one)) continue;
    socket->is_silenced_ = socket->peer_->is_silenced_ = true;
  }
}

// --- connections begin ---------------------------------------------------------------------------

std::shared_ptr<Socket> Socket::self() {
  return std::static_pointer_cast<Socket>(shared_from_this());
}

Network::Port Socket::port_at(const Machine& machine, const Address& address) const {
  return {machine.address(), is_unix_ ? address.path : std::to_string(address.port)};
}

long Socket::bind(const Address& address) {
  constexpr unsigned kFirstFreePort = 32768, kFreePorts = 28000;
  local_ = address;
  if (local_.port == 0) {
    local_.port = static_cast<std::uint16_t>(kFirstFreePort + ++network().last_port_ % kFreePorts);
  }
  is_bound_ = network().bound_.emplace(port_at(machine_, local_), this).second;
  return is_bound_ ? 0 : -EADDRINUSE;
}

long Socket::listen() {
  state_ = State::kListening;
  return 0;
}

std::shared_ptr<Socket> Socket::accept() {
  if (backlog_.empty()) return nullptr;
  std::shared_ptr<Socket> accepted = std::move(backlog_.front());
  backlog_.pop_front();
  return accepted;
}

long Socket::connect(const Address& address) {
  const bool is_local = is_unix_ || address.host == Address::kLoopback;
  Machine* const target = is_local ? &machine_ : system().find_machine(address.host);
  if (!target) return -EHOSTUNREACH;
  if (is_unix_ && !network().bound_.contains(port_at(machine_, address))) return -ENOENT;
  if (!is_unix_) bind({is_local ? Address::kLoopback : machine_.address()});
  remote_ = address;
  state_ = State::kConnecting;
  const Time there_and_back =
      network().latency(machine_, *target) + network().latency(*target, machine_);
  scheduler().at(scheduler().now() + there_and_back,
                 [socket = self(), target] { socket->try_to_connect(*target, 1s); });
  return -EINPROGRESS;
}

void Socket::try_to_connect(Machine& target, Time patience) {
  if (state_ != State::kConnecting) return;
  if (!network().carries(machine_, target) || !network().carries(target, machine_)) {
    if (patience > 64s) return fail(ETIMEDOUT);
    return scheduler().at(scheduler().now() + patience, [socket = self(), &target, patience] {
      socket->try_to_connect(target, 2 * patience);
    });
  }
  const auto bound = network().bound_.find(port_at(target, remote_));
  const bool listens =
      bound != network().bound_.end() && bound->second->state_ == State::kListening;
  listens ? establish(*bound->second) : fail(ECONNREFUSED);
}

void Socket::establish(Socket& listener) {
  peer_ = std::make_shared<Socket>(listener.machine_, is_unix_);
  peer_->peer_ = self();
  peer_->local_ = remote_;
  peer_->remote_ = local_;
  peer_->state_ = state_ = State::kConnected;
  peer_->sent_at_ = sent_at_ = scheduler().now();
  network().connections_.push_back(peer_);
  listener.backlog_.push_back(peer_);
  listener.notify();
  notify();
}

// --- bytes ---------------------------------------------------------------------------------------

std::size_t Socket::room() const {
  std::size_t window = network().options_.window;
  // Congestion control keeps the queue in front of a narrow link at about a tenth of a second.
  if (const std::uint64_t bandwidth = network().route(machine_, peer_->machine_).bandwidth)
    window = std::min(window, bandwidth / 10);
  return window - std::min(window, bytes_in_flight_ + peer_->inbox_.size());
}

std::uint32_t Socket::readiness() const {
  switch (state_) {
    case State::kFresh:
    case State::kClosed:
      return EPOLLOUT | EPOLLHUP;
    case State::kListening:
      return backlog_.empty() ? 0 : std::uint32_t{EPOLLIN};
    case State::kConnecting:
      return 0;
    case State::kBroken:
      return EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLHUP | (error_ != 0 ? EPOLLERR : EPOLLHUP);
    case State::kConnected:
      break;
  }
  std::uint32_t ready = 0;
  if (!inbox_.empty()) ready |= EPOLLIN;
  if (has_received_end_) ready |= EPOLLIN | EPOLLRDHUP;
  if (room() != 0 || has_sent_end_) ready |= EPOLLOUT;
  if (has_received_end_ && has_sent_end_) ready |= EPOLLHUP;
  return ready;
}

long Socket::peek(std::span<char> into) const {
  if (!inbox_.empty()) return static_cast<long>(inbox_.copy(into.data(), into.size()));
  if (has_received_end_) return 0;
  if (state_ == State::kBroken) return -error_;
  return state_ == State::kConnected || is_connecting() ? -EAGAIN : -ENOTCONN;
}

long Socket::read(std::span<char> into) {
  const long count = peek(into);
  if (count <= 0) return count;

  inbox_.erase(0, static_cast<std::size_t>(count));
  if (peer_->room() != 0 && std::exchange(peer_->was_full_, false)) peer_->notify();
  return count;
}

long Socket::write(std::string_view bytes) {
  if (is_connecting()) return -EAGAIN;
  if (state_ != State::kConnected || has_sent_end_) return -EPIPE;
  if (bytes.empty()) return 0;
  bytes = bytes.substr(0, room());
  was_full_ |= bytes.size() == room();
  if (bytes.empty()) return -EAGAIN;
  system().record(bytes);
  this_process().note_output();
  sent_at_ = scheduler().now();
  // A write does not always arrive in one piece.
  const std::size_t first = network().dice_.one_in(16) ? network().dice_.below(bytes.size()) : 0;
  if (first != 0) send(Segment::Kind::kData, bytes.substr(0, first));
  send(Segment::Kind::kData, bytes.substr(first));
  return static_cast<long>(bytes.size());
}

void Socket::send(Segment::Kind kind, std::string_view bytes) {
  Network::Route& route = network().route(machine_, peer_->machine_);
  route.carried += bytes.size();
  route.busy_until = std::max(route.busy_until, scheduler().now());
  if (route.bandwidth != 0)
    route.busy_until += Time(bytes.size() * 1'000'000'000 / route.bandwidth);
  const Time arrival = route.busy_until + delay + network().latency(machine_, peer_->machine_);
  outbox_.push_back({kind, arrival, std::string(bytes)});
  bytes_in_flight_ += bytes.size();
  if (outbox_.size() == 1) transmit_at(arrival, kFirstBackoff);
}

void Socket::transmit_at(Time time, Time backoff) {
  scheduler().at(time, [socket = self(), backoff] { socket->transmit(backoff); });
}

void Socket::transmit(Time backoff) {
  if (is_silenced_) return;
  const Time now = scheduler().now();
  if (!network().carries(machine_, peer_->machine_)) {
    return transmit_at(now + backoff, std::min(2 * backoff, kLongestBackoff));
  }
  for (; !outbox_.empty() && outbox_.front().arrival <= now; outbox_.pop_front()) {
    bytes_in_flight_ -= outbox_.front().bytes.size();
    peer_->receive(outbox_.front());
  }
  if (!outbox_.empty()) transmit_at(outbox_.front().arrival, kFirstBackoff);
}

void Socket::receive(const Segment& segment) {
  if (state_ != State::kConnected) {
    if (segment.kind == Segment::Kind::kData) send(Segment::Kind::kReset);
    return;
  }
  if (segment.kind == Segment::Kind::kReset) return fail(ECONNRESET);
  has_received_end_ = segment.kind == Segment::Kind::kEnd;
  received_ += has_received_end_ ? 1 : segment.bytes.size();
  if (!has_received_end_) received_at_ = scheduler().now();
  inbox_ += segment.bytes;
  notify();
}

// --- connections end -----------------------------------------------------------------------------

void Socket::fail(int error) {
  if (state_ == State::kClosed || state_ == State::kBroken) return;
  state_ = State::kBroken;
  error_ = error;
  notify();
}

long Socket::shut_down() {
  if (state_ != State::kConnected) return -ENOTCONN;
  if (!std::exchange(has_sent_end_, true)) send(Segment::Kind::kEnd);
  return 0;
}

void Socket::close() {
  if (std::exchange(is_bound_, false)) network().bound_.erase(port_at(machine_, local_));
  for (const std::shared_ptr<Socket>& waiting : std::exchange(backlog_, {})) waiting->close();
  if (state_ == State::kConnected && machine_.is_on()) {
    inbox_.empty() ? void(shut_down()) : send(Segment::Kind::kReset);
  } else if (state_ == State::kConnected) {
    // What had not left the machine is lost. One empty reset stays, since a transmission is due.
    if (!outbox_.empty()) outbox_ = {{Segment::Kind::kReset}};
    bytes_in_flight_ = 0;
    scheduler().at(scheduler().now() + kKeepAlive, [peer = peer_] {
      if (peer->keeps_alive) peer->fail(ETIMEDOUT);
    });
  }
  state_ = State::kClosed;
  inbox_.clear();
}

}  // namespace coney::sim::os
