#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <thread>

#include "mgmt-ui/cli/command/columns.h"
#include "mgmt-ui/cli/command/node_report.h"
#include "mgmt-ui/cli/commands/commands.h"

// Mirrored queues as RabbitMQ 3 has them. Mirrors synchronise by themselves here, so that there is
// nothing to begin and nothing to cancel; who asks for it can wait until they have.

namespace coney::cli::mirrors {

namespace json = boost::json;

namespace {

constexpr std::chrono::milliseconds kPause{200};

// Of 3.10.
Failure refused(std::string_view why) {
  return error(ExitCode::kUnavailable, why);
}

std::optional<Failure> is_not_mirrored(Context& context) {
  auto queue = context.node.find(api_path({"queues", context.vhost(), context.argument(0)}));
  if (!queue) return queue.error();
  if (!queue->is_object()) return refused("not_found");
  const json::object& row = queue->get_object();
  if (row.contains("slave_nodes") || text_at(row, "type") == "quorum") return std::nullopt;
  return refused("not_mirrored");
}

Result<std::set<std::string>> running_nodes(Context& context) {
  auto nodes = context.node.list("/api/nodes?columns=name,running");
  if (!nodes) return nodes.error();
  std::set<std::string> names;
  for (const json::object& node : *nodes) {
    if (field_at(node, "running") == json::value(true)) names.insert(text_at(node, "name"));
  }
  return names;
}

Result<std::vector<json::object>> replicas(Context& context) {
  return context.node.list(
      api_path({"queues", "quorum", context.vhost(), context.argument(0), "status"}));
}

std::uint64_t last_entry(const json::object& replica) {
  return number_at(replica, "Last Log Index");
}

// Until all that run have what one of them has now.
Outcome synchronise(Context& context) {
  if (auto failure = is_not_mirrored(context)) return *failure;
  std::uint64_t wanted = 0;
  const auto timeout = to_number(context.arguments.text_or("timeout", "infinity"));
  const auto began = std::chrono::steady_clock::now();
  while (true) {
    auto present = replicas(context);
    if (!present) return present.error();
    auto running = running_nodes(context);
    if (!running) return running.error();
    if (wanted == 0) {
      for (const json::object& one : *present) wanted = std::max(wanted, last_entry(one));
    }
    const bool is_done = std::ranges::all_of(*present, [&](const json::object& one) {
      return last_entry(one) >= wanted || !running->contains(text_at(one, "Node Name"));
    });
    if (is_done) return Done{};
    if (timeout &&
        std::chrono::steady_clock::now() - began >= std::chrono::duration<double>(*timeout))
      return error(ExitCode::kTemporary, "the mirrors are still catching up");
    std::this_thread::sleep_for(kPause);
  }
}

Outcome cancel(Context& context) {
  if (auto failure = is_not_mirrored(context)) return *failure;
  return Message{"not_syncing"};
}

Outcome check_critical(Context& context) {
  const std::string node = node_name(context);
  auto found = context.node.get(api_path({"coney", "nodes", node, "departure"}) + "?type=classic");
  if (!found) return found.error();
  const std::uint64_t count = number_at(found->as_object(), "without_majority.count");
  if (count == 0) {
    return Document{json::object{{"result", "ok"}},
                    fmt::format("Node {} reported no classic mirrored queues without online "
                                "synchronised mirrors",
                                node)};
  }
  const json::value queues = field_at(found->as_object(), "without_majority.first");
  std::string lines;
  for (const json::value& queue : queues.as_array()) {
    lines += fmt::format(
        "queue '{}' in vhost '{}' would lose its only synchronised replica "
        "(master) if node {} is stopped\n",
        text_at(queue.as_object(), "name"), text_at(queue.as_object(), "vhost"), node);
  }
  const std::size_t shown = queues.as_array().size();
  if (count > shown) lines += fmt::format("and so would {} more\n", count - shown);
  const std::string message = fmt::format(
      "Node {} reported local classic mirrored queues without online synchronised mirrors", node);
  return Failure{ExitCode::kUnavailable, "Error:\n" + lines,
                 json::object{{"result", "error"}, {"queues", queues}, {"message", message}}};
}

std::string announce_sync(const Context& context) {
  return fmt::format("Synchronising queue '{}' in vhost '{}' ...", context.argument(0),
                     context.vhost());
}
std::string announce_cancel(const Context& context) {
  return fmt::format("Stopping synchronising queue '{}' in vhost '{}' ...", context.argument(0),
                     context.vhost());
}
std::string announce_critical(const Context& context) {
  return fmt::format(
      "Checking if node {} is critical for data safety of any classic mirrored queues ...",
      node_name(context));
}

constexpr Command kCommands[] = {
    {.name = "cancel_sync_queue",
     .usage = "[--vhost <vhost>] <queue>",
     .help = "Does nothing: mirrors synchronise automatically",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = cancel,
     .announce = announce_cancel},
    {.name = "check_if_node_is_mirror_sync_critical",
     .usage = "[--timeout <timeout>]",
     .help = "Fails when mirrored classic queues need this node for their majority",
     .run = check_critical,
     .announce = announce_critical},
    {.name = "sync_queue",
     .usage = "[--vhost <vhost>] <queue>",
     .help = "Waits until a queue's running mirrors have caught up with its current contents",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = synchronise,
     .announce = announce_sync},
};

}  // namespace

}  // namespace coney::cli::mirrors

std::span<const coney::cli::Command> coney::cli::mirror_commands() {
  return mirrors::kCommands;
}
