#include "broker/cluster/link.h"

#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>
#include <cassert>
#include <cstring>
#include <utility>

#include "persistence/encoding.h"

namespace coney {
namespace {

constexpr std::size_t kHead = sizeof(std::uint32_t);  // The size of a frame's length field.
constexpr std::size_t kBuffer = std::size_t{16} * 1024;
constexpr std::size_t kTlsBuffer = 4 * kBuffer;
constexpr std::size_t kMostPieces = 64;  // The most buffers in one write.
// Limits the memory that an unauthenticated peer can claim.
constexpr std::size_t kLongestGreeting = 1'024;
constexpr std::size_t kLongestMessage = std::size_t{1} << 30;

constexpr const char* kWrongSecret = "the peer does not know the cluster's secret";
constexpr const char* kNoNode = "the peer does not speak as a node does";

}  // namespace

Link::Link(boost::asio::ip::tcp::socket socket, LinkOwner& owner, const LinkSettings& place,
           const LinkGreeting& greeting, bool dials)
    : socket_(std::move(socket)),
      owner_(&owner),
      place_(place),
      greeting_(greeting),
      dials_(dials),
      buffer_(kHead + kLongestGreeting),
      undecrypted_(kLongestGreeting) {}

void Link::start() {
  boost::system::error_code ignored;
  socket_.set_option(boost::asio::ip::tcp::no_delay(true), ignored);
  if (dials_) {
    if (place_.shared_key) fallback_ = socket_.remote_endpoint(ignored);
    begin_tls();
    shake_hands();
  }
  read();
}

void Link::begin_tls() {
  assert(state_ == State::kConnecting && !tls_);
  assert(!place_.shared_key != !place_.certificates);
  state_ = State::kTls;
  if (place_.shared_key) {
    tls_.emplace(place_.shared_key->native(), dials_);
  } else {
    tls_.emplace(place_.certificates->current()->native(), dials_);
  }
}

void Link::shake_hands() {
  assert(state_ == State::kTls && tls_);
  using Handshake = LinkTls::Handshake;
  const Handshake result = tls_->shake_hands();
  write();  // After a failure, this sends the TLS alert.
  if (result == Handshake::kUnderWay) return;
  if (result == Handshake::kWrongKey && place_.shared_key) return close(kWrongSecret);
  if (result != Handshake::kDone) return close("TLS handshake failed: " + tls_->failure());
  const auto key = tls_->session_key();
  if (!key) return close("the TLS session key cannot be exported");
  session_key_ = *key;
  begin();
}

// This reveals nothing, because the other node has to prove the secret first.
void Link::dial_without_tls() {
  assert(dials_ && fallback_ && state_ == State::kTls);
  ++connection_;
  tls_.reset();
  encrypted_.clear();
  writes_ = false;
  boost::system::error_code ignored;
  socket_.close(ignored);
  const auto connected = [self = shared_from_this()](boost::system::error_code error) {
    if (self->state_ == State::kClosed) return;
    if (error) return self->fail(error);
    self->socket_.set_option(boost::asio::ip::tcp::no_delay(true), error);
    self->begin();
    self->read();
  };
  socket_.async_connect(*std::exchange(fallback_, std::nullopt), owner_->locked(connected));
}

void Link::begin() {
  state_ = State::kGreeting;
  if (dials_) {
    ours_ = encode_greeting(greeting_);
    send(ours_);
  }
}

// --- authentication ------------------------------------------------------------------------------

std::string Link::own_proof() const {
  const std::string secret = place_.secret + session_key_;
  return dials_ ? link_proof(secret, LinkSide::kDials, ours_, theirs_)
                : link_proof(secret, LinkSide::kAccepts, theirs_, ours_);
}

bool Link::is_peers_proof(std::string_view proof) const {
  const auto proves = [&](const std::string& secret) {
    const std::string key = secret + session_key_;
    return dials_ ? is_link_proof(proof, key, LinkSide::kAccepts, ours_, theirs_)
                  : is_link_proof(proof, key, LinkSide::kDials, theirs_, ours_);
  };
  return proves(place_.secret) ||
         (!place_.accepted_secret.empty() && proves(place_.accepted_secret));
}

void Link::take_greeting(std::string_view message) {
  if (dials_) {
    // The message is a greeting followed by the proof.
    constexpr std::size_t kProof = 32;
    if (message.size() < kProof) return close(kNoNode);
    theirs_ = message.substr(0, message.size() - kProof);
    if (!is_peers_proof(message.substr(theirs_.size()))) return close(kWrongSecret);
  } else {
    theirs_ = message;
  }
  const auto greeting = decode_greeting(theirs_);
  if (!greeting) return close(kNoNode);
  if (greeting->version < link_version::kOldest) return close("the peer's version is too old");
  if (!tls_ && greeting->version >= link_version::kEncryption)
    return close("the peer's version requires TLS, but the peer did not use it");
  peer_ = *greeting;
  if (dials_) {
    send(own_proof());
    return open();
  }
  state_ = State::kAdmission;
  answer_greeting();
}

void Link::answer_greeting() {
  assert(!dials_ && state_ == State::kAdmission);
  if (!tls_ && !owner_->admits_old_handshake(peer_)) return;
  LinkGreeting answer = greeting_;
  answer.lane = peer_.lane;
  answer.session = peer_.session;
  ours_ = encode_greeting(answer);
  send(ours_ + own_proof());
  state_ = State::kProof;
}

void Link::take_proof(std::string_view message) {
  if (!is_peers_proof(message)) return close(kWrongSecret);
  open();
}

void Link::open() {
  boost::system::error_code error;
  socket_.non_blocking(true, error);
  if (error) return close(error.message());
  state_ = State::kOpen;
  heard_ = std::chrono::steady_clock::now();
  if (!owner_->link_opened(shared_from_this()))
    close("the peer has not joined this cluster yet, or has left it");
}

void Link::close(const std::string& reason) {
  if (state_ == State::kClosed) return;
  const bool was_open = std::exchange(state_, State::kClosed) == State::kOpen;
  boost::system::error_code ignored;
  if (was_open && tls_) {
    // The handler of a pending write runs before hang_up(), and records how much was written.
    socket_.cancel(ignored);
    boost::asio::post(socket_.get_executor(),
                      owner_->locked([self = shared_from_this()] { self->hang_up(); }));
  } else {
    socket_.close(ignored);
  }
  owner_->link_closed(*this, reason);
}

// Without TLS's closing alert the other node would conclude that this node's process has ended,
// and give up its exclusive queues.
void Link::hang_up() {
  boost::system::error_code ignored;
  if (const Payload alert = encrypted_.empty() ? tls_->close() : nullptr) {
    socket_.write_some(boost::asio::buffer(*alert), ignored);
  }
  socket_.close(ignored);
}

void Link::fail(const boost::system::error_code& error) {
  namespace errors = boost::asio::error;
  was_closed_by_peer_ =
      error == errors::eof || error == errors::connection_reset || error == errors::broken_pipe;
  if (was_closed_by_peer_ && fallback_) {
    was_closed_by_peer_ = false;
    return dial_without_tls();
  }
  close(error.message());
}

bool Link::is_silent() const {
  return !is_paused_ && std::chrono::steady_clock::now() > heard_ + longest_silence_;
}

void Link::tick() {
  if (is_silent()) {
    if (state_ != State::kAdmission) return close("the peer is silent");
    peer_ = {};
    return close("the peer cannot encrypt the link, and no cluster node is known to run 0.2.0");
  }
  if (state_ == State::kAdmission) answer_greeting();
  if (state_ == State::kOpen && !writes_) send({});
}

// --- messages ------------------------------------------------------------------------------------

void Link::read_on() {
  if (!is_paused_ || !is_open()) return;
  heard_ = std::chrono::steady_clock::now();
  read();
}

bool Link::move_to(LinkOwner& owner, boost::asio::io_context& loop,
                   std::chrono::milliseconds longest_silence) {
  assert(may_move());
  boost::system::error_code error;
  boost::asio::ip::tcp::socket moved(loop);
  const auto protocol = socket_.local_endpoint(error).protocol();
  const int descriptor = socket_.release(error);
  moved.assign(protocol, descriptor, error);
  error ? void(::close(descriptor)) : void(moved.non_blocking(true, error));
  if (error) {
    close(error.message());
    return false;
  }
  socket_ = std::move(moved);
  owner_ = &owner;
  longest_silence_ = longest_silence;
  return true;
}

void Link::read() {
  is_paused_ = is_open() && !owner_->link_may_read(*this);
  if (is_paused_) return;
  auto came = owner_->locked(
      [self = shared_from_this(), connection = connection_](const auto& error, std::size_t count) {
        if (self->state_ == State::kClosed || self->connection_ != connection) return;
        if (error) return self->fail(error);
        self->received(count);
        if (self->state_ != State::kClosed) self->read();
      });
  if (!tls_) return socket_.async_read_some(room(), std::move(came));
  if (state_ == State::kOpen) undecrypted_.resize(kTlsBuffer);
  socket_.async_read_some(boost::asio::buffer(undecrypted_.data(), undecrypted_.size()),
                          std::move(came));
}

void Link::received(std::size_t count) {
  // After a pause of this process the bytes are stale, but would pass for a recent heartbeat.
  if (state_ == State::kOpen && is_silent()) return close("the peer is silent");
  fallback_.reset();
  const char* const bytes = tls_ ? undecrypted_.data() : buffer_.data();
  if (state_ == State::kConnecting) {
    place_.certificates || bytes[0] == LinkTls::kFirstByte ? begin_tls() : begin();
  }
  if (!tls_) return take(count);
  tls_->receive({bytes, count});
  if (state_ == State::kTls) shake_hands();
  decrypt();
}

void Link::decrypt() {
  while (state_ != State::kTls && state_ != State::kClosed) {
    const boost::asio::mutable_buffer into = room()[missing_ != 0 ? 0 : 1];
    const auto count = tls_->decrypt({static_cast<char*>(into.data()), into.size()});
    if (!count) return close(tls_->failure());
    if (*count == 0) return;
    take(*count);
  }
}

std::array<boost::asio::mutable_buffer, 2> Link::room() {
  if (state_ == State::kOpen) buffer_.resize(kBuffer);
  return {boost::asio::buffer(message_.get() + (length_ - missing_), missing_),
          boost::asio::buffer(buffer_.data() + received_, buffer_.size() - received_)};
}

void Link::take(std::size_t count) {
  if (state_ == State::kOpen) heard_ = std::chrono::steady_clock::now();
  const std::size_t of_message = std::min(count, missing_);
  missing_ -= of_message;
  if (of_message != 0 && missing_ == 0) end_message();
  std::string_view rest(buffer_.data(), received_ + count - of_message);
  while (state_ != State::kClosed && rest.size() >= kHead) {
    length_ = encoding::load<std::uint32_t>(rest.data());
    if (length_ > (state_ == State::kOpen ? kLongestMessage : kLongestGreeting)) {
      return close(kNoNode);
    }
    message_ = std::make_unique_for_overwrite<char[]>(length_);
    const std::size_t there = rest.copy(message_.get(), length_, kHead);
    rest.remove_prefix(kHead + there);
    missing_ = length_ - there;
    if (missing_ == 0) end_message();
  }
  received_ = rest.size();
  std::memmove(buffer_.data(), rest.data(), received_);
}

void Link::end_message() {
  const std::string_view bytes(message_.get(), std::exchange(length_, 0));
  Payload message(std::move(message_), bytes);
  if (state_ == State::kGreeting) return take_greeting(bytes);
  if (state_ == State::kProof) return take_proof(bytes);
  if (state_ != State::kOpen) return close(kNoNode);
  if (!bytes.empty()) owner_->link_received(*this, std::move(message));
}

void Link::send(std::string message) {
  add({Payload::of(std::move(message))});
  write();
}

void Link::add(Parcel message) {
  if (state_ == State::kClosed) return;
  std::size_t length = 0;
  for (const Payload& piece : message) length += piece->size();
  std::string head(kHead, '\0');
  encoding::store(head.data(), static_cast<std::uint32_t>(length));
  unwritten_.push_back(Payload::of(std::move(head)));
  std::ranges::move(message, std::back_inserter(unwritten_));
}

// Encrypts the next bytes if necessary. Returns false if there are none, or a write is under way.
bool Link::has_bytes_to_write() {
  if (writes_ || state_ == State::kClosed) return false;
  if (tls_ && encrypted_.empty()) {
    if (!tls_->encrypt(unwritten_)) {
      close(tls_->failure());
      return false;
    }
    if (Payload output = tls_->take_output()) encrypted_.push_back(std::move(output));
  }
  return !for_socket().empty();
}

// After an error nothing counts as written, and the write() that follows reports the error.
void Link::write_at_once() {
  assert(state_ == State::kOpen || state_ == State::kClosed);
  if (!tls_) return write();
  if (!has_bytes_to_write()) return;
  boost::system::error_code ignored;
  written(socket_.write_some(boost::asio::buffer(*encrypted_.front()), ignored));
}

void Link::write() {
  if (!has_bytes_to_write()) return;
  const std::deque<Payload>& pieces = for_socket();
  writes_ = true;
  std::vector<boost::asio::const_buffer> buffers(std::min(pieces.size(), kMostPieces));
  for (std::size_t n = 0; n != buffers.size(); ++n)
    buffers[n] = {pieces[n]->data(), pieces[n]->size()};
  auto done = [self = shared_from_this(), connection = connection_](const auto& error,
                                                                    std::size_t count) {
    if (self->connection_ != connection) return;
    if (!error) return self->written(count);
    if (self->state_ != State::kClosed) self->fail(error);
  };
  socket_.async_write_some(buffers, owner_->locked(std::move(done)));
}

void Link::written(std::size_t count) {
  std::deque<Payload>& pieces = for_socket();
  for (; !pieces.empty() && pieces.front()->size() <= count; pieces.pop_front()) {
    count -= pieces.front()->size();
  }
  if (count != 0) pieces.front() = {pieces.front().owner(), pieces.front()->substr(count)};
  writes_ = false;
  write();
}

}  // namespace coney
