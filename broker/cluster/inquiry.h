#pragma once
// Repeats a JoinRequest to other nodes and collects their answers, for a node that has no links
// yet. All work happens on the calling thread, inside run().

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/cluster/cluster_wait.h"
#include "broker/cluster/join_messages.h"
#include "broker/cluster/link.h"

namespace coney {

class Inquiry {
 public:
  Inquiry(const LinkSettings& place, const JoinRequest& request);
  ~Inquiry();

  // Adds nodes to ask, by name (rabbit@host). Names that were added before are ignored.
  void ask(const std::vector<std::string>& nodes);

  // Starts answering other nodes' requests with kUndecided, because this node is in no cluster
  // either. Returns an error text on failure.
  std::optional<std::string> listen();
  // Replaces that answer.
  void answer_with(std::function<JoinAnswer(const JoinRequest&)> answer);
  void run(std::chrono::milliseconds time);

  // The latest answer of each reachable node, by name.
  std::map<std::string, JoinAnswer> answers() const;
  // A node has accepted the connection and has not answered yet, or was dialled just now.
  bool expects_answer() const;
  // Something accepts connections at a node's address, but does not say that it is in no cluster.
  bool suspects_cluster() const;
  // Something accepts connections at a node's address, but gives no answer at all.
  bool has_mute_listener() const;
  // The nodes that have asked this node to let them join since the last call.
  std::set<std::string> take_callers();
  // What is known of each node.
  std::vector<AwaitedNode> nodes() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace coney
