// The sockets of a shard: from hand-over to shut-down.

#include "broker/log/log.h"
#include "broker/queue/interfaces/queue.h"
#include "broker/shard/for_each_connection.h"
#include "broker/shard/proxy_greeting.h"
#include "broker/shard/server_context.h"
#include "broker/transport/tcp_transport.h"
#include "broker/transport/tls_transport.h"

namespace coney {

ShardClient* Shard::find(ConnectionId id) {
  check_thread();
  if (id.shard != id_) {
    const auto guest = guests_.find(id);
    return guest == guests_.end() ? nullptr : guest->second.get();
  }
  if (id.slot >= connections_.size()) return nullptr;
  const ConnectionSlot& slot = connections_[id.slot];
  return slot.generation == id.generation ? slot.client.get() : nullptr;
}

void Shard::keep_listening(std::unique_ptr<SocketHandler> acceptor) {
  acceptors_.push_back(std::move(acceptor));
}

void Shard::hand_over(AcceptedMail accepted) {
  connection_count_.fetch_add(1, std::memory_order_relaxed);
  std::vector<Mail> batch;
  batch.emplace_back(std::move(accepted));
  deliver_mail(batch);
}

void Shard::hand_over(std::unique_ptr<Transport> transport) {
  connection_count_.fetch_add(1, std::memory_order_relaxed);
  deliver_task([this, held = std::make_shared<std::unique_ptr<Transport>>(std::move(transport))] {
    static const std::string kListener = "direct";
    if (shutting_down_) return connection_gone();
    const SocketAddress here = *SocketAddress::parse("127.0.0.1", 0);
    open_connection(std::move(*held), here, here, kListener);
  });
}

void Shard::accept(const AcceptedMail& mail) {
  FileDescriptor socket(mail.socket);
  if (shutting_down_) return connection_gone();
  if (config().proxy_protocol) return await_greeting(std::move(socket), mail.listener);
  const SocketAddress client = SocketAddress::remote_end(socket.get());
  const SocketAddress server = SocketAddress::local_end(socket.get());
  open_connection(std::move(socket), mail.listener, client, server);
}

void Shard::await_greeting(FileDescriptor socket, std::uint32_t listener) {
  greetings_.push_back(std::make_unique<ProxyGreeting>(*this, std::move(socket), listener,
                                                       [this] { greeting_done_ = true; }));
  greetings_.back()->start();
}

void Shard::finish_greetings() {
  greeting_done_ = false;
  auto ended = std::stable_partition(
      greetings_.begin(), greetings_.end(),
      [](const auto& greeting) { return greeting->state() == ProxyGreeting::State::kWaiting; });
  std::vector<std::unique_ptr<ProxyGreeting>> finished(std::make_move_iterator(ended),
                                                       std::make_move_iterator(greetings_.end()));
  greetings_.erase(ended, greetings_.end());
  for (auto& greeting : finished) {
    if (greeting->state() == ProxyGreeting::State::kFailed || shutting_down_) {
      connection_gone();
      continue;
    }
    open_connection(greeting->take_socket(), greeting->listener(), greeting->client(),
                    greeting->server());
  }
}

void Shard::open_connection(FileDescriptor socket, std::uint32_t listener, SocketAddress client,
                            SocketAddress server) {
  const ListenerContext& context = server_.listeners[listener];
  std::unique_ptr<Transport> transport;
  if (context.tls) {
    transport = std::make_unique<TlsTransport>(std::move(socket), *server_.tls->current());
  } else {
    transport = std::make_unique<TcpTransport>(std::move(socket));
  }
  open_connection(std::move(transport), client, server, context.name);
}

void Shard::open_connection(std::unique_ptr<Transport> transport, const SocketAddress& client,
                            const SocketAddress& server, const std::string& listener) {
  const ConnectionId id = take_connection_slot();
  auto& slot = connections_[id.slot];
  slot.client = server_.make_client(*this, id, std::move(transport), client, server, listener);
  ShardClient& made = *slot.client;
  made.start();
  if (!alarm_.empty()) made.on_alarm(alarm_);
}

ConnectionId Shard::take_connection_slot() {
  std::uint32_t slot = static_cast<std::uint32_t>(connections_.size());
  if (free_connections_.empty()) {
    connections_.emplace_back();
  } else {
    slot = free_connections_.back();
    free_connections_.pop_back();
  }
  std::uint32_t& generation = connections_[slot].generation;
  if (generation == 0) generation = server_.cluster.first_generation;
  if (++generation == 0) generation = 1;
  connections_[slot].host = id_;
  return {id_, slot, generation};
}

void Shard::free_connection_slot(ConnectionId id) {
  if (id.shard != id_) {
    guests_.erase(id);
    Shard* const home = server_.shards[index_of(id.shard)];
    return post(id.shard, TaskMail{[home, id] { home->free_connection_slot(id); }});
  }
  connections_[id.slot].host = id_;
  free_connections_.push_back(id.slot);
}

void Shard::shut_down() {
  if (std::exchange(shutting_down_, true)) return;
  const auto grace = server_.shut_down_grace;
  grace_ends_ = now_ + grace;
  // So that the loop looks at the clock then.
  run_after(grace, [] {});
  run_after(grace + kFarewellGrace, [] {});
  acceptors_.clear();
  connection_count_.fetch_sub(static_cast<std::uint32_t>(greetings_.size()));
  greetings_.clear();
  for_each_connection([](ShardClient& client) { client.shut_down(); });
}

void Shard::close_connections(const std::string& reason) {
  ++closings_;
  connection_count_.fetch_sub(static_cast<std::uint32_t>(greetings_.size()));
  greetings_.clear();
  for_each_connection([&reason](ShardClient& client) { client.force_close(reason); });
}

void Shard::say_farewell() {
  if (round_ == 0) {
    if (connection_count() != 0 && now_ < grace_ends_) return;
    drop_connections();
  } else if (farewells_[round_ - 1] != server_.shards.size()) {
    return;
  }
  if (++round_ == kFarewellRounds) return;
  for (std::size_t shard = 0; shard != server_.shards.size(); ++shard) {
    post(local_shard(shard), FarewellMail{round_ - 1});
  }
  hand_out();
}

void Shard::drop_connections() {
  to_remove_.clear();
  for (ConnectionSlot& slot : connections_) slot.client.reset();
  for (auto& [id, guest] : guests_) guest.reset();
  guests_.clear();
  to_flush_.clear();
}

// After it nothing of this shard watches a socket. Runs on the shard's thread when it ends and
// again when the shard goes, for a shard that was never started and for mail that came too late.
void Shard::drop_everything() {
  acceptors_.clear();
  greetings_.clear();
  drop_connections();
  std::vector<Mail> unread;
  inbox_.take(unread);
  for (Mail& mail : unread) {
    if (auto* accepted = std::get_if<AcceptedMail>(&mail)) FileDescriptor(accepted->socket);
  }
}

}  // namespace coney
