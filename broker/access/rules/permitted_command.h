#pragma once
// A change of the definitions that has passed the permissions of the client that causes it. The
// client layer submits nothing else, and the layer check keeps protocols from the topology's own
// door. Used on the thread that owns the requester's catalog.

#include <optional>
#include <utility>

#include "broker/access/rules/requester.h"
#include "broker/topology/topology.h"

namespace coney {

class PermittedCommand {
 public:
  // Sets `into` unless it returns an error; see requester.h. A Bind or Unbind gets the requester as
  // its user. Commands for operators are refused.
  static MaybeError check(Requester& requester, TopologyCommand command,
                          std::optional<PermittedCommand>& into);

  // ---- the broker's own upkeep, which needs no permission ----
  static PermittedCommand catching_up() { return PermittedCommand(CatchUp{}); }
  static PermittedCommand end_of_connection(ConnectionId owner) {
    return PermittedCommand(DeleteExclusiveQueues{owner});
  }
  // The queue's life has ended in the way that it was declared with.
  // REQUIRES: the deletion has a deletion_reason.
  static PermittedCommand end_of_life(DeleteQueue deletion);
  // REQUIRES: the queue has QueuePurpose::kState.
  static PermittedCommand state_queue(DeclareQueue declaration);

  // Narrows a DeleteQueue to the queue with this id. See DeleteQueue for the other arguments.
  PermittedCommand of_queue(StoredQueueId id, std::optional<std::uint64_t> messages = {},
                            std::optional<ChangeLog::Time> asked_at = {}) const;
  TopologyCommand take() && { return std::move(command_); }

 private:
  explicit PermittedCommand(TopologyCommand command) : command_(std::move(command)) {}

  TopologyCommand command_;
};

}  // namespace coney
