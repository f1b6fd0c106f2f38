// The move of a whole RabbitMQ: its start, its comparison and its end.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <ostream>
#include <thread>

#include "mgmt-ui/base/body/row.h"
#include "mgmt-ui/cli/commands/commands.h"

namespace coney::cli::whole_move {
namespace {

namespace json = boost::json;
using management::findings::Row;

constexpr Option kForce{"force", 0, Option::Kind::kFlag};
constexpr Option kStartOptions[] = {{"amqp-uri"},
                                    {"stream-uri"},
                                    {"ca-file"},
                                    {"dry-run", 0, Option::Kind::kFlag},
                                    {"no-wait", 0, Option::Kind::kFlag}};
constexpr Option kFinishOptions[] = {kForce, {"cancel", 0, Option::Kind::kFlag}};
constexpr Option kOpenOptions[] = {kForce};

// Names come from RabbitMQ's clients, and must not control the terminal.
std::string shown(const Row& row) {
  std::string text = row.text();
  std::ranges::replace_if(text, [](unsigned char each) { return each < ' '; }, '?');
  return text;
}

std::string plan_text(const Row& plan) {
  std::string text =
      fmt::format("{} {} vhosts, {} users, {} queues and {} streams with about {} messages from",
                  plan["dry_run"].is(true) ? "Would move" : "Moving", plan["vhosts"].number(),
                  plan["users"].number(), plan["queues"].number(), plan["streams"].number(),
                  plan["messages"].number());
  for (const Row& address : plan["addresses"].items()) text += " " + shown(address);
  for (const Row& note : plan["notes"].items()) {
    text += "\n\n" + shown(note["text"]);
    for (const Row& subject : note["subjects"].items()) text += "\n  " + shown(subject);
  }
  return text;
}

std::string comparison_text(const Row& comparison) {
  std::string text = "vhost\tname\tat_start\tat_rabbitmq\tat_coney\tstate\treason\n";
  for (const Row& each : comparison["queues"].items()) {
    text += fmt::format("{}\t{}\t{}\t{}\t{}\t{}\t{}\n", shown(each["vhost"]), shown(each["name"]),
                        each["at_start"].number(), each["at_rabbitmq"].number(),
                        each["at_coney"].number(), shown(each["state"]), shown(each["reason"]));
  }
  for (const Row& difference : comparison["differences"].items()) text += "\n" + shown(difference);
  text += comparison["can_switch_off"].is(true) ? "\nEverything has arrived."
                                                : "\nRabbitMQ cannot be switched off yet.";
  for (const Row& obstacle : comparison["obstacles"].items()) text += "\n  " + shown(obstacle);
  return text;
}

Document status_of(const json::value& comparison) {
  const Row row(comparison);
  if (!row["url"].exists()) return {comparison, "No move is under way."};
  return {comparison,
          comparison_text(row) + (row["can_switch_off"].is(true)
                                      ? " Run finish_move, and then switch RabbitMQ off."
                                      : "\nThe move goes on; see move_status.")};
}

Outcome show_status(Context& context) {
  const auto comparison = context.node.get(api_path({"coney", "move"}));
  if (!comparison) return comparison.error();
  return status_of(*comparison);
}

// Returns nullopt if no queue is moving.
std::optional<double> messages_to_come(const Row& comparison) {
  std::optional<double> left;
  for (const Row& queue : comparison["queues"].items()) {
    if (queue["state"].text() != "moving") continue;
    const double copied = queue["type"].text() == "stream" ? queue["at_coney"].number() : 0;
    left = left.value_or(0) + std::max(0.0, queue["at_rabbitmq"].number() - copied);
  }
  return left;
}

// While publishers run there is always something to come, so it waits only while that gets less.
Outcome await_backlog(Context& context) {
  constexpr int kPatience = 22;
  double least = std::numeric_limits<double>::max();
  for (int idle = 0;; ++idle) {
    std::this_thread::sleep_for(std::chrono::seconds(1));
    const auto comparison = context.node.get(api_path({"coney", "move"}));
    if (!comparison) return comparison.error();
    const auto left = messages_to_come(Row(*comparison));
    if (context.interactive) context.progress << "\r\x1b[K";
    if (!left || idle == kPatience) return status_of(*comparison);
    if (context.interactive)
      context.progress << fmt::format("{} messages are left", *left) << std::flush;
    if (*left < std::exchange(least, std::min(least, *left))) idle = 0;
  }
}

Outcome start(Context& context) {
  const Arguments& given = context.arguments;
  json::object order{{"url", context.argument(0)}, {"dry_run", given.has("dry-run")}};
  for (const auto& [option, field] :
       {std::pair("amqp-uri", "amqp_uri"), std::pair("stream-uri", "stream_uri"),
        std::pair("ca-file", "ca_file")}) {
    if (const auto value = given.text(option)) order[field] = *value;
  }
  const auto plan = context.node.post(api_path({"coney", "move"}), order);
  if (!plan) return plan.error();
  if (given.has("dry-run") || given.has("no-wait")) return Document{*plan, plan_text(Row(*plan))};
  context.progress << plan_text(Row(*plan)) << "\n\n";
  return await_backlog(context);
}

Outcome finish(Context& context) {
  const json::object order{{"force", context.arguments.has("force")},
                           {"cancel", context.arguments.has("cancel")}};
  const auto last = context.node.post(api_path({"coney", "move", "finish"}), order);
  if (!last) return last.error();
  const Row row(*last);
  return Document{
      *last, comparison_text(row) + (row["can_switch_off"].is(true)
                                         ? " The move has ended, and RabbitMQ can be switched off."
                                         : "\nThe move has ended all the same.")};
}

Outcome open_stream(Context& context) {
  const auto opened = context.node.post(
      api_path({"coney", "move", "streams", context.vhost(), context.argument(0), "open"}),
      json::object{{"force", context.arguments.has("force")}});
  if (!opened) return opened.error();
  return Document{*opened, "The stream takes messages now."};
}

constexpr Command kCommands[] = {
    {.name = "move_from_rabbitmq",
     .usage = "<management url> [--dry-run] [--no-wait] [--amqp-uri <uri>] [--stream-uri <uri>] "
              "[--ca-file <path>]",
     .help = "Takes over the definitions and messages of all vhosts",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = start,
     .options = kStartOptions,
     .timeout = 86'400},
    {.name = "move_status",
     .help = "Compares each queue with RabbitMQ, and says whether that can be switched off",
     .run = show_status,
     .timeout = 120},
    {.name = "open_moved_stream",
     .usage = "[--vhost <vhost>] <stream> [--force]",
     .help = "Lets publishers use a stream whose copy is complete",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = open_stream,
     .options = kOpenOptions,
     .timeout = 120},
    {.name = "finish_move",
     .usage = "[--force] [--cancel]",
     .help = "Ends the move if RabbitMQ can be switched off",
     .run = finish,
     .options = kFinishOptions,
     .timeout = 120},
};

}  // namespace
}  // namespace coney::cli::whole_move

std::span<const coney::cli::Command> coney::cli::whole_move_commands() {
  return whole_move::kCommands;
}
