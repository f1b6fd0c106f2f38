#include "broker/config/conf_value.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "broker/config/conf_reader.h"
#include "broker/config/plain_text.h"

namespace coney {
namespace {

constexpr std::string_view kFile = "$(<";
constexpr int kMostNames = 500;  // in one value, those of other keys in it too

class Expansion {
 public:
  Expansion(std::span<const Setting> settings, const Environment& environment)
      : settings_(settings), environment_(environment) {}

  ExpandedValue expand(const Setting& setting) {
    const std::string_view text = setting.value;
    if (setting.kind == Setting::Kind::kLiteral) return {setting.value, {}};
    if (text.starts_with(kFile) && text.ends_with(')')) {
      return of_file(setting, trimmed(text.substr(kFile.size(), text.size() - kFile.size() - 1)));
    }
    return with_names(setting);
  }

 private:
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
    const auto setting = std::find_if(settings_.rbegin(), settings_.rend(),
                                      [&](const Setting& other) { return other.key == name; });
    if (setting == settings_.rend()) return {{}, std::string(kNotSet)};
    return expand(*setting);
  }

  static constexpr std::string_view kNotSet = "not set";

  std::span<const Setting> settings_;
  const Environment& environment_;
  int names_left_ = kMostNames;
};

}  // namespace

ExpandedValue expand_value(const Setting& setting, std::span<const Setting> settings,
                           const Environment& environment) {
  return Expansion(settings, environment).expand(setting);
}

}  // namespace coney
