#pragma once
// One connection to another node: the proofs of both sides, then messages in both directions. Used
// on the mesh's thread.

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "broker/cluster/link_proof.h"
#include "broker/message/parcel.h"
#include "broker/transport/tls_credentials.h"
#include "persistence/byte_buffer.h"

namespace coney {

// Of a greeting: a node that is in no cluster, or leaves it, asks something (enrolment.h).
constexpr std::uint64_t kEnrolmentLane = 2;

class Link;

// How nodes reach each other, and how they know that they may.
struct LinkPlace {
  std::string secret;
  std::uint16_t port = 0;
  std::string listen_host;                // empty: all addresses
  std::shared_ptr<TlsCredentials> tls{};  // null: the links are plain
};

class LinkOwner {
 public:
  virtual ~LinkOwner() = default;
  // May the other node have this link? Else it ends.
  virtual bool link_opened(const std::shared_ptr<Link>& link) = 0;
  virtual void link_closed(Link& link, const std::string& reason) = 0;
  virtual void link_received(Link& link, Payload message) = 0;
};

class Link final : public std::enable_shared_from_this<Link> {
 public:
  // `owner` and `place` outlive the loop's last handler. `dials`: this side has opened the
  // connection.
  Link(boost::asio::ip::tcp::socket socket, LinkOwner& owner, const LinkPlace& place,
       const LinkGreeting& greeting, bool dials);

  void start();
  void send(std::string message);
  // The same in two steps, so that several leave together.
  void add(Parcel message);
  void write();
  void close(const std::string& reason);
  // A few times a second: says that it is there, and closes a link whose other end does not, or
  // does not prove in time who it is.
  void tick();

  const LinkGreeting& peer() const { return peer_; }
  bool is_open() const { return state_ == State::kOpen; }
  bool was_closed_by_peer() const { return was_closed_by_peer_; }

 private:
  enum class State : std::uint8_t { kConnecting, kGreeting, kProof, kOpen, kClosed };

  void fail(const boost::system::error_code& error);
  void begin();
  void make_secure();
  void read();
  void take(std::size_t count);
  void end_message();
  void take_greeting(std::string_view message);
  void take_proof(std::string_view message);
  void open();
  void written(std::size_t count);

  boost::asio::ip::tcp::socket socket_;
  std::unique_ptr<boost::asio::ssl::stream<boost::asio::ip::tcp::socket&>> tls_;  // around it
  LinkOwner& owner_;
  const LinkPlace& place_;
  std::string secret_;  // with TLS of this connection alone, so that nobody can pass proofs on
  const LinkGreeting greeting_;
  const bool dials_;
  State state_ = State::kConnecting;
  std::string ours_, theirs_;  // greetings
  LinkGreeting peer_;

  // The rest of a message that has begun is read into its own memory, what follows into the buffer.
  std::shared_ptr<char[]> message_;
  std::size_t length_ = 0, missing_ = 0;
  ByteBuffer buffer_;
  std::size_t received_ = 0;  // in it, of the next message's length
  std::deque<Payload> unwritten_;
  bool writes_ = false;
  bool was_closed_by_peer_ = false;
  std::chrono::steady_clock::time_point heard_ = std::chrono::steady_clock::now();
};

}  // namespace coney
