#include "broker/config/plugin_list.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "broker/config/known_plugins.h"
#include "broker/config/text_encoding.h"

namespace coney {
namespace {

constexpr std::string_view kLiteralMark = "% Coney: no name in this list implies another.";

bool is_plugin_name(std::string_view word) {
  constexpr std::string_view kLetters =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-@";
  return word.find_first_not_of(kLetters) == std::string_view::npos;
}

// Removes a comment, a separator or a word from the front of the text. Only a word is returned.
std::string_view take_plugin_word(std::string_view& text) {
  const bool is_comment = text.starts_with('%');
  const std::string_view word =
      text.substr(0, text.find_first_of(is_comment ? "\r\n" : "%[],.'\" \t\r\n"));
  text.remove_prefix(std::max<std::size_t>(word.size(), 1));
  return is_comment ? std::string_view() : word;
}

}  // namespace

std::string_view plugin_state_name(PluginState state) {
  constexpr std::string_view kNames[] = {"not_enabled", "implicit", "enabled"};
  return kNames[static_cast<std::size_t>(state)];
}

PluginList PluginList::by_default() {
  PluginList list{.is_literal = true};
  for (const KnownPlugin& plugin : known_plugins()) {
    if (plugin.support == PluginSupport::kBuiltIn) list.names.emplace(plugin.name);
  }
  return list;
}

PluginList PluginList::parse(std::string_view bytes) {
  std::string buffer;
  std::string_view text = without_mark(bytes, buffer);
  PluginList list{.is_literal = text.starts_with(kLiteralMark)};
  while (!text.empty()) {
    const std::string_view word = take_plugin_word(text);
    if (!is_plugin_name(word)) {
      list.fault = "the list contains text that is not the name of a plugin";
    } else if (!word.empty()) {
      list.names.emplace(word);
    }
  }
  return list;
}

std::string PluginList::file_text() const {
  const std::string mark = is_literal ? fmt::format("{}\n", kLiteralMark) : "";
  return fmt::format("{}[{}].\n", mark, fmt::join(names, ","));
}

bool PluginList::follows_dependencies(std::string_view name) const {
  return !is_literal || support_of_plugin(name) == PluginSupport::kOpensListeners;
}

PluginState PluginList::state_of(std::string_view name) const {
  if (names.contains(name)) return PluginState::kEnabled;
  const auto needs_it = [name](const std::string& other) { return plugin_depends_on(other, name); };
  const bool is_implied = follows_dependencies(name) && std::ranges::any_of(names, needs_it);
  return is_implied ? PluginState::kImplicit : PluginState::kNotEnabled;
}

void PluginList::disable(std::string_view name) {
  std::erase_if(names, [&](const std::string& other) {
    return other == name || (follows_dependencies(name) && plugin_depends_on(other, name));
  });
}

}  // namespace coney
