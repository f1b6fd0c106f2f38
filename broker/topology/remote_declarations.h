#pragma once
// Spreads classic queues over the nodes. Only a queue's home can give the queue its id, so this
// node asks the chosen node to declare the queue, and waits. Then it executes the declaration
// itself, as usual: that finds the queue, or creates it here if the other node has failed to.
//
// A request names the position of the log at which it was made, and is void once the log has gone
// further. So a request that arrives late cannot bring back a queue that was deleted meanwhile.
// Used by the topology thread.

#include <optional>
#include <vector>

#include "broker/topology/change_log.h"
#include "broker/topology/topology.h"

namespace coney {

class TopologyState;

class RemoteDeclarations {
 public:
  // Another node's request. Execute it only while ChangeLog::position() is at most `valid_until`.
  struct Request {
    DeclareQueue command;
    Actor actor;
    std::uint64_t valid_until = 0;
    Topology::Then then;
  };

  RemoteDeclarations(TopologyState& state, unsigned shards) : state_(state), shards_(shards) {}

  // Whether some turn would give this command's queue to another node.
  bool concerns(const TopologyCommand& command) const;
  // Asks the node whose turn it is, and returns true, unless it is this node's turn.
  // REQUIRES: concerns(), and no request is pending.
  bool ask(ChangeLog& log, const DeclareQueue& command, const Actor& actor);
  // Takes the other nodes' messages, and returns their requests. Ends the wait for an answer, too.
  std::vector<Request> work(ChangeLog& log);
  // Is set while this node waits for an answer.
  std::optional<ChangeLog::Time> deadline() const;
  // The node that was asked last has created the queue.
  bool has_created() const { return has_created_; }

 private:
  enum class Kind : std::uint8_t { kRequest = 1, kCreated, kNotCreated, kVoid };
  struct Pending {
    NodeNumber node{};
    std::string content;  // The encoded user and queue.
    ChangeLog::Time deadline;
  };

  NodeNumber home_for(const QueueRecord& queue, std::size_t turn) const;
  void send_request(ChangeLog& log);
  void receive(ChangeLog& log, NodeNumber from, std::string_view message, std::vector<Request>& to);

  TopologyState& state_;
  const unsigned shards_;
  std::size_t turn_ = 0;
  std::uint64_t number_ = 0;  // Of the latest request.
  std::optional<Pending> pending_;
  std::optional<std::uint64_t> void_at_;  // The request is repeated once the log has passed this.
  std::uint64_t sent_at_ = 0;             // The position in the latest request.
  bool has_created_ = false;
};

}  // namespace coney
