#include "broker/config/conf_value.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "broker/config/plain_text.h"
#include "broker/config/text_file.h"

namespace coney {
namespace {

constexpr std::string_view kFile = "$(<";
constexpr std::size_t kMostExpandedBytes = std::size_t{64} << 20;  // Of all values together.
constexpr int kMostNames = 500;  // in one value, those of other keys in it too

class Expansion {
 public:
  Expansion(std::span<const Setting> settings, const Environment& environment)
      : environment_(environment) {
    for (const Setting& setting : settings) settings_[setting.key] = &setting;
  }

  ExpandedValue run(const Setting& setting) {
    names_left_ = kMostNames;
    return expand(setting);
  }

 private:
  ExpandedValue expand(const Setting& setting) {
    const std::string_view text = setting.value;
    if (bytes_ > kMostExpandedBytes) return {{}, "the $( ) substitutions produce too much text"};
    bytes_ += text.size();
    if (setting.kind == Setting::Kind::kLiteral) return {setting.value, {}};
    const bool is_file = text.starts_with(kFile) && text.ends_with(')');
    ExpandedValue expanded =
        is_file
            ? of_file(setting, trimmed(text.substr(kFile.size(), text.size() - kFile.size() - 1)))
            : with_names(setting);
    bytes_ += expanded.value.size();
    return expanded;
  }

  static ExpandedValue of_file(const Setting& setting, std::string_view name) {
    const std::filesystem::path file(setting.where.substr(0, setting.where.rfind(':')));
    const std::string path = (file.parent_path() / name).string();
    FileText read = read_text_file(path);
    if (!read.error.empty()) return {{}, fmt::format("{}: {}", path, read.error)};
    std::string& value = read.text;
    if (value.ends_with('\n')) value.pop_back();
    if (value.ends_with('\r')) value.pop_back();
    return {std::move(value), {}};
  }

  ExpandedValue with_names(const Setting& setting) {
    std::string value;
    std::string_view text = setting.value;
    for (size_t open; (open = text.find("$(")) != text.npos;) {
      const size_t close = text.find(')', open);
      if (close == text.npos) break;
      const std::string_view name = trimmed(text.substr(open + 2, close - open - 2));
      value.append(text.substr(0, open));
      const ExpandedValue part = value_of(name);
      if (part.error.empty()) {
        value.append(part.value);
      } else if (setting.kind == Setting::Kind::kQuoted && part.error == kNotSet) {
        value.append(text.substr(open, close + 1 - open));
      } else {
        return {{}, part.error == kNotSet ? fmt::format("$({}) is not set", name) : part.error};
      }
      text.remove_prefix(close + 1);
    }
    return {value.append(text), {}};
  }

  ExpandedValue value_of(std::string_view name) {
    if (--names_left_ < 0) return {{}, "a $( ) substitution refers to itself"};
    const auto variable = environment_.find(name);
    if (variable != environment_.end()) return {variable->second, {}};
    const auto setting = settings_.find(name);
    if (setting == settings_.end()) return {{}, std::string(kNotSet)};
    return expand(*setting->second);
  }

  static constexpr std::string_view kNotSet = "not set";

  std::map<std::string_view, const Setting*> settings_;  // The last one of each key.
  std::size_t bytes_ = 0;
  const Environment& environment_;
  int names_left_ = kMostNames;
};

}  // namespace

std::vector<ExpandedValue> expand_values(std::span<const Setting> settings,
                                         const Environment& environment) {
  Expansion expansion(settings, environment);
  std::vector<ExpandedValue> values;
  values.reserve(settings.size());
  for (const Setting& setting : settings) values.push_back(expansion.run(setting));
  return values;
}

}  // namespace coney
