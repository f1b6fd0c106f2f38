#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cerrno>
#include <cstring>
#include <fstream>

#include "broker/config/known_plugins.h"
#include "broker/config/loader/enabled_plugins.h"
#include "mgmt-ui/cli/command/plugin_lookup.h"
#include "mgmt-ui/cli/commands/commands.h"

// rabbitmq-plugins enable, disable and set, which keep the file `enabled_plugins`. This process
// writes the file, because the broker's user often may not.

namespace coney::cli::plugin_changes {
namespace {

constexpr Option kOptions[] = {{"all", 0, Option::Kind::kFlag},
                               {"offline", 0, Option::Kind::kFlag},
                               {"online", 0, Option::Kind::kFlag}};

enum class Change : std::uint8_t { kEnable, kDisable, kSet };

PluginNames names_given(const Context& context) {
  const std::vector<std::string>& words = context.arguments.positional();
  PluginNames names(words.begin(), words.end());
  for (const KnownPlugin& plugin : known_plugins()) {
    if (is_built_in_plugin(plugin.name) && context.arguments.has("all")) names.emplace(plugin.name);
  }
  return names;
}

PluginList changed_list(const Context& context, Change change, PluginList list) {
  if (change == Change::kSet) return {names_given(context)};
  if (change == Change::kDisable && context.arguments.has("all")) return {};
  for (const std::string& name : names_given(context)) {
    change == Change::kDisable ? list.disable(name) : void(list.names.insert(name));
  }
  return list;
}

// Returns the plugins that select a behaviour or open listeners, and are in only one of the lists.
std::vector<std::string_view> behaviours_between(const PluginList& one, const PluginList& other) {
  std::vector<std::string_view> names;
  for (const KnownPlugin& plugin : known_plugins()) {
    const bool matters = plugin.support == PluginSupport::kSelectsBehaviour ||
                         plugin.support == PluginSupport::kOpensListeners;
    if (matters && one.state_of(plugin.name) != other.state_of(plugin.name)) {
      names.push_back(plugin.name);
    }
  }
  return names;
}

// Stands in for the file where this process cannot reach it.
PluginList reported_list(Context& context) {
  const auto found = get_plugins(context);
  PluginList list;
  if (!found) return list;
  for (const Plugin& plugin : found->plugins) {
    if (plugin.state == PluginState::kEnabled) list.names.insert(plugin.name);
  }
  return list;
}

// Returns the reason of a failure. A file that has not been understood is not overwritten. The file
// is written in place, because it may be mounted into a container.
std::optional<std::string> store(const std::string& path, const PluginList& before,
                                 const PluginList& after) {
  if (!before.fault.empty()) return fmt::format("{}: {}", path, before.fault);
  std::ofstream file(path);
  file << after.file_text() << std::flush;
  if (!file) return fmt::format("{}: {}", path, std::strerror(errno));
  return std::nullopt;
}

// A change that cannot be stored is an error only if the node would have behaved differently.
Outcome apply(Context& context, Change change) {
  const Message unchanged{"Plugin configuration unchanged."};
  const auto file = get_plugins_file(context);
  const PluginList before = file ? read_plugin_list(*file) : reported_list(context);
  const PluginList after = changed_list(context, change, before);
  if (after == before) return unchanged;
  const auto behaviours = behaviours_between(before, after);
  if (const auto failure = file ? store(*file, before, after) : file.error().text) {
    const std::string text = "the list of enabled plugins cannot be stored: " + *failure;
    if (!behaviours.empty()) return error(ExitCode::kCannotCreate, text);
    context.progress << "Warning: " << text << '\n';
    return unchanged;
  }
  if (behaviours.empty()) return Message{fmt::format("The list in {} has been changed.", *file)};
  return Message{fmt::format("The change of {} takes effect when the node is restarted.",
                             fmt::join(behaviours, " and "))};
}

template <Change change>
Outcome run(Context& context) {
  std::string notes;
  for (const std::string& name : names_given(context)) {
    const PluginSupport support = support_of_plugin(name);
    if (change == Change::kDisable) {
      if (is_built_in_plugin(name) && support != PluginSupport::kOpensListeners)
        notes += "\n" + name + " is built in, and its features stay available.";
    } else if (support == PluginSupport::kOnlyObserves) {
      notes += "\nWarning: " + missing_plugin_warning(name) + ".";
    } else if (support == PluginSupport::kMissing) {
      return error(
          ExitCode::kUnavailable,
          fmt::format("Coney has no plugins, and the functionality of {} is not built in", name));
    }
  }
  Outcome outcome = apply(context, change);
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
          .needs_own_connection = true,
          .works_offline = true};
}

constexpr Command kCommands[] = {
    command<Change::kDisable>(
        "disable", "Removes plugins from the list; all but those of protocols stay available"),
    command<Change::kEnable>("enable",
                             "Adds plugins to the list; fails for one that clients would miss"),
    command<Change::kSet>("set",
                          "Replaces the list of plugins; fails for one that clients would miss"),
};

}  // namespace
}  // namespace coney::cli::plugin_changes

std::span<const coney::cli::Command> coney::cli::plugin_change_commands() {
  return plugin_changes::kCommands;
}
