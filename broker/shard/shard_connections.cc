// The sockets of a shard: from hand-over to shut-down.

#include "broker/log/log.h"
#include "broker/queue/interfaces/queue.h"
#include "broker/shard/proxy_greeting.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard.h"
#include "broker/transport/tcp_transport.h"
#include "broker/transport/tls_transport.h"

namespace coney {

void Shard::keep_listening(std::unique_ptr<SocketHandler> acceptor) {
  acceptors_.push_back(std::move(acceptor));
}

void Shard::hand_over(AcceptedMail accepted) {
  connections_.count_in();
  std::vector<Mail> batch;
  batch.emplace_back(std::move(accepted));
  deliver_mail(batch);
}

void Shard::hand_over(std::unique_ptr<Transport> transport) {
  connections_.count_in();
  deliver_task([this, held = std::make_shared<std::unique_ptr<Transport>>(std::move(transport))] {
    static const std::string kListener = "direct";
    if (shutdown_.has_begun()) return connections_.count_out();
    const SocketAddress here = *SocketAddress::parse("127.0.0.1", 0);
    open_connection(std::move(*held), here, here, kListener);
  });
}

void Shard::accept(const AcceptedMail& mail) {
  FileDescriptor socket(mail.socket);
  if (shutdown_.has_begun()) return connections_.count_out();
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
    if (greeting->state() == ProxyGreeting::State::kFailed || shutdown_.has_begun()) {
      connections_.count_out();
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
  const ConnectionId id = connections_.take_slot(server_.cluster.first_generation);
  ShardClient& made = connections_.put(
      id, server_.make_client(*this, id, std::move(transport), client, server, listener));
  made.start();
  if (!alarm_.empty()) made.on_alarm(alarm_);
}

void Shard::free_connection_slot(ConnectionId id) {
  if (id.shard == id_) return connections_.free_slot(id);
  Shard* const home = server_.shards[index_of(id.shard)];
  post(id.shard, TaskMail{[home, id] { home->free_connection_slot(id); }});
}

void Shard::drop_greetings() {
  connections_.count_out(greetings_.size());
  greetings_.clear();
}

void Shard::shut_down() {
  if (shutdown_.has_begun()) return;
  const auto grace = server_.shut_down_grace;
  shutdown_.begin(now_ + grace);
  // So that the loop looks at the clock then.
  run_after(grace, [] {});
  run_after(grace + Shutdown::kGraceOfRounds, [] {});
  acceptors_.clear();
  drop_greetings();
  connections_.for_each([](ShardClient& client) { client.shut_down(); });
}

void Shard::close_connections(const std::string& reason) {
  ++closings_;
  drop_greetings();
  connections_.for_each([&reason](ShardClient& client) { client.force_close(reason); });
}

void Shard::say_farewell() {
  if (!shutdown_.advance(now_, connection_count() != 0, server_.shards.size())) return;
  if (shutdown_.round() == 1) drop_connections();
  if (shutdown_.is_in_last_round()) return;
  for (std::size_t shard = 0; shard != server_.shards.size(); ++shard) {
    post(local_shard(shard), FarewellMail{shutdown_.round() - 1});
  }
  hand_out();
}

void Shard::drop_connections() {
  to_remove_.clear();
  connections_.destroy_all();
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
