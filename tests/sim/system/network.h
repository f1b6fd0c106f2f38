#pragma once
// Stream sockets between simulated machines. As with TCP, bytes arrive in order or not at all, and
// what a cut route has dropped is sent again at growing intervals. A function that fails returns
// the negative errno.

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/system/descriptor.h"

namespace coney::sim::os {

class Machine;
class Socket;

struct Address {
  static constexpr std::uint32_t kLoopback = 0x7f000001;

  std::uint32_t host = 0;  // IPv4, in the host's byte order
  std::uint16_t port = 0;
  std::string path{};  // of a Unix socket
};

struct NetworkOptions {
  Time longest_latency = std::chrono::microseconds(200);
  std::size_t window = std::size_t{256} << 10;  // bytes that are sent and not yet read
};

class Network {
 public:
  // One direction between two machines. Several faults may hold at once, so they are counted.
  struct Route {
    int cuts = 0;
    Time delay{};
    // Bytes per second, which the connections share first come, first served; 0 is no limit.
    std::uint64_t bandwidth = 0;
    std::uint64_t carried = 0;  // All bytes that were ever sent.
    Time busy_until{};
  };

  Network(std::uint64_t seed, NetworkOptions options) : dice_(seed), options_(options) {}

  Route& route(const Machine& from, const Machine& to);
  // Connections that exist between the two carry nothing any more, and neither end is told. This
  // is what a firewall does when it has forgotten them.
  void silence_connections(const Machine& one, const Machine& other);

 private:
  friend class Socket;
  using Port = std::pair<std::uint32_t, std::string>;  // a machine, and a port's number or path

  bool carries(const Machine& from, const Machine& to);
  Time latency(const Machine& from, const Machine& to);

  Dice dice_;
  const NetworkOptions options_;
  std::map<std::pair<std::uint32_t, std::uint32_t>, Route> routes_;
  std::map<Port, Socket*> bound_;
  std::vector<std::weak_ptr<Socket>> connections_;
  std::uint16_t last_port_ = 0;
};

class Socket final : public Descriptor {
 public:
  Socket(Machine& machine, bool is_unix) : machine_(machine), is_unix_(is_unix) {}

  long bind(const Address& address);
  long listen();
  // Null if no connection waits.
  std::shared_ptr<Socket> accept();
  // Returns -EINPROGRESS, or an error. The socket becomes writable when the outcome is known.
  long connect(const Address& address);
  bool is_connecting() const { return state_ == State::kConnecting; }
  long shut_down();

  long peek(std::span<char> into) const;
  long read(std::span<char> into) override;
  long write(std::string_view bytes) override;
  std::uint32_t readiness() const override;
  void close() override;

  bool is_unix() const { return is_unix_; }
  const Address& local() const { return local_; }
  const Address* remote() const { return state_ == State::kConnected ? &remote_ : nullptr; }
  int take_error() { return std::exchange(error_, 0); }
  std::size_t unread_bytes() const { return inbox_.size(); }
  std::uint64_t received_bytes() const { return received_; }
  Time received_at() const { return received_at_; }
  Time sent_at() const { return sent_at_; }  // Before the first byte, the handshake counts.

  // With this set, the socket fails two seconds after its peer's machine has lost power.
  bool keeps_alive = false;
  Time delay{};  // It adds to the route's delay for what this socket sends.

 private:
  friend class Network;
  enum class State : std::uint8_t { kFresh, kListening, kConnecting, kConnected, kBroken, kClosed };
  struct Segment {
    enum class Kind : std::uint8_t { kData, kEnd, kReset } kind{};
    Time arrival{};
    std::string bytes{};
  };

  std::shared_ptr<Socket> self();
  Network::Port port_at(const Machine& machine, const Address& address) const;
  void try_to_connect(Machine& target, Time patience);
  void establish(Socket& listener);
  void send(Segment::Kind kind, std::string_view bytes = {});
  void transmit_at(Time time, Time backoff);
  void transmit(Time backoff);
  void receive(const Segment& segment);
  void fail(int error);
  std::size_t room() const;

  Machine& machine_;
  const bool is_unix_;
  State state_ = State::kFresh;
  bool is_bound_ = false;
  Address local_, remote_;
  std::deque<std::shared_ptr<Socket>> backlog_;
  std::shared_ptr<Socket> peer_;  // The two ends keep each other until the run ends.
  std::deque<Segment> outbox_;
  std::size_t bytes_in_flight_ = 0;
  std::string inbox_;
  std::uint64_t received_ = 0;
  Time received_at_{}, sent_at_{};
  bool has_sent_end_ = false, has_received_end_ = false, is_silenced_ = false;
  bool was_full_ = false;  // A writer may be waiting for room.
  int error_ = 0;
};

}  // namespace coney::sim::os
