// Creates and deletes super streams.
#include <fmt/format.h>

#include "mgmt-ui/cli/arguments/sizes.h"
#include "mgmt-ui/cli/arguments/times.h"
#include "mgmt-ui/cli/commands/commands.h"

namespace coney::cli::super_streams {

namespace json = boost::json;

namespace {

constexpr std::array<std::string_view, 2> kSizeOptions{"max-length-bytes",
                                                       "stream-max-segment-size-bytes"};

// --routing-keys is the option's earlier name.
std::optional<std::string> binding_keys_in(const Arguments& arguments) {
  return arguments.text(arguments.has("routing-keys") ? "routing-keys" : "binding-keys");
}

// REQUIRES: check_add() has passed.
json::object stream_arguments(const Arguments& arguments) {
  json::object given;
  for (const std::string_view name : kSizeOptions) {
    if (const auto size = parse_size(arguments.text_or(name, ""))) given[name] = *size;
  }
  if (const auto seconds = parse_iso_duration(arguments.text_or("max-age", "")))
    given["max-age"] = fmt::format("{}s", *seconds);
  if (const auto size = arguments.text("initial-cluster-size"))
    given["initial-cluster-size"] = *size;
  if (const auto locator = arguments.text("leader-locator"))
    given["queue-leader-locator"] = *locator == "client-local" ? "client-local" : "balanced";
  return given;
}

// RabbitMQ prints the refusal of a name that is taken as an Erlang term.
Failure refusal_of_creation(Failure failure) {
  const std::size_t taken = failure.text.find("there is already ");
  if (taken == std::string::npos) return failure;
  return error(ExitCode::kSoftware,
               fmt::format("{{:reference_already_exists, ~c\"{}\"}}", failure.text.substr(taken)));
}

Outcome add(Context& context) {
  json::object body{{"arguments", stream_arguments(context.arguments)}};
  if (const auto keys = binding_keys_in(context.arguments)) {
    body["binding-keys"] = *keys;
  } else {
    body["partitions"] = context.arguments.text_or("partitions", "3");
  }
  const std::string& name = context.argument(0);
  const auto made =
      context.node.put(api_path({"stream", "super-streams", context.vhost(), name}), body);
  if (!made) return refusal_of_creation(made.error());
  return Message{fmt::format("Super stream {} has been created", name)};
}

Outcome remove(Context& context) {
  const std::string& name = context.argument(0);
  const auto removed =
      context.node.remove(api_path({"coney", "super-streams", context.vhost(), name}));
  if (!removed) return removed.error();
  if (!*removed) return error(ExitCode::kSoftware, "stream_not_found");
  return Message{fmt::format("Super stream {} has been deleted", name)};
}

std::optional<std::string> check_stream_arguments(const Arguments& arguments) {
  for (const std::string_view name : kSizeOptions) {
    if (!parse_size(arguments.text_or(name, "1")))
      return fmt::format("Invalid value for --{}, valid example values: 100gb, 50mb", name);
  }
  if (!parse_iso_duration(arguments.text_or("max-age", "P1D")))
    return "Invalid value for --max-age, expected an ISO 8601 duration such as PT10M30S or P5DT8H.";
  constexpr std::array kLocators{"client-local", "balanced", "random", "least-leaders"};
  if (std::ranges::count(kLocators, arguments.text_or("leader-locator", "balanced")) == 0)
    return "Invalid value for --leader-locator, valid values are client-local, balanced.";
  if (to_integer(arguments.text_or("initial-cluster-size", "1")).value_or(0) < 1)
    return "Invalid value for --initial-cluster-size, the value must be a positive integer.";
  return std::nullopt;
}

std::optional<std::string> check_add(const Arguments& arguments) {
  if (arguments.has("routing-keys") && arguments.has("binding-keys"))
    return "Specify --binding-keys only.";
  if (arguments.has("partitions") && binding_keys_in(arguments))
    return "Specify --partitions or --binding-keys, not both.";
  if (to_integer(arguments.text_or("partitions", "3")).value_or(0) < 1)
    return "The partition number must be greater than 0";
  return check_stream_arguments(arguments);
}

constexpr Option kAddOptions[] = {{"partitions"},     {"binding-keys"},        {"routing-keys"},
                                  {kSizeOptions[0]},  {kSizeOptions[1]},       {"max-age"},
                                  {"leader-locator"}, {"initial-cluster-size"}};

constexpr Command kCommands[] = {
    {.name = "add_super_stream",
     .usage = "<name> [--vhost <vhost>] [--partitions <partitions> | --binding-keys <keys>] "
              "[--max-length-bytes <size>] [--max-age <duration>] [--stream-max-segment-size-bytes "
              "<size>] [--leader-locator <locator>] [--initial-cluster-size <replicas>]",
     .help = "Creates a super stream with its partitions, by default three",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = add,
     .announce = [](const Context&) { return std::string("Adding a super stream..."); },
     .options = kAddOptions,
     .check = check_add},
    {.name = "delete_super_stream",
     .usage = "<name> [--vhost <vhost>]",
     .help = "Deletes a super stream with its partitions",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = remove,
     .announce = [](const Context&) { return std::string("Deleting a super stream..."); }},
};

}  // namespace

}  // namespace coney::cli::super_streams

std::span<const coney::cli::Command> coney::cli::super_stream_commands() {
  return super_streams::kCommands;
}
