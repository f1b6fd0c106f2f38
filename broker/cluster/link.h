#pragma once
// One connection to another node: TLS, the proofs of both sides, then messages in both directions.
// Used by the thread that holds the owner's loop_mutex().

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/transport/tls_credentials.h"
#include "broker/cluster/link_proof.h"
#include "broker/cluster/link_tls.h"
#include "broker/model/message/parcel.h"
#include "persistence/byte_buffer.h"

namespace coney {

// The lane in the greeting of a connection that carries a JoinRequest (join_messages.h).
constexpr std::uint64_t kJoinLane = 2;

// The connections of a SpreadLane count from here.
constexpr std::uint64_t kFirstSpreadLane = 3;
// Longer than a leader's lease (RaftOptions::election) plus two ticks.
constexpr std::chrono::milliseconds kLongestSilence{2250};

class Link;

// The address and the credentials of the links between nodes.
struct LinkSettings {
  std::string secret;
  std::uint16_t port = 0;   // This node listens here.
  std::string listen_host;  // empty: all addresses
  // This node proves `secret`, and accepts a proof of either. Empty outside a rotation.
  std::string accepted_secret{};
  std::function<std::uint16_t(const std::string& node)> port_of{};
  // Exactly one of these is set.
  std::shared_ptr<TlsCredentials> certificates{};
  std::shared_ptr<const SharedKeyContext> shared_key{};
};

class LinkOwner {
 public:
  virtual ~LinkOwner() = default;
  // Returns whether a caller with this greeting, which is not authenticated yet, may use the
  // handshake of 0.2.0 (old_nodes.h). If not, the link asks again with each tick until it times
  // out.
  virtual bool admits_old_handshake(const LinkGreeting& greeting) = 0;
  // Called after the handshake. Returning false closes the link.
  virtual bool link_opened(const std::shared_ptr<Link>& link) = 0;
  virtual void link_closed(Link& link, const std::string& reason) = 0;
  virtual void link_received(Link& link, Payload message) = 0;
  // After false, an open link reads nothing until read_on().
  virtual bool link_may_read(Link& /*link*/) { return true; }

  // The loop's handlers hold this mutex, so that another thread can use the links between them.
  std::mutex& loop_mutex() { return loop_mutex_; }
  template <typename Handler>
  auto locked(Handler handler) {
    return [this, handler = std::move(handler)](auto&&... arguments) mutable {
      const std::lock_guard lock(loop_mutex_);
      handler(std::forward<decltype(arguments)>(arguments)...);
    };
  }

 private:
  std::mutex loop_mutex_;
};

class Link final : public std::enable_shared_from_this<Link> {
 public:
  // `owner` and `place` outlive the loop's last handler. `dials`: this side has opened the
  // connection.
  Link(boost::asio::ip::tcp::socket socket, LinkOwner& owner, const LinkSettings& place,
       const LinkGreeting& greeting, bool dials);

  void start();
  void send(std::string message);
  // send() in two steps, so that several messages leave in one write.
  void add(Parcel message);
  void write();
  // Like write(), but the loop is not woken if the socket takes everything. Requires an open link.
  void write_at_once();
  void close(const std::string& reason);
  // Call it a few times a second. Sends a keepalive, and closes the link if the peer is silent or
  // does not authenticate in time.
  void tick();
  void read_on();

  bool may_move() const { return is_open() && is_paused_ && !writes_; }
  // Afterwards only the new owner may use the link. Returns false if the link has closed instead.
  // REQUIRES: may_move()
  bool move_to(LinkOwner& owner, boost::asio::io_context& loop,
               std::chrono::milliseconds longest_silence);

  const LinkGreeting& peer() const { return peer_; }
  // The session of a link that this node has dialled, even before the peer answers; otherwise 0.
  std::uint64_t dialled_session() const { return dials_ ? greeting_.session : 0; }
  bool is_open() const { return state_ == State::kOpen; }
  bool was_closed_by_peer() const { return was_closed_by_peer_; }

 private:
  enum class State : std::uint8_t {
    kConnecting,  // The first byte that comes says whether the caller begins with TLS.
    kTls,
    kGreeting,
    kAdmission,
    kProof,
    kOpen,
    kClosed,
  };

  void fail(const boost::system::error_code& error);
  void hang_up();
  bool is_silent() const;
  void begin_tls();
  void shake_hands();
  void dial_without_tls();
  void begin();
  void read();
  void received(std::size_t count);
  void decrypt();
  std::array<boost::asio::mutable_buffer, 2> room();
  void take(std::size_t count);
  void end_message();
  std::string own_proof() const;
  bool is_peers_proof(std::string_view proof) const;
  void take_greeting(std::string_view message);
  void answer_greeting();
  void take_proof(std::string_view message);
  void open();
  std::deque<Payload>& for_socket() { return tls_ ? encrypted_ : unwritten_; }
  bool has_bytes_to_write();
  void written(std::size_t count);

  boost::asio::ip::tcp::socket socket_;
  // Where to dial again if the peer closes without answering TLS, as nodes of 0.2.0 do.
  std::optional<boost::asio::ip::tcp::endpoint> fallback_;
  // Counts the sockets, so that handlers of an earlier socket do nothing.
  unsigned connection_ = 0;
  std::optional<LinkTls> tls_;
  LinkOwner* owner_;
  const LinkSettings& place_;
  std::string session_key_;  // With TLS, proofs cover this key, so that they cannot be relayed.
  const LinkGreeting greeting_;
  const bool dials_;
  State state_ = State::kConnecting;
  std::string ours_, theirs_;  // The encoded greetings.
  LinkGreeting peer_;

  // The rest of a partly received message is read into message_, and later bytes into buffer_.
  std::shared_ptr<char[]> message_;
  std::size_t length_ = 0, missing_ = 0;
  ByteBuffer buffer_;
  std::size_t received_ = 0;  // Bytes of the next message's length that are in buffer_.
  ByteBuffer undecrypted_;
  std::deque<Payload> unwritten_, encrypted_;
  bool writes_ = false, is_paused_ = false;
  std::chrono::milliseconds longest_silence_ = kLongestSilence;
  bool was_closed_by_peer_ = false;
  std::chrono::steady_clock::time_point heard_ = std::chrono::steady_clock::now();
};

}  // namespace coney
