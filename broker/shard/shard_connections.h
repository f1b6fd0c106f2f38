#pragma once
// The sockets of a shard: the listeners, the sockets that await a PROXY protocol header, and the
// connections of clients. A connection of any protocol is a ShardClient. Used on the shard's
// thread, unless noted otherwise.

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "broker/base/ids.h"
#include "broker/shard/connection_table.h"
#include "broker/shard/shard.h"
#include "broker/shard/shard_client.h"
#include "broker/shard/socket_handler.h"

namespace coney {

class FileDescriptor;
class ProxyGreeting;
class SocketAddress;
class Transport;

class ShardConnections {
 public:
  static constexpr std::size_t kReadBufferSize = std::size_t{256} * 1024;

  explicit ShardConnections(Shard& shard);
  ~ShardConnections();

  // ---- any thread ----
  // Takes an accepted socket, which counts as a connection from now on.
  void hand_over(AcceptedMail accepted);
  // Does the same for a client in this process.
  void hand_over(std::unique_ptr<Transport> transport);
  std::uint32_t count() const { return table_.count(); }

  // Returns null if the connection is gone, or is not on this shard now.
  ShardClient* find(ConnectionId id) const {
    shard_.check_thread();
    return table_.find(id);
  }
  // The shard to which mail for the connection goes from here.
  ShardId way_to(ConnectionId id) const { return table_.way_to(id); }
  // See ConnectionTable::for_each().
  template <typename Visit>
  void for_each(Visit visit) {
    table_.for_each(visit);
  }

  // ---- for connections ----
  // Is not zero if the shard has stood still until a moment ago. Input that is read now may have
  // waited in its socket for so long.
  Shard::Clock::duration recent_pause() const;
  // The time since the last pause has ended.
  Shard::Clock::duration since_pause() const;
  // All connections of the shard read into this buffer.
  std::span<char> read_buffer() { return read_buffer_; }
  // The connection has output. Its flush() is called at the end of this turn.
  void flush_later(ShardClient& client) {
    shard_.check_thread();
    to_flush_.push_back(&client);
  }
  // The connection is finished. It is destroyed at the end of this turn.
  void remove_later(ShardClient& client) { to_remove_.push_back(client.id()); }
  // The same, and the connection that `make` returns then goes on under its id. REQUIRES: the
  // connection has never moved.
  using MakeSuccessor = std::function<std::unique_ptr<ShardClient>()>;
  void replace_later(ShardClient& client, MakeSuccessor make) {
    to_replace_.emplace_back(client.id(), std::move(make));
  }
  // ShardClient::on_storage_ready() is called when the disk has caught up.
  void wait_for_storage(ConnectionId connection) { waiting_for_storage_.push_back(connection); }

  // ---- for the server ----
  // Keeps the acceptor until the shard shuts down. Also allowed before the shard starts.
  void keep_listening(std::unique_ptr<SocketHandler> acceptor);
  void stop_listening() { acceptors_.clear(); }
  // Closes all connections with 320 CONNECTION_FORCED.
  void close_all(const std::string& reason);

  // ---- for the shard ----
  void accept(const AcceptedMail& mail);
  void tick();
  // Opens the connections whose PROXY protocol header has arrived.
  void finish_greetings() {
    if (greeting_done_) open_greeted();
  }
  // Whether flush() or remove_finished() has something to do. Each may make new work for both.
  bool has_work() const {
    return !to_flush_.empty() || !to_remove_.empty() || !to_replace_.empty();
  }
  void flush();
  void remove_finished();
  bool waits_for_storage() const { return !waiting_for_storage_.empty(); }
  void on_storage_ready();
  // Stops listening, and asks the clients to close their connections.
  void shut_down();
  // Destroys the connections without a word to their clients.
  void drop_clients();
  // Like drop_clients(), and closes all other sockets too.
  void drop_sockets();

  // ---- for ShardMoves ----
  bool has_guests() const { return table_.has_guests(); }
  // No connection here waits to be flushed, and close_all() has reached both shards equally often.
  bool is_in_step_with(const ShardConnections& other) const {
    return to_flush_.empty() && closings_ == other.closings_;
  }
  // See ConnectionTable::move_to().
  void move_to(ShardConnections& other, ConnectionId id) { table_.move_to(other.table_, id); }

 private:
  void await_greeting(FileDescriptor socket, std::uint32_t listener);
  void open_greeted();
  void drop_greetings();
  void open_connection(FileDescriptor socket, std::uint32_t listener, SocketAddress client,
                       SocketAddress server);
  void replace_clients();
  ConnectionId take_slot();
  void start(ConnectionId id, std::unique_ptr<ShardClient> client);
  void free_slot(ConnectionId id);

  Shard& shard_;
  ConnectionTable table_;
  std::vector<char> read_buffer_;
  std::vector<ShardClient*> to_flush_, flushing_;  // They point into table_.
  std::vector<ConnectionId> to_remove_, waiting_for_storage_;
  std::vector<std::pair<ConnectionId, MakeSuccessor>> to_replace_;
  std::uint64_t closings_ = 0;  // The number of calls of close_all().
  std::vector<std::unique_ptr<ProxyGreeting>> greetings_;
  bool greeting_done_ = false;
  Shard::Clock::time_point ticked_at_{}, paused_from_{}, paused_until_{};
  std::vector<std::unique_ptr<SocketHandler>> acceptors_;
};

}  // namespace coney
