#include "broker/client/client_connection.h"

#include <cassert>

#include "broker/base/log/log.h"
#include "broker/base/transport/socket_peer.h"
#include "broker/client/client_audit.h"
#include "broker/client/client_channel.h"
#include "broker/client/client_events.h"
#include "broker/client/connection_limits.h"
#include "broker/shard/peer_links.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard_stats.h"
#include "protocols/limits.h"

// Opening, reading, writing and time limits.

namespace coney {

ClientConnection::ClientConnection(ClientProtocol protocol, Shard& shard, ConnectionId id,
                                   std::unique_ptr<Transport> transport,
                                   const SocketAddress& client, const SocketAddress& server,
                                   const std::string& listener)
    : shard_(&shard), id_(id), listener_(listener), socket_(std::move(transport)) {
  identity_.protocol = protocol;
  identity_.client = client;
  identity_.server = server;
  identity_.is_direct = socket_.transport().is_in_memory();
  identity_.is_websocket = socket_.transport().is_websocket();
  identity_.name = identity_.is_direct ? pid_of(*this) : connection_name(client, server);
}

// ---- opening ----

void ClientConnection::start() {
  socket_.watch_with(shard_->watch(socket_.transport().fd(), *this));
  socket_.count_as_read(shard_->now());
  socket_.count_as_written(shard_->now());
  limit_time(shard_->config().tls_handshake_timeout);
  continue_tls_handshake();
}

void ClientConnection::limit_time(std::chrono::milliseconds limit) {
  deadline_ = limit.count() == 0 ? Shard::Clock::time_point() : shard_->now() + limit;
}

void ClientConnection::continue_tls_handshake() {
  const IoResult result = socket_.handshake();
  if (result.status == IoStatus::kEof) {
    return lose(identity_.is_websocket ? "connection closed during the WebSocket handshake"
                                       : "connection closed during the TLS handshake");
  }
  if (result.status == IoStatus::kError) return lose(result.error);
  if (result.status != IoStatus::kOk) return;
  state_ = State::kOpening;
  limit_time(shard_->config().handshake_timeout);
  begin();
  if (!input_.empty()) parse({});  // The connection was handed over.
  read_again();
}

void ClientConnection::hand_over(Make make, std::string_view bytes) {
  assert(state_ == State::kOpening && output().empty() && !removed_);
  removed_ = true;
  shard_->connections().replace_later(*this, [this, make, first = std::string(bytes)] {
    auto next =
        make(*shard_, id_, socket_.give_up(), identity_.client, identity_.server, listener_);
    next->socket_.count_on_from(socket_.counters());
    next->input_.append(first);
    return next;
  });
}

void ClientConnection::log_acceptance() const {
  log::info(log::Category::kConnection, "accepting connection {} on {}", identity_.name, listener_);
}

Admission::Environment ClientConnection::admission_environment() {
  const ServerContext& server = shard_->server();
  const PeerIdentity* tls_peer = socket_.transport().peer_identity();
  const auto on_login = [this, tls_peer](const std::optional<std::string>& refusal) {
    announce_login(*this, tls_peer != nullptr, refusal);
    if (refusal) audit_failed_login(*this, *refusal);
  };
  Admission::Environment environment{
      shard_->config(),  shard_->catalog(),      *server.limits,
      *server.live,      *server.logins,         tls_peer,
      on_login,          requests_.suspension(), versions_of(server.cluster.links),
      most_connections()};
  if (traits_of(identity_.protocol).delays_refused_login && !identity_.is_direct) {
    environment.delay_refusal = [this,
                                 delay = server.refused_login_delay](std::function<void()> answer) {
      if (deadline_ != Shard::Clock::time_point{}) deadline_ += delay;
      requests_.pause(delay, std::move(answer));
    };
  }
  return environment;
}

namespace {

ConnectionFacts facts_of(const ConnectionIdentity& identity) {
  return {.name = identity.name,
          .user = identity.user,
          .vhost = identity.vhost,
          .auth_mechanism = std::string(identity.auth_mechanism),
          .host = identity.server.host(),
          .peer_host = identity.client.host(),
          .port = identity.server.port(),
          .peer_port = identity.client.port(),
          .channel_max = identity.channel_max,
          .timeout = identity.heartbeat,
          .frame_max = identity.frame_max,
          .client_properties = identity.client_properties,
          .protocol = identity.protocol,
          .is_websocket = identity.is_websocket,
          .session_id = identity.session_id,
          .container_id = identity.container_id};
}

}  // namespace

void ClientConnection::open(Heartbeats heartbeats) {
  assert(state_ == State::kOpening);
  state_ = State::kRunning;
  is_admitted_ = true;
  heartbeats_ = heartbeats;
  meter_ = shard_->meter_of(identity_.vhost);
  heed_quota();
  deadline_ = {};
  if (ShardStats* stats = shard_->stats()) {
    auto facts = std::make_shared<ConnectionFacts>(facts_of(identity_));
    facts->connected_at = shard_->wall_time();
    if (const PeerIdentity* tls = socket_.transport().peer_identity())
      facts->tls = std::make_shared<PeerIdentity>(*tls);
    announce_connection_created(*this, *facts);
    stats->tell(ConnectionOpened{id_, std::move(facts)});
    told_opened_ = true;
    // Metrics count deliveries differently from the first such client on, so all nodes have to
    // hear of it before it consumes.
    if (identity_.protocol == ClientProtocol::kAmqp10) stats->tell_all_of(*this);
  }
  log::info(log::Category::kConnection,
            "connection {}: user '{}' authenticated and granted access to vhost '{}'",
            identity_.title(), identity_.user, identity_.vhost);
}

void ClientConnection::move_to(Shard& shard) {
  assert(may_move() && !flush_scheduled_);
  channels_.visit([](ClientChannel& channel) { channel.router().forget_route(); });
  shard_ = &shard;
  socket_.watch_with(shard.watch(socket_.transport().fd(), *this));
  read_again();
}

// ---- reading ----

void ClientConnection::on_readable() {
  constexpr std::size_t kSmallRead = std::size_t{8} << 10;
  if (removed_) return;
  if (state_ == State::kTlsHandshake) return continue_tls_handshake();
  if (!output().empty() && !socket_.is_full()) schedule_flush();  // A write may wait for a read.
  std::span<char> buffer = shard_->connections().read_buffer().subspan(InputBuffer::kHeadroom);
  if (flow_.take_small_read()) buffer = buffer.first(kSmallRead);
  const IoResult result = socket_.read(buffer, shard_->now());
  if (result.status == IoStatus::kEof) return on_end_of_stream();
  if (result.status == IoStatus::kError) return lose(result.error);
  if (result.status != IoStatus::kOk) return;
  shard_->count_read(result.bytes);
  // What other shards sent before these bytes were read is applied before they are parsed, because
  // the client may have sent them in response to it.
  parsing_ = true;
  shard_->drain_inbox();
  parsing_ = false;
  if (removed_) return;
  parse(input_.move_in_front_of(buffer.first(result.bytes)));
  read_again();
}

void ClientConnection::parse(std::string_view bytes) {
  changed();  // Statistics may have been collected since the bytes were read.
  // An answer may come while a frame is being handled. The outer call then goes on.
  if (parsing_) return input_.append(bytes);
  parsing_ = true;
  input_.offer(bytes, [this](std::string_view all) {
    const std::size_t taken = take(all);
    if (taken != 0 && part_bytes_ == 0) large_frame_.reset();
    return state_ == State::kClosed || removed_ ? all.size() : taken;
  });
  parsing_ = false;
  if (large_frame_ || input_.size() + part_bytes_ > limit::kOwnUnfinishedFrame)
    count_unfinished_frame();
}

void ClientConnection::count_unfinished_frame() {
  const std::size_t size = input_.size() + part_bytes_;
  if (size <= limit::kOwnUnfinishedFrame) return large_frame_.reset();
  UnfinishedFrames& all = shard_->server().limits->unfinished_frames();
  if (!large_frame_) large_frame_ = std::make_unique<UnfinishedFrame>(all);
  large_frame_->resize(size);
  // A turn does not bound a client that begins ever more messages on other channels.
  const std::size_t largest = std::max<std::size_t>(shard_->config().max_message_size,
                                                    shard_->config().amqp10.max_message_size);
  if (part_bytes_ > std::max<std::uint64_t>(largest + limit::kOwnUnfinishedFrame, all.budget))
    force_close("the incomplete messages of this connection exceed a quarter of the memory limit");
}

void ClientConnection::uncount_parts(std::size_t size) {
  assert(size <= part_bytes_);
  part_bytes_ -= size;
  if (large_frame_) large_frame_->resize(input_.size() + part_bytes_);
}

void ClientConnection::await_turn() {
  constexpr std::chrono::milliseconds kNextLook{20};
  hold_input();
  shard_->run_after(kNextLook, [this, id = id_, &shard = *shard_] {
    if (shard.connections().find(id) == this) release_input();
  });
}

// A connection that the broker does not read cannot use its turn. If that is because of a memory
// alarm, its incomplete messages may be what keeps the alarm on.
void ClientConnection::watch_unfinished_input(Shard::Clock::time_point now) {
  constexpr std::chrono::seconds kLongestSilence{10};
  const bool has_alarm = shard_->has_memory_alarm();
  const bool is_silent = has_alarm && now - socket_.last_read() > kLongestSilence;
  bool hinders = false;
  if (may_parse() && !flow_.waits_for_consumers()) {
    const bool is_stale = is_silent && input_.size() > limit::kUsualKeptField;
    hinders = (is_stale || (large_frame_ && large_frame_->wastes_turn(now, has_alarm))) &&
              !has_unread_bytes(transport().fd());
  } else if (large_frame_) {
    large_frame_->give_up_turn();
    hinders = is_silent && flow_.stops_parsing() && part_bytes_ > limit::kOwnUnfinishedFrame &&
              large_frame_->is_beyond_budget();
  }
  if (hinders)
    drop(has_alarm
             ? "its incomplete messages or frames hold memory during a lasting alarm"
             : "the client does not finish a large frame or message, and others need the memory");
}

bool ClientConnection::may_keep(std::size_t bytes) {
  return shard_->server().limits->spare_memory().try_to_take(bytes);
}

void ClientConnection::read_again() {
  if (removed_ || state_ == State::kTlsHandshake) return;
  if (!may_parse() && state_ != State::kClosed) return;
  if (flow_.waits_for_consumers() && state_ == State::kRunning) return;
  if (large_frame_ && !is_ending() && !large_frame_->may_grow(shard_->now())) return await_turn();
  if (!socket_.transport().pending()) return socket_.wait_readable();
  shard_->run_later([this, id = id_, &shard = *shard_] {
    if (shard.connections().find(id) == this) on_readable();
  });
}

void ClientConnection::go_on() {
  if (!may_parse() || requests_.has_many_commands()) return;
  parse({});
  read_again();
}

void ClientConnection::release_input() {
  if (!is_input_held_ || std::exchange(is_release_due_, true)) return;
  shard_->run_later([this, id = id_, &shard = *shard_] {
    if (shard.connections().find(id) != this) return;
    is_input_held_ = is_release_due_ = false;
    socket_.count_as_read(shard.now());  // The client's heartbeats are yet to be read.
    go_on();
  });
}

// ---- writing ----

// Deliveries have their own window. They must not stop the parsing, because a client may write
// before it reads on.
void ClientConnection::limit_unread_answers() {
  const std::size_t most = shard_->server().limits->spare_memory().is_used_up()
                               ? limit::kUsualUnreadAnswers
                               : limit::kUnreadAnswers;
  const bool are_too_many = output().size() > most + unread_deliveries_;
  if (!std::exchange(has_unread_answers_, are_too_many) || are_too_many) return;
  hold_input();  // Parsing goes on in the next turn.
  release_input();
}

void ClientConnection::tell_window() {
  if (has_unread_answers_ || output().size() > limit::kUsualUnreadAnswers) limit_unread_answers();
  told_buffered_ = output().size();
  window_->set_buffered(static_cast<std::int64_t>(told_buffered_));
  if (untold_received_ != 0)
    window_->received(static_cast<std::int64_t>(std::exchange(untold_received_, 0)));
}

void ClientConnection::schedule_flush() {
  if (flush_scheduled_ || removed_) return;
  flush_scheduled_ = true;
  shard_->connections().flush_later(*this);
}

void ClientConnection::flush() {
  flush_scheduled_ = false;
  if (removed_) return;
  channels_.flush();
  flush_scheduled_ = false;
  if (!socket_.is_full()) write_output();
}

void ClientConnection::write_output() {
  if (state_ == State::kTlsHandshake) return;
  const IoResult result = socket_.write(shard_->now());
  if (result.bytes != 0) changed();
  if (result.status == IoStatus::kError || result.status == IoStatus::kEof)
    return drop(state_ == State::kClosed ? "" : result.error);
  unread_deliveries_ = std::min(unread_deliveries_, output().size());
  tell_window();
  if (window_->take_starved()) channels_.resume_consumers();
  if (awaits_output_room_ && output().size() < DeliveryWindow::kLimit / 2) {
    awaits_output_room_ = false;
    on_output_room();
  }
  if (state_ == State::kClosed && output().empty() && !std::exchange(shut_down_, true)) {
    socket_.shut_down();
    deadline_ = shard_->now() + std::chrono::seconds(1);
    socket_.wait_readable();  // For the client's end.
  }
}

void ClientConnection::on_writable() {
  if (removed_) return;
  if (state_ == State::kTlsHandshake) return continue_tls_handshake();
  socket_.became_writable();
  flush();
  if (may_parse()) read_again();
}

// ---- time ----

void ClientConnection::tick(Shard::Clock::time_point now) {
  if (removed_) return;
  if (deadline_ != Shard::Clock::time_point{} && now >= deadline_) {
    if (state_ == State::kOpening) return time_out("handshake timeout");
    return drop(state_ == State::kClosed    ? ""
                : state_ == State::kClosing ? "no close-ok from the client"
                : identity_.is_websocket    ? "WebSocket handshake timeout"
                                            : "TLS handshake timeout");
  }
  if (identity_.is_websocket) {
    const bool listens = may_parse() && !flow_.waits_for_consumers();
    const IoResult result =
        socket_.tick(listens ? Shard::kTickInterval : std::chrono::milliseconds(0));
    if (result.status == IoStatus::kError) return drop(result.error);
  }
  if (state_ == State::kRunning && identity_.principal.rights) watch_rights();
  if (requests_.suspend_slow_channels()) {
    socket_.count_as_read(shard_->now());  // The client's heartbeats are yet to be read.
    go_on();
  }
  if (large_frame_ || !input_.empty()) watch_unfinished_input(now);
  if (state_ == State::kRunning && !removed_) heed_quota();
  if (state_ != State::kRunning || removed_) return;
  if (flow_.tick()) {
    changed();
    read_again();
  }
  if (client_has_left()) return end_behind_output();
  channels_.tick(shard_->ticks());
  keep_heartbeats(now);
}

// For a user whom another backend than the catalog has admitted.
void ClientConnection::watch_rights() {
  constexpr auto kGrantsLast = std::chrono::seconds(60);
  const auto& expires_at = identity_.principal.expires_at;
  if (expires_at && shard_->server().wall_clock() >= *expires_at)
    return force_close("credential expired", ErrorKind::kCredentialExpired);
  // Connections take turns, so that they do not all ask their backend at once.
  constexpr auto kTicks = static_cast<TickCount>(kGrantsLast / Shard::kTickInterval);
  if ((shard_->ticks() + id_.slot) % kTicks != 0) return;
  channels_.visit([](ClientChannel& channel) { channel.forget_grants(); });
}

void ClientConnection::time_out(const std::string& reason) {
  send_timeout();
  if (!output().empty() && !socket_.is_full()) socket_.write(shard_->now());
  drop(reason);
}

void ClientConnection::keep_heartbeats(Shard::Clock::time_point now) {
  if (now - socket_.last_read() > heartbeats_.from_client && may_parse() &&
      !flow_.waits_for_consumers()) {
    return time_out(
        "missed heartbeats from client, timeout: " + std::to_string(identity_.heartbeat) + "s");
  }
  if (has_unread_answers_ && now - socket_.last_write() > heartbeats_.from_client)
    return drop("the client does not read its answers");
  // Half a tick early is in time, half a tick late would be a whole one.
  const auto silence = now - socket_.last_write() + Shard::kTickInterval / 2;
  if (silence < heartbeats_.to_client || !output().empty()) return;
  socket_.count_as_written(now);
  send_heartbeat();
}

// ---- statistics ----

// Without anybody to tell, the connection stays listed and costs nothing more.
void ClientConnection::list_change() {
  listed_ = true;
  if (ShardStats* stats = shard_->stats()) stats->connection_changed(id_);
}

void ClientConnection::report(std::vector<StatsEvent>& events) {
  listed_ = false;
  if (!told_opened_) return;
  events.push_back(ConnectionUpdate{id_, socket_.counters(), flow_.state(),
                                    static_cast<std::uint32_t>(channels_.size()), output().size()});
  channels_.visit([&events](ClientChannel& channel) { channel.report(events); });
}

std::chrono::milliseconds ClientConnection::input_delay() const {
  constexpr std::chrono::milliseconds kResolution{20};
  return std::max(age_of_input(transport().fd()).value_or(kResolution), kResolution) - kResolution;
}

}  // namespace coney
