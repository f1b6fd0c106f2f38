#pragma once
// What the links between nodes report.

#include <cstdint>
#include <functional>
#include <string>

#include "broker/cluster/link_proof.h"
#include "persistence/groups/payload.h"
#include "persistence/stored_ids.h"

namespace coney {

enum class Lane : std::uint8_t { kAgreement, kMessages };

// Called while the mesh's loop is locked, so the functions must not block. Only received() for
// Lane::kMessages may be called on other threads, but never during another such call, connected()
// or disconnected() for the same node.
class MeshEvents {
 public:
  virtual ~MeshEvents() = default;
  virtual void connected(NodeNumber node, const LinkGreeting& peer) = 0;
  virtual void disconnected(NodeNumber node) = 0;
  // The node has closed its link or refuses a new one, so its process has probably ended.
  virtual void ended(NodeNumber node) = 0;
  virtual void received(NodeNumber node, Lane lane, Payload message) = 0;
  // A node without links has sent a JoinRequest (join_messages.h). Call `answer` once, on any
  // thread.
  virtual void asked(std::string question, std::function<void(std::string)> answer) = 0;
};

}  // namespace coney
