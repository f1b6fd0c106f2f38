#include <fmt/format.h>

#include <chrono>
#include <thread>

#include "mgmt-ui/cli/command/columns.h"
#include "mgmt-ui/cli/command/node_replicas.h"
#include "mgmt-ui/cli/command/node_report.h"
#include "mgmt-ui/cli/commands/commands.h"

// What is needed to take nodes down one by one: rabbitmq-upgrade.

namespace coney::cli::maintenance {

namespace json = boost::json;

namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds kPause{200};
constexpr std::chrono::seconds kSettled{2};
constexpr double kLeadPatience = 60;     // seconds
constexpr double kQuorumPatience = 120;  // RabbitMQ's

double patience(const Context& context, double otherwise) {
  return to_number(context.arguments.text_or("timeout", "")).value_or(otherwise);
}

Clock::time_point end_of(double seconds) {
  return Clock::now() +
         std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(seconds));
}

// What would become of queues without the node. `type`: of queues; empty: all.
Result<json::object> departure(Context& context, std::string_view type = {}) {
  std::string path = api_path({"coney", "nodes", node_name(context), "departure"});
  if (!type.empty()) path.append("?type=").append(type);
  auto found = context.node.get(path);
  if (!found) return found.error();
  return std::move(found->as_object());
}

// ---- maintenance ----

Result<json::value> ask(Context& context, const std::string& path) {
  auto name = context.node.name();
  if (!name) return name.error();
  return context.node.post(path, json::object{{"node", *name}});
}

// The node hands the lead over by itself; it is looked at until it has.
Outcome drain(Context& context) {
  if (auto asked = ask(context, "/api/coney/drain"); !asked) return asked.error();
  const auto end = end_of(patience(context, kLeadPatience));
  std::uint64_t led = 0;
  // A new leader learns only a moment later that its followers are current.
  auto settled_at = Clock::now() + kSettled;
  do {
    auto now = departure(context);
    if (!now) return now.error();
    led = std::max(number_at(*now, "other_leader.count"), number_at(*now, "handovers"));
    const std::string critical = critical_queues_text(*now);
    if (led != 0) settled_at = Clock::now() + kSettled;
    if (led == 0 && (critical.empty() || Clock::now() >= std::min(settled_at, end))) {
      context.progress << critical;
      return Done{};
    }
    std::this_thread::sleep_for(kPause);
  } while (led == 0 || Clock::now() < end);
  return error(
      ExitCode::kTemporary,
      fmt::format("the node is in maintenance mode but is still the leader of {} queues", led));
}

Outcome revive(Context& context) {
  auto asked = ask(context, "/api/coney/revive");
  if (!asked) return asked.error();
  return Done{};
}

// ---- before a node may go ----

constexpr std::string_view kAlone =
    "Target node seems to be the only one in a single node cluster, the {} does not apply";

// Until no queue would be without a majority. A node that has just come back may lack messages, and
// the others know that a moment later. `late`: what is said when it takes too long.
Outcome await_majorities(Context& context, std::string_view type, std::string_view late) {
  const auto end = end_of(patience(context, kQuorumPatience));
  auto well_since = Clock::now();
  std::string critical;
  while (true) {
    auto found = departure(context, type);
    if (!found) return found.error();
    const auto now = Clock::now();
    critical = critical_queues_text(*found);
    const bool is_well = critical.empty();
    if (!is_well) well_since = now;
    if (is_well && (now - well_since >= kSettled || now > end)) return Done{};
    if (now > end) break;
    std::this_thread::sleep_for(kPause);
  }
  Failure failure = error(ExitCode::kSoftware, fmt::format("{}\n{}", late, critical));
  failure.json = json::object{{"result", "error"}, {"node", node_name(context)}, {"message", late}};
  return failure;
}

Outcome await_quorum(Context& context) {
  auto nodes = context.node.list("/api/nodes?columns=name");
  if (!nodes) return nodes.error();
  if (nodes->size() < 2) {
    return Document{json::object{{"message", fmt::format(kAlone, "check")}, {"result", "ok"}},
                    context.arguments.quiet() ? std::string() : fmt::format(kAlone, "command")};
  }
  return await_majorities(context, {},
                          "time is up, no quorum + 1 online replicas came online for at least some "
                          "quorum queues or streams");
}

Outcome await_mirror(Context& context) {
  return await_majorities(context, "classic",
                          "time is up, no synchronised mirror came online for at least some "
                          "classic mirrored queues");
}

std::string seconds_text(const Context& context) {
  return fmt::format("{:.0f} seconds...", patience(context, kQuorumPatience));
}

std::string announce_drain(const Context& context) {
  return fmt::format(
      "Will put node {} into maintenance mode. The node will no longer serve any client traffic!",
      node_name(context));
}
std::string announce_revive(const Context& context) {
  return fmt::format(
      "Will put node {} back into regular operating mode. The node will again serve client traffic "
      "and host primary queue replicas.",
      node_name(context));
}
std::string announce_quorum(const Context& context) {
  return "Will wait for a quorum + 1 of nodes to be online for all quorum queues and streams for " +
         seconds_text(context);
}
std::string announce_mirror(const Context& context) {
  return "Will wait for a synchronised mirror be online for all classic mirrored queues for " +
         seconds_text(context);
}

constexpr Command kCommands[] = {
    {.name = "await_online_quorum_plus_one",
     .usage = "[--timeout <timeout>]",
     .help = "Waits until no replicated queue would lose its majority without this node",
     .run = await_quorum,
     .announce = announce_quorum},
    {.name = "await_online_synchronized_mirror",
     .usage = "[--timeout <timeout>]",
     .help = "Waits until no mirrored classic queue would lose its majority without this node",
     .run = await_mirror,
     .announce = announce_mirror},
    {.name = "drain",
     .usage = "[--timeout <timeout>]",
     .help = "Puts the node into maintenance mode: it serves no clients, and other nodes lead its "
             "queues",
     .run = drain,
     .announce = announce_drain},
    {.name = "revive",
     .help = "Takes the node out of maintenance mode",
     .run = revive,
     .announce = announce_revive},
};

}  // namespace

}  // namespace coney::cli::maintenance

std::span<const coney::cli::Command> coney::cli::maintenance_commands() {
  return maintenance::kCommands;
}
