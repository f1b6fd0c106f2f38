#include "broker/base/log/log.h"
#include "broker/base/transport/socket_peer.h"
#include "broker/client/client_audit.h"
#include "broker/client/client_channel.h"
#include "broker/client/client_connection.h"
#include "broker/client/client_events.h"
#include "broker/client/submit.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard_stats.h"

// The ways in which a channel or a connection ends.

namespace coney {
namespace {

constexpr auto kClosingTimeout = std::chrono::seconds(30);  // RabbitMQ's wait for close-ok.
constexpr auto kLastWrites = std::chrono::seconds(5);       // To a client that has ended its side.

}  // namespace

ClientConnection::~ClientConnection() {
  removed_ = true;  // The protocol is gone already, so nothing may be parsed or written.
  channels_.clear();
  tell_closed();
  delete_exclusive_queues();
  if (meter_) meter_->count(unmetered_);
  if (is_admitted_) Admission::leave(*shard_->server().limits, identity_);
}

void ClientConnection::delete_exclusive_queues() {
  if (std::exchange(has_exclusive_queues_, false))
    submit_for({}, *shard_, PermittedCommand::end_of_connection(id_));
}

// ---- by the broker ----

void ClientConnection::fail(ChannelNumber number, ProtocolError error) {
  if (requests_.put_off()) return;
  ClientChannel* channel = running_channel(number);
  if (channel && !channel->closing() && channel->answers_with(error))
    return audit_refusal(*this, error);
  if (error.closes_connection || closes_on_channel_errors()) return close(std::move(error));
  if (!channel || channel->closing()) return;
  audit_refusal(*this, error);
  log::error(log::Category::kChannel, "channel {} of connection {}: {} {}", number,
             identity_.title(), static_cast<int>(error.code), reply_text(error));
  channel->set_closing();
  send_channel_close(number, error);
}

void ClientConnection::close(ProtocolError error) {
  if (is_ending() || removed_) return;
  if (error.code == ReplyCode::kInternalError && error.text.empty()) error.method = {};
  audit_refusal(*this, error);
  log::error(log::Category::kConnection, "connection {}: {} {}", identity_.title(),
             static_cast<int>(error.code), reply_text(error));
  state_ = State::kClosing;
  deadline_ = shard_->now() + kClosingTimeout;
  channels_.visit([](ClientChannel& channel) { channel.set_closing(); });
  tell_closed();
  channels_.uncount();
  forget_requests();
  flow_.lift();
  release_input();
  send_close(error);
}

void ClientConnection::shut_down() {
  if (state_ == State::kRunning) {
    force_close("broker forced connection closure with reason 'shutdown'", ErrorKind::kShutdown);
  } else if (state_ != State::kClosing) {
    drop("");
  }
}

void ClientConnection::force_close(std::string reason, ErrorKind kind) {
  if (state_ != State::kRunning) return;
  close(connection_error(ReplyCode::kConnectionForced, std::move(reason), kind));
  go_on();  // To the client's answer, also if reading had stopped.
}

// ---- by the client ----

void ClientConnection::close_by_client(std::function<void()> answer, FirstToEnd first) {
  const auto end = [this, first, answer = std::move(answer)] {
    channels_.visit([](ClientChannel& channel) { channel.router().send_confirms(); });
    channels_.uncount();
    tell_closed();
    answer();
    log::info(log::Category::kConnection, "closing connection {}", identity_.title());
    state_ = State::kClosed;
    deadline_ = shard_->now() + kClosingTimeout;
    if (first == FirstToEnd::kBroker) return finish();
    shut_down_ = true;  // The socket is left to the client for a while.
    socket_.wait_readable();
  };
  const auto done = [this, end, left = std::make_shared<std::size_t>(channels_.size() + 1)] {
    if (--*left != 0) return;
    if (!has_exclusive_queues_) return end();
    requests_.ask_topology(
        PermittedCommand::end_of_connection(id_), nullptr, [this, end](TopologyAnswer& gone) {
          has_exclusive_queues_ = gone.error.has_value();  // Then the destructor asks again.
          end();
        });
  };
  channels_.visit([&done](ClientChannel& channel) { channel.release(done); });
  requests_.awaited().block_until_answered();  // No further frame may reach a released channel.
  done();
}

// The client may have ended only its own side, and is still sent the answers to what came before.
void ClientConnection::on_end_of_stream() {
  if (state_ == State::kClosed) return drop("");
  if (may_parse() && requests_.empty()) end_behind_output();  // Otherwise go_on() leads here again.
}

// The end of the stream is not read while reading has stopped. An alarm may last, so the frames
// behind it are given up, as in RabbitMQ. The other waits end soon, and the frames are handled
// then.
bool ClientConnection::client_has_left() const {
  if (may_parse() || !requests_.empty()) return false;
  const int fd = socket_.transport().fd();
  if (flow_.is_blocked()) return peer_has_ended(fd);
  return input_.empty() && !holds_frames() && !socket_.transport().pending() &&
         !has_unread_bytes(fd) && peer_has_ended(fd);
}

// Consumers, unacknowledged messages and unconfirmed publishes are given up at once.
void ClientConnection::end_behind_output() {
  const char* const reason = "client unexpectedly closed TCP connection";
  if (output().empty() && !channels_.awaits_flush()) return lose(reason);
  log::warning(log::Category::kConnection, "closing connection {}: {}", identity_.title(), reason);
  channels_.visit([](ClientChannel& channel) { channel.router().send_confirms(); });
  channels_.clear();
  forget_requests();
  deadline_ = shard_->now() + kLastWrites;
  finish();
}

void ClientConnection::lose(const std::string& reason) {
  const bool has_spoken = state_ == State::kTlsHandshake
                              ? has_sent_anything(socket_.transport().fd())
                              : socket_.counters().recv_oct != 0;
  if (has_spoken) return drop(reason);
  log::debug(log::Category::kConnection,
             "connection {} on {} was closed before the client sent any data", identity_.name,
             listener_);
  drop("");
}

// ---- the last steps ----

void ClientConnection::finish() {
  state_ = State::kClosed;
  schedule_flush();
}

void ClientConnection::drop(const std::string& reason) {
  if (std::exchange(removed_, true)) return;
  if (!reason.empty()) {
    log::warning(log::Category::kConnection, "closing connection {}: {}", identity_.title(),
                 reason);
  }
  forget_requests();
  shard_->connections().remove_later(*this);
}

void ClientConnection::forget_requests() {
  requests_.forget_all();
  drop_held_frames();
}

void ClientConnection::tell_closed() {
  if (!std::exchange(told_opened_, false)) return;
  announce_connection_closed(*this);
  shard_->stats()->tell(ConnectionClosed{id_, socket_.counters()});
}

}  // namespace coney
