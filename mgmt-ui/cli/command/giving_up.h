#pragma once
// What forget_cluster_node, reset, force_reset and join_cluster do before they give up a node's
// data.

#include "mgmt-ui/cli/command/command.h"

namespace coney::cli {

inline constexpr Option kGivingUpOptions[] = {{"if-safe", 0, Option::Kind::kFlag},
                                              {"yes", 0, Option::Kind::kFlag}};

// Names the queues that lose their last copy or their majority, as a GET of `path` lists them.
// Returns a failure if the command must not go on: because of --if-safe, or because the operator
// at a terminal does not agree.
std::optional<Failure> announce_losses(Context& context, const std::string& path);
// The same for a running node that is alone, whose durable queues have no other copy.
std::optional<Failure> announce_loss_of_all(Context& context);

// Asks the operator to type "yes", unless the command has --yes.
bool is_confirmed(Context& context, std::ostream& out);

}  // namespace coney::cli
