#include "broker/protocols/stomp/stomp_connection.h"

#include <algorithm>

#include "broker/protocols/stomp/make_stomp_connection.h"
#include "broker/protocols/stomp/stomp_channel.h"
#include "broker/protocols/stomp/stomp_login.h"

namespace coney {
namespace {

std::vector<stomp::Header> receipt_id_header(std::optional<std::string_view> receipt) {
  if (!receipt) return {};
  return {{"receipt-id", *receipt}};
}

}  // namespace

StompConnection::StompConnection(Shard& shard, ConnectionId id,
                                 std::unique_ptr<Transport> transport, const SocketAddress& client,
                                 const SocketAddress& server, const std::string& listener)
    : ClientConnection(ClientProtocol::kStomp10, shard, id, std::move(transport), client, server,
                       listener),
      reader_(std::min(shard.config().stomp.max_frame_size,
                       shard.config().stomp.max_frame_size_before_login)) {}

StompConnection::~StompConnection() = default;

StompChannel* StompConnection::channel() {
  return static_cast<StompChannel*>(channels().find(StompChannel::kNumber));
}

// ---- reading ----

void StompConnection::begin() {
  limit_time(shard().config().stomp.login_timeout);
}

std::size_t StompConnection::take(std::string_view bytes) {
  std::string_view left = bytes;
  while (may_parse() && !is_leaving_) {
    left.remove_prefix(stomp::padding_size(left));
    if (!(state() == State::kOpening ? take_first(left) : take_next(left))) break;
  }
  if (StompChannel* open = channel()) open->end_batch();
  return is_leaving_ ? bytes.size() : bytes.size() - left.size();
}

// Handles one frame, and removes it from `bytes`. Returns false if it could not.
bool StompConnection::take_next(std::string_view& bytes) {
  StompChannel& open = *channel();
  if ((bytes.empty() && !is_committing_) || !is_ready_for_frame(open)) return false;
  if (is_committing_) {
    open.continue_commit();
  } else {
    const auto [size, fault] = reader_.read(bytes);
    if (fault) refuse_bytes(*fault);
    if (size == 0 || !take_frame(open, reader_.frame())) return false;
    bytes.remove_prefix(size);
  }
  is_committing_ = state() == State::kRunning && open.is_committing();
  return true;
}

// If it returns false, parsing has stopped and goes on later.
bool StompConnection::is_ready_for_frame(StompChannel& channel) {
  constexpr std::chrono::milliseconds kNextLook{10};
  if (requests().waits_for_earlier_requests()) return false;
  if (!channel.has_too_many_answers()) return true;
  requests().pause(kNextLook, [] {});
  return false;
}

// Returns false if the frame has to be read again later.
bool StompConnection::take_frame(StompChannel& channel, const stomp::Frame& frame) {
  if (flow().has_alarm() && channel.publishes(frame)) [[unlikely]] {
    block();
    return false;
  }
  if (frame.command == stomp::Command::kDisconnect) {
    disconnect(channel, frame);
  } else if (frame.command == stomp::Command::kConnect) {
    channel.end_batch();
    close(to_protocol_error({"Bad CONNECT", "The client is connected already."}));
  } else {
    channel.handle(frame);
  }
  return true;
}

void StompConnection::refuse_bytes(stomp::FrameFault fault) {
  if (StompChannel* open = channel()) open->end_batch();
  if (fault != stomp::FrameFault::kTooLarge)
    return close(to_protocol_error({"Bad frame", std::string(to_string(fault))}));
  const std::size_t limit = reader_.max_size();
  const bool is_general = limit == shard().config().stomp.max_frame_size;
  close(to_protocol_error(
      {"Frame too large", "The frame has more than the " + std::to_string(limit) +
                              " bytes that stomp.max_frame_size" +
                              (is_general ? "" : "_unauthenticated") + " allows."}));
}

void StompConnection::disconnect(StompChannel& channel, const stomp::Frame& frame) {
  is_leaving_ = true;
  channel.end_batch();
  const auto id = receipt_id_header(frame.find("receipt"));
  channel.after_answers([this, receipt = id.empty() ? "" : stomp::encode_frame("RECEIPT", id)] {
    close_by_client([this, receipt] { write(receipt); }, FirstToEnd::kBroker);
  });
}

// ---- before the login ----

bool StompConnection::take_first(std::string_view& bytes) {
  if (bytes.empty()) return false;
  if (!std::exchange(has_spoken_, true)) log_acceptance();
  const auto [size, fault] = reader_.read(bytes);
  if (size == 0 && !fault) return false;
  const bool connects = bytes.starts_with("CONNECT") || bytes.starts_with("STOMP");
  // A client whose login was refused must not continue as the default user.
  if (!connects && refusals_ == 0 && shard().config().stomp.implicit_connect) {
    log_in({}, true);
    return true;  // The frame is read again, with the limit of a client who has logged in.
  }
  if (fault) {
    refuse_bytes(*fault);
    return false;
  }
  const stomp::Frame& frame = reader_.frame();
  first_receipt_ = frame.find("receipt");
  if (frame.command == stomp::Command::kConnect) {
    log_in(frame, false);
  } else {
    refuse_before_login({"Illegal command", "You must log in using CONNECT first"});
  }
  bytes.remove_prefix(size);
  return true;
}

void StompConnection::log_in(const stomp::Frame& connect, bool is_implicit) {
  const auto then = [this, is_implicit](const std::optional<stomp::Error>& error) {
    error ? refuse_before_login(*error) : open_session(is_implicit);
    login_.reset();
  };
  login_ = std::make_unique<StompLogin>(admission_environment(), changeable_identity(), then);
  login_->begin(connect, transport().http_login());
}

// The broker sends heartbeats twice as often as agreed, and lets the client miss two.
void StompConnection::open_session(bool is_implicit) {
  Heartbeats limits;
  const stomp::Heartbeats& agreed = login_->heartbeats();
  if (agreed.from_client.count() != 0) limits.from_client = agreed.from_client * 5 / 2;
  if (agreed.to_client.count() != 0) limits.to_client = agreed.to_client / 2;
  open(limits);
  if (auto error = channels().count_one_more()) return close(std::move(*error));
  channels().add(std::make_unique<StompChannel>(*this));
  reader_.set_max_size(shard().config().stomp.max_frame_size);
  reader_.set_version(login_->version());
  if (!is_implicit) write(login_->connected_frame());
}

// As in RabbitMQ the client may try again, but only a few times.
void StompConnection::refuse_before_login(const stomp::Error& error) {
  constexpr std::chrono::seconds kLastWrite{5};
  write(stomp::encode_error(error, receipt_id_header(first_receipt_)));
  if (++refusals_ != kMostRefusalsBeforeLogin) return;
  limit_time(kLastWrite);
  finish();
}

// ---- writing ----

void StompConnection::write(std::string_view bytes) {
  output().append(as_configured(bytes, shard().config().stomp));
  output_changed();
}

// STOMP has no answer to an ERROR, so there is nothing to wait for.
void StompConnection::send_close(const ProtocolError& error) {
  const StompChannel* open = channel();
  const auto receipt = open ? open->pending_receipt() : std::nullopt;
  write(stomp::encode_error(to_stomp_error(error), receipt_id_header(receipt)));
  delete_exclusive_queues();
  finish();
}

std::unique_ptr<ShardClient> make_stomp_connection(Shard& shard, ConnectionId id,
                                                   std::unique_ptr<Transport> transport,
                                                   const SocketAddress& client,
                                                   const SocketAddress& server,
                                                   const std::string& listener) {
  return std::make_unique<StompConnection>(shard, id, std::move(transport), client, server,
                                           listener);
}

}  // namespace coney
