#include "broker/config/loader/conf_reader.h"

#include <fmt/format.h>
#include <glob.h>

#include <algorithm>
#include <filesystem>
#include <memory>

#include "broker/config/advanced/advanced_config.h"
#include "broker/config/advanced/erlang_arguments.h"
#include "broker/config/advanced/term_keys.h"
#include "broker/config/config_key.h"
#include "broker/config/plain_text.h"
#include "broker/config/text_file.h"

namespace coney {
namespace {

namespace fs = std::filesystem;

std::vector<std::string> files_of(const std::string& pattern) {
  glob_t found{};
  const std::unique_ptr<glob_t, void (*)(glob_t*)> guard(&found, [](glob_t* g) { ::globfree(g); });
  if (::glob(pattern.c_str(), 0, nullptr, &found) != 0) return {};
  return {found.gl_pathv, found.gl_pathv + found.gl_pathc};
}

// Whether the file has lines, but none that sets a key of the broker, not even a misspelt one.
bool is_of_another_program(const fs::path& path) {
  if (path.filename() == "rabbitmq.conf" || path.filename() == "coney.conf") return false;
  const ConfFile file = parse_conf(read_text_file(path.string()).text, "");
  const auto is_ours = [](const Setting& each) {
    return each.kind == Setting::Kind::kInclude || find_key(each.key) ||
           advanced::is_of_a_protocol(each.key) || !similar_key(each.key).empty();
  };
  return !(file.settings.empty() && file.errors.empty()) &&
         std::ranges::none_of(file.settings, is_ours);
}

// Only a regular file can be read twice. A file with the ending .config may also have keys.
bool holds_terms(const fs::path& path) {
  std::error_code error;
  if (path.extension() == ".conf" || !fs::is_regular_file(path, error)) return false;
  const std::string text = read_value_file(path.string()).text;
  const std::string_view start = after_comments(text, '#');
  return start.starts_with('[') || start.starts_with('%');
}

}  // namespace

void ConfReader::read(const ConfigPlaces& places) {
  std::error_code error;
  if (fs::is_directory(places.main, error)) {
    read_directory(places.main, places.is_named_by_rabbitmq);
  } else if (!places.main.empty()) {
    holds_terms(places.main) ? read_terms(places.main) : read_file(places.main);
  }
  if (const std::string more = places.find("conf.d"); fs::is_directory(more, error))
    read_directory(more);
  if (const auto more = variable_in(environment_, "RABBITMQ_CONFIG_FILES"); !more.empty())
    read_all(more);
  read_terms(places.classic);
  const std::string named = variable_in(environment_, "RABBITMQ_ADVANCED_CONFIG_FILE");
  const bool lacks_ending = !is_present(named) && is_present(named + ".config");
  read_terms(named.empty()  ? places.find("advanced.config")
             : lacks_ending ? named + ".config"
                            : named);
  report_unread(places);
}

bool ConfReader::is_new(const std::string& path) {
  std::error_code error;
  const fs::path real = fs::canonical(path, error);
  return seen_.insert(error ? path : real.string()).second;
}

void ConfReader::read_terms(const std::string& path) {
  if (path.empty() || !is_new(path)) return;
  all_.paths.push_back(path);
  terms_.push_back(advanced::read_term_file(path, all_.errors));
}

void ConfReader::read_all(const std::string& pattern) {
  std::error_code error;
  if (fs::is_directory(pattern, error)) return read_directory(pattern);
  for (const std::string& file : files_of(pattern)) read_file(file);
}

void ConfReader::read_directory(const std::string& path, bool is_shared) {
  if (!is_new(path)) return;
  std::vector<std::string> files;
  std::error_code error;
  for (fs::directory_iterator entry(path, error), end; !error && entry != end;
       entry.increment(error)) {
    const std::string name = entry->path().filename().string();
    if (name == "rabbitmq-env.conf" || name == "rabbitmqadmin.conf") continue;
    if (entry->path().extension() != ".conf") {
      if (fs::path(path).filename() == "conf.d" && !name.starts_with('.') &&
          !name.ends_with(".json"))
        warn(entry->path().string(),
             "this file is not read, because its name does not end in .conf");
    } else if (is_shared && is_of_another_program(entry->path())) {
      warn(entry->path().string(), "this file is not read, because it sets no key of the broker");
    } else {
      files.push_back(entry->path().string());
    }
  }
  if (error) return fail(path, error.message());
  std::sort(files.begin(), files.end());
  for (const std::string& file : files) read_file(file);
}

void ConfReader::read_file(const std::string& path) {
  if (!is_new(path)) return;
  const FileText read = read_text_file(path);
  if (!read.error.empty()) {
    return fail(path, fmt::format("the file cannot be read: {}", read.error));
  }
  all_.paths.push_back(path);
  add_text(read.text, path);
}

void ConfReader::add_text(std::string_view text, const std::string& name) {
  ConfFile file = parse_conf(text, name);
  if (all_.settings.size() + file.settings.size() > kMostSettings) {
    return fail(name, fmt::format("the configuration has more than {} settings", kMostSettings));
  }
  std::ranges::move(file.warnings, std::back_inserter(all_.warnings));
  std::ranges::move(file.errors, std::back_inserter(all_.errors));
  for (Setting& setting : file.settings) {
    if (setting.kind == Setting::Kind::kInclude) {
      include(setting, name);
    } else {
      all_.settings.push_back(std::move(setting));
    }
  }
}

// Relative to the file that says so.
void ConfReader::include(const Setting& setting, const std::string& from) {
  const std::string pattern = (fs::path(from).parent_path() / setting.value).string();
  const std::vector<std::string> files = files_of(pattern);
  const bool is_pattern = setting.value.find_first_of("*?[") != std::string::npos;
  if (files.empty() && !is_pattern) {
    return fail(setting.where, fmt::format("include: file {} does not exist", pattern));
  }
  for (const std::string& file : files) read_all(file);
}

// RabbitMQ reads these files without being told.
void ConfReader::report_unread(const ConfigPlaces& places) {
  std::vector<std::string> usual;
  for (const char* name : {"rabbitmq.conf", "rabbitmq.config", "advanced.config"}) {
    for (const std::string& directory : places.directories)
      usual.push_back(fs::path(directory) / name);
  }
  if (places.main.empty() || places.main == kDefaultConfigFile) {
    std::ranges::move(files_of("/etc/rabbitmq/*conf*"), std::back_inserter(usual));
  }
  for (const std::string& path : usual) {
    if (!is_present(path) || !is_new(path)) continue;
    warn(path, "this file is not read; --config with its directory would read RabbitMQ's files");
  }
}

ConfFile ConfReader::take() {
  advanced::read_erlang_arguments(environment_, terms_, all_);
  advanced::add_terms(terms_, all_);
  return std::move(all_);
}

}  // namespace coney
