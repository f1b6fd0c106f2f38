#pragma once
// Repeats a JoinRequest to other nodes and collects their answers, for a node that has no links
// yet. All work happens on the calling thread, inside run().

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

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
  void run(std::chrono::milliseconds time);

  // The latest answer of each reachable node, by name.
  std::map<std::string, JoinAnswer> answers() const;
  // A node has accepted the connection and has not answered yet, or was dialled just now.
  bool expects_answer() const;
  // The reason of the latest failure to reach a node.
  std::string trouble() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace coney
