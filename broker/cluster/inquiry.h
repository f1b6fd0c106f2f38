#pragma once
// Asks other nodes the same until somebody has heard enough: a node that has no links yet. It works
// on the calling thread, while run() does.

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
  Inquiry(const LinkPlace& place, const JoinRequest& request);
  ~Inquiry();

  // By their names, rabbit@host; again is nothing new.
  void ask(const std::vector<std::string>& nodes);

  // Tells others who ask that this node is in no cluster either. Error: a sentence.
  std::optional<std::string> listen();
  void run(std::chrono::milliseconds time);

  // The last answer of each node that can be reached, by its name.
  std::map<std::string, JoinAnswer> answers() const;
  // A node has taken the connection and has not answered yet, or was dialled just now.
  bool expects_answer() const;
  // Why one cannot be reached, when none can.
  std::string trouble() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace coney
