#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <fstream>

#include "broker/config/enabled_plugins.h"
#include "mgmt-ui/api/resources/built_in_plugins.h"
#include "mgmt-ui/cli/commands/commands.h"
#include "mgmt-ui/cli/node/unreachable.h"

// rabbitmq-plugins enable, disable and set. What is built in always runs, but a few names select
// RabbitMQ's behaviour, so these commands keep the file `enabled_plugins`. They need no running
// node, because images are built with them.

namespace coney::cli::plugin_changes {
namespace {

using management::KnownPlugin;
using Names = std::set<std::string, std::less<>>;

constexpr Option kOptions[] = {{"all", 0, Option::Kind::kFlag},
                               {"offline", 0, Option::Kind::kFlag},
                               {"online", 0, Option::Kind::kFlag}};

enum class Change : std::uint8_t { kEnable, kDisable, kSet };

bool is_built_in(std::string_view name) {
  return std::ranges::any_of(management::known_plugins(), [name](const KnownPlugin& plugin) {
    return plugin.built_in && plugin.name == name;
  });
}

Names names_given(const Context& context) {
  const std::vector<std::string>& words = context.arguments.positional();
  Names names(words.begin(), words.end());
  for (const KnownPlugin& plugin : management::known_plugins()) {
    if (plugin.built_in && context.arguments.has("all")) names.emplace(plugin.name);
  }
  return names;
}

// Returns the plugins that select a behaviour, and are in only one of the sets.
std::vector<std::string_view> behaviours_between(const Names& one, const Names& other) {
  std::vector<std::string_view> names;
  for (const KnownPlugin& plugin : management::known_plugins()) {
    if (plugin.selects_behaviour && one.contains(plugin.name) != other.contains(plugin.name)) {
      names.push_back(plugin.name);
    }
  }
  return names;
}

// Returns why the node will not find the names at its next start.
std::optional<std::string> store(const Context& context, const Config& config, const Names& names) {
  if (context.data_directory.empty()) return "the command has to run on the node's machine";
  if (context.environment.contains("RABBITMQ_ENABLED_PLUGINS")) {
    return "RABBITMQ_ENABLED_PLUGINS takes precedence over the file";
  }
  const std::filesystem::path path = plugins_file(context.environment, config);
  if (path.empty())
    return "neither a configuration file nor RABBITMQ_ENABLED_PLUGINS_FILE is known";
  std::ofstream file(path);
  file << fmt::format("[{}].\n", fmt::join(names, ",")) << std::flush;
  if (!file) return fmt::format("{}: {}", path.string(), std::strerror(errno));
  return std::nullopt;
}

Outcome apply(const Context& context, Change change, const Names& given) {
  const Config config =
      load_config({context.arguments.text_or("config", ""), context.environment, {}}).config;
  Names names = change == Change::kSet ? given : config.enabled_plugins;
  for (const std::string& name : given) {
    change == Change::kDisable ? void(names.erase(name)) : void(names.insert(name));
  }
  const auto changed = behaviours_between(names, config.enabled_plugins);
  if (changed.empty()) return Message{"Plugin configuration unchanged."};
  if (const auto failure = store(context, config, names)) {
    return error(ExitCode::kCannotCreate,
                 "the list of enabled plugins cannot be stored: " + *failure);
  }
  return Message{fmt::format("The change of {} takes effect when the node is restarted.",
                             fmt::join(changed, " and "))};
}

template <Change change>
Outcome run(Context& context) {
  const auto wanted = context.arguments.text("node");
  if (const auto name = context.node.name(); wanted && name && !is_meant(*wanted, *name)) {
    return another_node(*wanted, *name);
  }
  const Names given = names_given(context);
  std::string notes;
  for (const std::string& name : given) {
    if (change == Change::kDisable) {
      if (is_built_in(name))
        notes += "\n" + name + " is built in, and its features stay available.";
    } else if (!is_built_in(name)) {
      return error(
          ExitCode::kUnavailable,
          fmt::format("Coney has no plugins, and the functionality of {} is not built in", name));
    }
  }
  Outcome outcome = apply(context, change, given);
  if (auto* message = std::get_if<Message>(&outcome)) message->text += notes;
  return outcome;
}

template <Change change>
std::string announce(const Context& context) {
  const auto name = context.node.name();
  return fmt::format("{} plugins{}:\n{}", change == Change::kDisable ? "Disabling" : "Enabling",
                     name ? " on node " + *name : "",
                     fmt::join(context.arguments.positional(), "\n"));
}

template <Change change>
constexpr Command command(std::string_view name, std::string_view help) {
  return {.name = name,
          .usage = "<plugin1> [ <plugin2>] | --all [--offline] [--online]",
          .help = help,
          .max_arguments = kAnyNumber,
          .run = run<change>,
          .announce = announce<change>,
          .options = kOptions,
          .waits_for_node = true};
}

constexpr Command kCommands[] = {
    command<Change::kDisable>("disable",
                              "Removes plugins from the list; what is built in stays available"),
    command<Change::kEnable>("enable",
                             "Adds plugins to the list; fails for one that is not built in"),
    command<Change::kSet>("set",
                          "Replaces the list of plugins; fails for one that is not built in"),
};

}  // namespace
}  // namespace coney::cli::plugin_changes

std::span<const coney::cli::Command> coney::cli::plugin_change_commands() {
  return plugin_changes::kCommands;
}
