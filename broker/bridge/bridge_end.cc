#include "broker/bridge/bridge_end.h"

#include "broker/base/transport/memory_transport.h"
#include "broker/bridge/amqp10_client.h"

namespace coney {

void BridgeEnd::connect_if_due(Clock::time_point now) {
  if (session_ || now < retry_at_) return;
  began_at_ = heard_at_ = spoke_at_ = now;
  if (setup_.make_session) {
    session_ = setup_.make_session(uri());
  } else if (setup_.terminus) {
    session_ = std::make_unique<Amqp10Client>(uri(), setup_.name, *setup_.terminus, listener_);
  } else {
    session_ = std::make_unique<ClientSession>(uri(), setup_.name, listener_);
  }
  if (!session_->error().empty()) return setup_.wake();
  if (!uri().host.empty()) return dial();
  auto ends = make_memory_transports();
  if (!ends[0]) return connected(SetupError{"too many files are open"});
  setup_.serve(std::move(ends[1]));
  connected(std::move(ends[0]));
}

// Each further attempt would leave one more thread behind the same file or name server.
void BridgeEnd::dial() {
  if (!busy_[next_uri_].expired()) {
    return connected(
        SetupError{"an earlier attempt is still waiting for a TLS file or a DNS lookup"});
  }
  const auto busy = std::make_shared<bool>();
  busy_[next_uri_] = busy;
  dialer_.emplace(setup_.loop, uri(), *setup_.config, busy,
                  std::bind_front(&BridgeEnd::connected, this));
}

void BridgeEnd::connected(SetupResult<std::unique_ptr<Transport>> transport) {
  setup_.wake();
  if (!transport) return session_->fail(transport.error().reason);
  transport_ = std::move(*transport);
  watch_ = setup_.loop->watch(transport_->fd(), *this);
}

std::optional<std::string> BridgeEnd::check(Clock::time_point now) {
  if (session_) watch_time(now);
  if (!session_ || session_->error().empty()) return std::nullopt;
  flush(false);
  std::string reason = uri().shown + ": " + session_->error();
  watch_.reset();
  transport_.reset();
  dialer_.reset();
  session_.reset();
  unparsed_.clear();
  written_ = 0;
  // The others are tried at once, then there is a pause.
  next_uri_ = (next_uri_ + 1) % setup_.uris.size();
  if (setup_.reconnect_delay.count() != 0 && now > retry_at_ + 2 * setup_.reconnect_delay)
    failures_ = 0;
  retry_at_ = now;
  if (++failures_ % setup_.uris.size() != 0) return reason;
  retry_at_ =
      setup_.reconnect_delay.count() == 0 ? Clock::time_point::max() : now + setup_.reconnect_delay;
  return reason;
}

// A server that sends heartbeats but never lets the session open gets three times the patience.
void BridgeEnd::watch_time(Clock::time_point now) {
  const auto since = [now](Clock::time_point then) {
    return std::chrono::duration_cast<std::chrono::milliseconds>(now - then);
  };
  const auto [send_after, lost_after] = session_->heartbeats();
  if (!session_->is_open()) {
    const std::int64_t patience = uri().number_option("connection_timeout").value_or(0);
    if (std::max(since(heard_at_), since(began_at_) / 3).count() >
        (patience > 0 ? patience : 10'000))
      session_->fail("timed out waiting for the server");
  } else if (lost_after.count() != 0 && since(heard_at_) > lost_after) {
    session_->fail("missed heartbeats");
  }
  if (send_after.count() != 0 && since(spoke_at_) > send_after && session_->output().empty())
    session_->send_heartbeat();
}

void BridgeEnd::on_readable() {
  thread_local std::vector<char> buffer(kCongestedFrom);
  setup_.wake();
  do {
    const IoResult result = transport_->read(buffer);
    if (result.status == IoStatus::kEof)
      return session_->lose("the server has closed the connection");
    if (result.status == IoStatus::kError) return session_->lose(result.error);
    if (result.bytes == 0) return;
    heard_at_ = Clock::now();
    unparsed_.append(buffer.data(), result.bytes);
    unparsed_.erase(0, session_->receive(unparsed_));
  } while (transport_->pending() && session_->error().empty());
}

void BridgeEnd::flush(bool reads_on) {
  if (!transport_) return;
  // Heartbeats that are not read are not missed.
  reads_on ? watch_->wait_readable() : void(heard_at_ = Clock::now());
  session_->end_turn();
  std::string& output = session_->output();
  while (written_ != output.size()) {
    const iovec rest{output.data() + written_, output.size() - written_};
    const IoResult result = transport_->write({&rest, 1});
    written_ += result.bytes;
    spoke_at_ = Clock::now();
    if (result.status == IoStatus::kWantWrite) watch_->wait_writable();
    if (result.status == IoStatus::kError) {
      on_readable();  // the server may have said why
      session_->fail(result.error);
    }
    if (result.status != IoStatus::kOk) return;
  }
  if (is_congested()) setup_.wake();
  written_ = 0;
  output.clear();
  if (output.capacity() > 4 * kCongestedFrom) output.shrink_to_fit();
}

}  // namespace coney
