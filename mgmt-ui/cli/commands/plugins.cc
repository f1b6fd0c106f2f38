#include <fmt/format.h>
#include <fmt/ranges.h>

#include "broker/base/pattern/pattern.h"
#include "broker/config/known_plugins.h"
#include "mgmt-ui/cli/command/plugin_lookup.h"
#include "mgmt-ui/cli/commands/commands.h"

// rabbitmq-plugins: what RabbitMQ has as plugins and Coney has built in.

namespace coney::cli::plugins {

namespace json = boost::json;

namespace {

constexpr Option kListOptions[] = {
    {"verbose", 'v', Option::Kind::kFlag}, {"minimal", 'm', Option::Kind::kFlag},
    {"enabled", 'E', Option::Kind::kFlag}, {"implicitly-enabled", 'e', Option::Kind::kFlag},
    {"offline", 0, Option::Kind::kFlag},   {"online", 0, Option::Kind::kFlag}};
constexpr Option kChangeOptions[] = {{"all", 0, Option::Kind::kFlag},
                                     {"offline", 0, Option::Kind::kFlag},
                                     {"online", 0, Option::Kind::kFlag}};

std::string pattern_of(const Context& context) {
  return context.count() == 0 ? ".*" : context.argument(0);
}

Result<NodePlugins> selected(Context& context) {
  const auto pattern = Pattern::compile(pattern_of(context));
  if (!pattern) return error(ExitCode::kUsage, "invalid pattern: " + pattern.error().message);
  auto found = get_plugins(context);
  if (!found) return found;
  PluginState least = PluginState::kNotEnabled;
  if (context.arguments.has("implicitly-enabled")) least = PluginState::kImplicit;
  if (context.arguments.has("enabled")) least = PluginState::kEnabled;
  std::erase_if(found->plugins, [&](const Plugin& plugin) {
    return plugin.state < least || !pattern->matches(plugin.name);
  });
  return found;
}

bool runs(const NodePlugins& node, const Plugin& plugin) {
  return node.is_running && plugin.is_available;
}

json::object plugin_json(const NodePlugins& node, const Plugin& plugin) {
  return {{"name", plugin.name},
          {"enabled", plugin_state_name(plugin.state)},
          {"running", runs(node, plugin)},
          {"version", plugin.version},
          {"running_version", runs(node, plugin) ? plugin.version : std::string()}};
}

std::string legend(const Context& context, const NodePlugins& node) {
  if (context.arguments.quiet()) return "";
  return fmt::format(
      " Configured: E = explicitly enabled; e = implicitly enabled\n | Status: {}\n |/\n",
      node.is_running ? "* = running on " + node_name(context)
                      : "[failed to contact the node - status not shown]");
}

std::string table_text(const Context& context, const NodePlugins& node) {
  constexpr std::string_view kStateLetters = " eE";
  std::size_t width = 0;
  for (const Plugin& plugin : node.plugins) width = std::max(width, plugin.name.size());
  std::string text = legend(context, node);
  for (const Plugin& plugin : node.plugins) {
    text += fmt::format("[{}{}] {:<{}} {}\n", kStateLetters[static_cast<std::size_t>(plugin.state)],
                        runs(node, plugin) ? '*' : ' ', plugin.name, width, plugin.version);
  }
  return text;
}

Outcome list(Context& context) {
  const auto node = selected(context);
  if (!node) return node.error();
  json::array rows;
  std::string names;
  for (const Plugin& plugin : node->plugins) {
    rows.push_back(plugin_json(*node, plugin));
    names.append(plugin.name).append("\n");
  }
  const json::object all{{"status", node->is_running ? "running" : "node_down"},
                         {"format", "normal"},
                         {"plugins", std::move(rows)}};
  return Document{all, context.arguments.has("minimal") ? names : table_text(context, *node)};
}

// The check serves as a probe, so it goes by what clients find, whether or not it is listed.
PluginNames usable_names(const NodePlugins& node) {
  PluginNames names;
  for (const Plugin& plugin : node.plugins) {
    const bool observes = support_of_plugin(plugin.name) == PluginSupport::kOnlyObserves;
    if (plugin.is_available || (observes && plugin.state != PluginState::kNotEnabled))
      names.insert(plugin.name);
  }
  return names;
}

Outcome is_enabled(Context& context) {
  const auto node = get_plugins(context);
  if (!node) return node.error();
  if (!node->is_running && !context.arguments.has("offline")) {
    return error(ExitCode::kUnavailable, "no running node answers; --offline checks its files");
  }
  const PluginNames enabled = usable_names(*node);
  std::string text;
  for (const std::string& name : context.arguments.positional()) {
    if (!enabled.contains(name)) {
      return error(ExitCode::kUnavailable,
                   fmt::format("Plugin {} is not enabled on node {}. Enabled plugins and "
                               "dependencies: {}",
                               name, node_name(context), fmt::join(enabled, ", ")));
    }
    text += fmt::format("Plugin {} is enabled on node {}\n", name, node_name(context));
  }
  return Message{text};
}

Outcome directories(Context&) {
  return Message{"Coney has no plugin directories: it loads no external code"};
}

std::string announce_list(const Context& context) {
  return fmt::format("Listing plugins with pattern \"{}\" ...", pattern_of(context));
}
std::string announce_is_enabled(const Context& context) {
  return fmt::format("Asking node {} if plugin {} is enabled...", node_name(context),
                     fmt::join(context.arguments.positional(), ", "));
}
std::string announce_directories(const Context& context) {
  return fmt::format("Listing plugin directories used by node {}", node_name(context));
}

constexpr Command kCommands[] = {
    {.name = "directories",
     .usage = "[--offline] [--online]",
     .help = "Reports that Coney has no plugin directories",
     .run = directories,
     .announce = announce_directories,
     .options = kChangeOptions,
     .works_offline = true},
    {.name = "is_enabled",
     .usage = "<plugin1> [ <plugin2>] [--offline] [--online]",
     .help = "Fails when a plugin is not available",
     .min_arguments = 1,
     .max_arguments = kAnyNumber,
     .run = is_enabled,
     .announce = announce_is_enabled,
     .options = kChangeOptions,
     .works_offline = true},
    {.name = "list",
     .usage = "[pattern] [--verbose] [--minimal] [--enabled] [--implicitly-enabled]",
     .help = "Lists RabbitMQ's plugins and whether each is enabled and running",
     .max_arguments = 1,
     .run = list,
     .announce = announce_list,
     .options = kListOptions,
     .works_offline = true},
};

}  // namespace

}  // namespace coney::cli::plugins

std::span<const coney::cli::Command> coney::cli::plugin_commands() {
  return plugins::kCommands;
}
