#include <fmt/format.h>

#include "mgmt-ui/cli/commands/commands.h"

// Who belongs to the cluster.

namespace coney::cli::clustering {

namespace json = boost::json;

namespace {

constexpr Option kJoinOptions[] = {{"disc", 0, Option::Kind::kFlag}};  // all nodes are that

Outcome join(Context& context) {
  auto name = context.node.name();
  if (!name) return name.error();
  auto done = context.node.post("/api/coney/join-cluster",
                                json::object{{"node", *name}, {"member", context.argument(0)}});
  if (!done) return done.error();
  return Done{};
}

Outcome forget(Context& context) {
  auto done =
      context.node.post("/api/coney/forget-node", json::object{{"node", context.argument(0)}});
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
     .usage = "<existing_cluster_member_node>",
     .help = "Removes a stopped node, and the queues on that node, from the cluster",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = forget,
     .announce = announce_forget},
    {.name = "join_cluster",
     .usage = "[--disc] <existing_cluster_member>",
     .help = "Joins another node's cluster and deletes this node's data; run stop_app first",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = join,
     .announce = announce_join,
     .options = kJoinOptions},
};

}  // namespace

}  // namespace coney::cli::clustering

std::span<const coney::cli::Command> coney::cli::clustering_commands() {
  return clustering::kCommands;
}
