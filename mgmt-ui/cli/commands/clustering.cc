#include <fmt/format.h>

#include "mgmt-ui/base/http/request.h"
#include "mgmt-ui/cli/command/giving_up.h"
#include "mgmt-ui/cli/command/node_report.h"
#include "mgmt-ui/cli/commands/commands.h"
#include "mgmt-ui/cli/commands/stopping.h"

// Who belongs to the cluster.

namespace coney::cli::clustering {

namespace json = boost::json;

namespace {

constexpr Option kJoinOptions[] = {{"disc", 0, Option::Kind::kFlag},  // all nodes are that
                                   kGivingUpOptions[0],
                                   kGivingUpOptions[1]};

Outcome join_stopped_node(Context& context, bool has_announced = false) {
  auto name = context.node.name();
  if (!name) return name.error();
  if (!has_announced || context.arguments.has("if-safe")) {
    if (auto failure = announce_losses(context, "/api/coney/join-cluster")) return *failure;
  }
  auto done = context.node.post("/api/coney/join-cluster",
                                json::object{{"node", *name}, {"member", context.argument(0)}});
  if (!done) return done.error();
  return Done{};
}

// A node that runs is stopped first and started afterwards, also if it could not join.
Outcome join(Context& context) {
  auto self = context.node.get("/api/coney/node");
  if (!self) return self.error();
  if (text_at(self->as_object(), "state") == "stopped") return join_stopped_node(context);
  if (context.argument(0) == node_name(context)) {
    return error(ExitCode::kUnavailable, "a node cannot join itself");
  }
  const auto members = context.node.list("/api/nodes?columns=name");
  if (members) {
    const auto is_it = [&](const auto& node) {
      return text_at(node, "name") == context.argument(0);
    };
    if (std::ranges::any_of(*members, is_it))
      return Message{"The node is already a member of this cluster"};
    if (members->size() > 1) {
      return error(ExitCode::kUnavailable, "the node is part of another cluster; see 'reset'");
    }
  }
  // A node that is stopped answers only at its local socket, and could not be started again.
  if (context.data_directory.empty()) return join_stopped_node(context);
  // A refusal must come before the stop, which closes the clients and drops transient messages.
  if (auto failure = members ? announce_loss_of_all(context) : std::nullopt) return *failure;
  if (Outcome stopped = stopping::stop_app(context); std::holds_alternative<Failure>(stopped)) {
    return stopped;
  }
  Outcome joined = join_stopped_node(context, members.has_value());
  if (!std::holds_alternative<Failure>(joined)) return stopping::start_app(context);
  // The node may go back to looking for its cluster, so its start is not awaited.
  context.node.post("/api/coney/start-app", json::object{{"node", node_name(context)}});
  return joined;
}

Outcome forget(Context& context) {
  const std::string path = "/api/coney/forget-node", &node = context.argument(0);
  if (auto failure = announce_losses(context, path + "?node=" + management::percent_encode(node)))
    return *failure;
  auto done = context.node.post(
      path, json::object{{"node", node}, {"if_safe", context.arguments.has("if-safe")}});
  if (!done) return done.error();
  return Done{};
}

std::string announce_join(const Context& context) {
  return fmt::format("Clustering node {} with {}", node_name(context), context.argument(0));
}
std::string announce_forget(const Context& context) {
  return fmt::format("Removing node {} from the cluster", context.argument(0));
}

constexpr Command kCommands[] = {
    {.name = "forget_cluster_node",
     .usage = "[--if-safe] [--yes] <existing_cluster_member_node>",
     .help = "Removes a stopped node, and the queues on that node, from the cluster",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = forget,
     .announce = announce_forget,
     .options = kGivingUpOptions},
    {.name = "join_cluster",
     .usage = "[--disc] [--if-safe] [--yes] <existing_cluster_member>",
     .help =
         "Joins another node's cluster and deletes this node's data, unless it is a member already",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = join,
     .announce = announce_join,
     .options = kJoinOptions,
     .needs_own_connection = true},
};

}  // namespace

}  // namespace coney::cli::clustering

std::span<const coney::cli::Command> coney::cli::clustering_commands() {
  return clustering::kCommands;
}
