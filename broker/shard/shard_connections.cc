#include "broker/shard/shard_connections.h"

#include <algorithm>
#include <utility>

#include "broker/base/transport/tcp_transport.h"
#include "broker/base/transport/tls_transport.h"
#include "broker/shard/proxy_greeting.h"
#include "broker/shard/server_context.h"

namespace coney {
namespace {

constexpr std::chrono::milliseconds kShortestPause{600};

bool is_pause(Shard::Clock::time_point last_tick, Shard::Clock::time_point now) {
  return last_tick != Shard::Clock::time_point{} && now > last_tick + kShortestPause;
}

}  // namespace

ShardConnections::ShardConnections(Shard& shard)
    : shard_(shard), table_(shard.id()), read_buffer_(kReadBufferSize) {}

ShardConnections::~ShardConnections() = default;

void ShardConnections::keep_listening(std::unique_ptr<SocketHandler> acceptor) {
  acceptors_.push_back(std::move(acceptor));
}

void ShardConnections::hand_over(AcceptedMail accepted) {
  table_.count_in();
  shard_.deliver_mail(accepted);
}

void ShardConnections::hand_over(std::unique_ptr<Transport> transport) {
  table_.count_in();
  shard_.deliver_task([this,
                       held = std::make_shared<std::unique_ptr<Transport>>(std::move(transport))] {
    static const std::string kListener = "direct";
    if (shard_.is_ending()) return table_.count_out();
    const SocketAddress here = *SocketAddress::parse("127.0.0.1", 0);
    const ConnectionId id = take_slot();
    start(id,
          shard_.server().make_direct_client(shard_, id, std::move(*held), here, here, kListener));
  });
}

void ShardConnections::accept(const AcceptedMail& mail) {
  FileDescriptor socket(mail.socket);
  if (shard_.is_ending()) return table_.count_out();
  if (shard_.server().listeners[mail.listener].proxy_protocol)
    return await_greeting(std::move(socket), mail.listener);
  const SocketAddress client = SocketAddress::remote_end(socket.get());
  const SocketAddress server = SocketAddress::local_end(socket.get());
  open_connection(std::move(socket), mail.listener, client, server);
}

void ShardConnections::await_greeting(FileDescriptor socket, std::uint32_t listener) {
  greetings_.push_back(std::make_unique<ProxyGreeting>(shard_, std::move(socket), listener,
                                                       [this] { greeting_done_ = true; }));
  greetings_.back()->start();
}

void ShardConnections::open_greeted() {
  greeting_done_ = false;
  auto ended = std::stable_partition(
      greetings_.begin(), greetings_.end(),
      [](const auto& greeting) { return greeting->state() == ProxyGreeting::State::kWaiting; });
  std::vector<std::unique_ptr<ProxyGreeting>> finished(std::make_move_iterator(ended),
                                                       std::make_move_iterator(greetings_.end()));
  greetings_.erase(ended, greetings_.end());
  for (auto& greeting : finished) {
    if (greeting->state() == ProxyGreeting::State::kFailed || shard_.is_ending()) {
      table_.count_out();
      continue;
    }
    open_connection(greeting->take_socket(), greeting->listener(), greeting->client(),
                    greeting->server());
  }
}

void ShardConnections::open_connection(FileDescriptor socket, std::uint32_t listener,
                                       SocketAddress client, SocketAddress server) {
  const ListenerContext& context = shard_.server().listeners[listener];
  std::unique_ptr<Transport> transport;
  if (context.tls) {
    transport = std::make_unique<TlsTransport>(std::move(socket), *context.tls->current());
  } else {
    transport = std::make_unique<TcpTransport>(std::move(socket));
  }
  if (context.wrap) transport = context.wrap(std::move(transport));
  const ConnectionId id = take_slot();
  start(id, context.make_client(shard_, id, std::move(transport), client, server, context.name));
}

ConnectionId ShardConnections::take_slot() {
  return table_.take_slot(shard_.server().cluster.first_generation);
}

void ShardConnections::start(ConnectionId id, std::unique_ptr<ShardClient> client) {
  ShardClient& made = table_.put(id, std::move(client));
  made.start();
  if (!shard_.alarm().empty()) made.on_alarm(shard_.alarm());
}

void ShardConnections::free_slot(ConnectionId id) {
  if (id.shard == shard_.id()) return table_.free_slot(id);
  Shard* const home = shard_.server().shards[index_of(id.shard)];
  shard_.post(id.shard, TaskMail{[home, id] { home->connections().free_slot(id); }});
}

void ShardConnections::drop_greetings() {
  table_.count_out(greetings_.size());
  greetings_.clear();
}

void ShardConnections::close_all(const std::string& reason) {
  ++closings_;
  drop_greetings();
  table_.for_each([&reason](ShardClient& client) { client.force_close(reason); });
}

void ShardConnections::flush() {
  flushing_.swap(to_flush_);
  for (ShardClient* client : flushing_) client->flush();
  flushing_.clear();
}

void ShardConnections::replace_clients() {
  for (const auto& [id, make] : std::exchange(to_replace_, {})) {
    if (shard_.is_ending()) {
      to_remove_.push_back(id);
    } else {
      std::erase(to_flush_, find(id));
      start(id, make());
    }
  }
}

// A connection's end may give messages to others, which then have something to flush.
void ShardConnections::remove_finished() {
  if (!to_replace_.empty()) replace_clients();
  const std::vector<ConnectionId> ids = std::exchange(to_remove_, {});
  for (ConnectionId id : ids) {
    ShardClient* client = find(id);
    if (!client) continue;
    std::erase(to_flush_, client);
    table_.destroy(id);
    std::erase(to_flush_, client);  // it may have been sent something once more
    free_slot(id);
  }
}

void ShardConnections::drop_clients() {
  to_remove_.clear();
  to_replace_.clear();
  table_.destroy_all();
  to_flush_.clear();
}

void ShardConnections::drop_sockets() {
  acceptors_.clear();
  greetings_.clear();
  drop_clients();
}

void ShardConnections::shut_down() {
  acceptors_.clear();
  drop_greetings();
  table_.for_each([](ShardClient& client) { client.shut_down(); });
}

Shard::Clock::duration ShardConnections::recent_pause() const {
  const Shard::Clock::time_point now = shard_.now();
  if (is_pause(ticked_at_, now)) return now - ticked_at_;
  return now < paused_until_ + kShortestPause ? paused_until_ - paused_from_
                                              : Shard::Clock::duration{};
}

Shard::Clock::duration ShardConnections::since_pause() const {
  const Shard::Clock::time_point now = shard_.now();
  return now - (is_pause(ticked_at_, now) ? now : paused_until_);
}

void ShardConnections::tick() {
  const Shard::Clock::time_point now = shard_.now();
  if (is_pause(ticked_at_, now)) {
    paused_from_ = ticked_at_;
    paused_until_ = now;
  }
  ticked_at_ = now;
  table_.for_each([now](ShardClient& client) { client.tick(now); });
  for (auto& greeting : greetings_) greeting->tick(now);
}

void ShardConnections::on_storage_ready() {
  for (ConnectionId id : std::exchange(waiting_for_storage_, {})) {
    if (ShardClient* client = find(id)) client->on_storage_ready();
  }
}

}  // namespace coney
