#pragma once
// The HTTP API answers when a change of replicas is recorded. A command succeeds only when the
// change has been carried out, because the operator's next step may be to retire a node.

#include <chrono>

#include "mgmt-ui/cli/command/node_replicas.h"

namespace coney::cli {

class MemberChange {
 public:
  enum class Kind : std::uint8_t { kAdd, kRemove };

  // The command's timeout begins here.
  MemberChange(Context& context, Kind kind, std::string node)
      : context_(context), kind_(kind), node_(std::move(node)) {}

  // Waits for the change of one queue.
  std::optional<Failure> await(const QueueName& queue);
  // Takes the answer to grow or shrink. Fails if a change was refused or is unfinished, which
  // includes changes that an earlier command has asked for, as far as `concerns` selects them.
  using Selection = std::function<bool(const QueueName&)>;
  std::optional<Failure> await_all(const boost::json::value& results, const Selection& concerns);

 private:
  struct Delay {
    std::string_view reason;
    bool may_end_soon = true;
  };

  std::optional<Delay> delay_of(const NodeReplica& replica) const;
  std::optional<Failure> await(const std::optional<QueueName>& only, const Selection& concerns);
  double seconds_waited() const;

  Context& context_;
  const Kind kind_;
  const std::string node_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
};

}  // namespace coney::cli
