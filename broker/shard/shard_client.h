#pragma once
// The connection of a client as its shard sees it. Used on the shard's thread only.

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "broker/base/ids.h"
#include "broker/model/stats/stats_event.h"
#include "broker/queue/interfaces/queue_client.h"
#include "broker/shard/affinity.h"
#include "broker/shard/mail.h"
#include "broker/shard/socket_handler.h"

namespace coney {

class Shard;

class ShardClient : public QueueClient, public SocketHandler {
 public:
  virtual ConnectionId id() const = 0;
  virtual void start() = 0;
  virtual void flush() = 0;  // At the end of a turn: sends confirms, then writes to the socket.
  // Handles heartbeats and timeouts, every QueueHost::kTickInterval.
  virtual void tick(std::chrono::steady_clock::time_point now) = 0;
  virtual void shut_down() = 0;  // 320 CONNECTION_FORCED
  // Closes an open connection with the same code.
  virtual void force_close(std::string reason, ErrorKind kind = ErrorKind::kOther) = 0;
  virtual void on_vhost_deleted(const std::string& vhost) = 0;
  virtual void on_user_deleted(const std::string& user) = 0;
  virtual void on_stream_deleted() {}  // The catalog has lost some stream.
  // The node's queues have become unreachable, and take back the messages that they have delivered.
  virtual void on_node_lost(NodeNumber node) = 0;
  virtual void on_alarm(const std::string& reason) = 0;  // An empty reason ends the alarm.
  // An alarm on a node whose queues the client publishes to. Each call with a reason is ended
  // by one call with an empty reason.
  virtual void on_alarm_elsewhere(const std::string& reason) = 0;
  virtual void on_storage_ready() = 0;          // see ShardConnections::wait_for_storage()
  virtual void on_committed(bool durable) = 0;  // The client's own transaction has ended.
  virtual void on_topology_answer(TopologyAnswer& answer) = 0;
  virtual void on_direct_reply(DirectReplyMail& mail) = 0;
  virtual bool takes_direct_replies(const DirectReplyAddress& address) = 0;
  // Appends the statistics events of the connection and its channels since the last report.
  virtual void report(std::vector<StatsEvent>& events) = 0;
  // Returns an empty list if the channel is gone.
  virtual UnackedList unacked(ChannelNumber channel, const UnackedCall& call) = 0;

  // True if the client waits for nothing that only its current shard knows of. See shard_moves.h.
  virtual bool may_move() const = 0;
  // REQUIRES: may_move(), and the client has nothing to report().
  virtual void move_to(Shard& shard) = 0;
  Affinity& affinity() { return affinity_; }

 private:
  Affinity affinity_;
};

}  // namespace coney
