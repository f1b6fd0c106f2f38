#pragma once
// The connection of a client as its shard sees it. Used on the shard's thread only.

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "broker/ids.h"
#include "broker/queue/interfaces/queue_client.h"
#include "broker/shard/affinity.h"
#include "broker/shard/mail.h"
#include "broker/shard/socket_handler.h"
#include "broker/stats/stats_event.h"

namespace coney {

class Shard;

class ShardClient : public QueueClient, public SocketHandler {
 public:
  virtual ConnectionId id() const = 0;
  virtual void start() = 0;
  virtual void flush() = 0;  // end of turn: confirms, then bytes to the socket
  // Heartbeats and time limits, every QueueHost::kTickInterval.
  virtual void tick(std::chrono::steady_clock::time_point now) = 0;
  virtual void shut_down() = 0;                      // 320 CONNECTION_FORCED
  virtual void force_close(std::string reason) = 0;  // with the same, if it is open
  virtual void on_vhost_deleted(const std::string& vhost) = 0;
  virtual void on_user_deleted(const std::string& user) = 0;
  // Queues of another node cannot be reached any more, and what it has delivered is theirs again.
  virtual void on_node_lost(NodeNumber node) = 0;
  virtual void on_alarm(const std::string& reason) = 0;  // empty: it is over
  // Of a node whose queues it publishes to; empty: it is over.
  virtual void on_alarm_elsewhere(const std::string& reason) = 0;
  virtual void on_storage_ready() = 0;          // see Shard::wait_for_storage()
  virtual void on_committed(bool durable) = 0;  // a transaction of its own
  virtual void on_topology_answer(TopologyAnswer& answer) = 0;
  virtual void on_direct_reply(DirectReplyMail& mail) = 0;
  virtual bool takes_direct_replies(const DirectReplyAddress& address) = 0;
  // What it and its channels have to tell since the last time.
  virtual void report(std::vector<StatsEvent>& events) = 0;
  // Of a channel that is gone it is nothing.
  virtual UnackedList unacked(ChannelNumber channel, const UnackedCall& call) = 0;

  // See shard_moves.cc. It waits for nothing that its present shard alone knows of.
  virtual bool may_move() const = 0;
  // REQUIRES: may_move(), and it has nothing to report().
  virtual void move_to(Shard& shard) = 0;
  Affinity& affinity() { return affinity_; }

 private:
  Affinity affinity_;
};

}  // namespace coney
