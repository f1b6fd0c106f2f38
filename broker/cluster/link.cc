#include "broker/cluster/link.h"

#include <openssl/ssl.h>

#include <boost/asio/buffer.hpp>
#include <boost/asio/ssl/context.hpp>
#include <cstring>
#include <utility>

#include "persistence/encoding.h"

namespace coney {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kHead = sizeof(std::uint32_t);  // a frame's length
constexpr std::size_t kBuffer = std::size_t{16} * 1024;
constexpr std::size_t kMostPieces = 64;          // of one write
constexpr std::size_t kLongestGreeting = 1'024;  // all that a stranger gets memory for
constexpr std::size_t kLongestMessage = std::size_t{1} << 30;
// Longer than a leader counts on its members' word (RaftOptions::election), and two ticks.
constexpr auto kSilence = 2250ms;

}  // namespace

Link::Link(boost::asio::ip::tcp::socket socket, LinkOwner& owner, const LinkPlace& place,
           const LinkGreeting& greeting, bool dials)
    : socket_(std::move(socket)),
      owner_(owner),
      place_(place),
      secret_(place.secret),
      greeting_(greeting),
      dials_(dials),
      buffer_(kHead + kLongestGreeting) {}

void Link::start() {
  boost::system::error_code ignored;
  socket_.set_option(boost::asio::ip::tcp::no_delay(true), ignored);
  place_.tls ? make_secure() : begin();
}

void Link::make_secure() {
  namespace ssl = boost::asio::ssl;
  const auto current = place_.tls->current();
  SSL_CTX_up_ref(current->native());  // the wrapper gives one back
  ssl::context context(current->native());
  tls_ = std::make_unique<decltype(tls_)::element_type>(socket_, context);
  tls_->async_handshake(dials_ ? ssl::stream_base::client : ssl::stream_base::server,
                        [self = shared_from_this()](const auto& error) {
                          if (self->state_ == State::kClosed) return;
                          if (error) return self->close("no TLS: " + error.message());
                          constexpr std::string_view kLabel = "EXPERIMENTAL Coney node";
                          std::string own(32, '\0');
                          const int made = SSL_export_keying_material(
                              self->tls_->native_handle(),
                              reinterpret_cast<unsigned char*>(own.data()), own.size(),
                              kLabel.data(), kLabel.size(), nullptr, 0, 0);
                          if (made != 1) return self->close("TLS gives no key of its own");
                          self->secret_ += own;
                          self->begin();
                        });
}

void Link::begin() {
  state_ = State::kGreeting;
  if (dials_) {
    ours_ = encode_greeting(greeting_);
    send(ours_);
  }
  read();
}

// --- who is there --------------------------------------------------------------------------------

void Link::take_greeting(std::string_view message) {
  if (dials_) {
    // A greeting, and the proof behind it.
    constexpr std::size_t kProof = 32;
    if (message.size() < kProof) return close("it does not speak as a node does");
    theirs_ = message.substr(0, message.size() - kProof);
    if (!is_link_proof(message.substr(theirs_.size()), secret_, LinkSide::kAccepts, ours_,
                       theirs_)) {
      return close("it does not know the cluster's secret");
    }
  } else {
    theirs_ = message;
  }
  const auto greeting = decode_greeting(theirs_);
  if (!greeting) return close("it does not speak as a node does");
  if (greeting->version < LinkGreeting::kOldestVersion) return close("its program is too old");
  peer_ = *greeting;
  if (dials_) {
    send(link_proof(secret_, LinkSide::kDials, ours_, theirs_));
    return open();
  }
  LinkGreeting answer = greeting_;
  answer.lane = peer_.lane;
  answer.session = peer_.session;
  ours_ = encode_greeting(answer);
  send(ours_ + link_proof(secret_, LinkSide::kAccepts, theirs_, ours_));
  state_ = State::kProof;
}

void Link::take_proof(std::string_view message) {
  if (!is_link_proof(message, secret_, LinkSide::kDials, theirs_, ours_)) {
    return close("it does not know the cluster's secret");
  }
  open();
}

void Link::open() {
  state_ = State::kOpen;
  heard_ = std::chrono::steady_clock::now();
  if (!owner_.link_opened(shared_from_this())) close("it is not one of the cluster's nodes");
}

void Link::close(const std::string& reason) {
  if (state_ == State::kClosed) return;
  state_ = State::kClosed;
  boost::system::error_code ignored;
  socket_.close(ignored);
  owner_.link_closed(*this, reason);
}

void Link::fail(const boost::system::error_code& error) {
  namespace errors = boost::asio::error;
  was_closed_by_peer_ = error == errors::eof || error == errors::connection_reset ||
                        error == errors::broken_pipe ||
                        error == boost::asio::ssl::error::stream_truncated;
  close(error.message());
}

void Link::tick() {
  if (std::chrono::steady_clock::now() > heard_ + kSilence) return close("it is silent");
  if (state_ == State::kOpen && !writes_) send({});
}

// --- messages ------------------------------------------------------------------------------------

void Link::read() {
  auto came = [self = shared_from_this()](const auto& error, std::size_t count) {
    if (self->state_ == State::kClosed) return;
    if (error) return self->fail(error);
    self->take(count);
    if (self->state_ != State::kClosed) self->read();
  };
  if (state_ == State::kOpen) buffer_.resize(kBuffer);
  const std::array buffers{
      boost::asio::buffer(message_.get() + (length_ - missing_), missing_),
      boost::asio::buffer(buffer_.data() + received_, buffer_.size() - received_)};
  tls_ ? tls_->async_read_some(buffers, std::move(came))
       : socket_.async_read_some(buffers, std::move(came));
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
      return close("it does not speak as a node does");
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
  if (!bytes.empty()) owner_.link_received(*this, std::move(message));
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

void Link::write() {
  if (unwritten_.empty() || std::exchange(writes_, true)) return;
  std::vector<boost::asio::const_buffer> buffers(std::min(unwritten_.size(), kMostPieces));
  for (std::size_t n = 0; n != buffers.size(); ++n)
    buffers[n] = {unwritten_[n]->data(), unwritten_[n]->size()};
  auto done = [self = shared_from_this()](const auto& error, std::size_t count) {
    if (self->state_ == State::kClosed) return;
    error ? self->fail(error) : self->written(count);
  };
  tls_ ? tls_->async_write_some(buffers, std::move(done))
       : socket_.async_write_some(buffers, std::move(done));
}

void Link::written(std::size_t count) {
  for (; !unwritten_.empty() && unwritten_.front()->size() <= count; unwritten_.pop_front()) {
    count -= unwritten_.front()->size();
  }
  if (count != 0)
    unwritten_.front() = {unwritten_.front().owner(), unwritten_.front()->substr(count)};
  writes_ = false;
  write();
}

}  // namespace coney
