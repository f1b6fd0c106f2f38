#include "broker/config/conf_reader.h"

#include <fmt/format.h>
#include <glob.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <memory>

#include "broker/config/advanced/advanced_config.h"
#include "broker/config/plain_text.h"

namespace coney {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMostText = 16 << 20;

std::vector<std::string> files_of(const std::string& pattern) {
  glob_t found{};
  const std::unique_ptr<glob_t, void (*)(glob_t*)> guard(&found, [](glob_t* g) { ::globfree(g); });
  if (::glob(pattern.c_str(), 0, nullptr, &found) != 0) return {};
  return {found.gl_pathv, found.gl_pathv + found.gl_pathc};
}

bool has_settings(std::string_view text) {
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const std::string_view line = trimmed(text.substr(0, end));
    if (!line.empty() && line.front() != '#') return true;
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return false;
}

}  // namespace

FileText read_text_file(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::error_code error;
  if (!file) return {{}, std::strerror(errno)};
  if (fs::is_directory(path, error)) return {{}, std::strerror(EISDIR)};
  FileText read;
  std::array<char, 65'536> part{};
  while (file.read(part.data(), part.size()) || file.gcount() > 0) {
    read.text.append(part.data(), static_cast<std::size_t>(file.gcount()));
    if (read.text.size() > kMostText) return {{}, "the file is too large"};
  }
  if (file.bad()) return {{}, "the file cannot be read"};
  return read;
}

void ConfReader::read(const std::string& path) {
  std::error_code error;
  const bool is_directory = fs::is_directory(path, error);
  if (is_directory) {
    read_directory(path);
  } else {
    read_file(path);
  }
  look_beside(is_directory ? path : fs::path(path).parent_path().string());
}

void ConfReader::read_all(const std::string& pattern) {
  std::error_code error;
  if (fs::is_directory(pattern, error)) return read_directory(pattern);
  for (const std::string& file : files_of(pattern)) read_file(file);
}

void ConfReader::read_directory(const std::string& path) {
  std::vector<std::string> files;
  std::error_code error;
  for (fs::directory_iterator entry(path, error), end; !error && entry != end;
       entry.increment(error)) {
    if (entry->path().extension() == ".conf") files.push_back(entry->path().string());
  }
  if (error) return fail(path, error.message());
  std::sort(files.begin(), files.end());
  for (const std::string& file : files) read_file(file);
}

void ConfReader::read_file(const std::string& path) {
  std::error_code error;
  const fs::path real = fs::canonical(path, error);
  if (!error && !seen_.insert(real.string()).second) return;
  const FileText read = read_text_file(path);
  if (!read.error.empty()) {
    return fail(path, fmt::format("the file cannot be read: {}", read.error));
  }
  all_.paths.push_back(path);
  add_text(read.text, path);
}

void ConfReader::add_text(std::string_view text, const std::string& name) {
  ConfFile file = parse_conf(text, name);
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

// RabbitMQ reads these without being told.
void ConfReader::look_beside(const std::string& directory) {
  const fs::path place(directory);
  std::error_code error;
  if (const fs::path more = place / "conf.d"; fs::is_directory(more, error)) {
    read_directory(more.string());
  }
  if (const fs::path terms = place / "advanced.config"; fs::exists(terms, error)) {
    use_terms(terms.string());
  }
  const std::string variables = (place / "rabbitmq-env.conf").string();
  if (fs::exists(variables, error) && has_settings(read_text_file(variables).text)) {
    warn(variables, "this file is not read; set the variables in the broker's own environment");
  }
}

ConfFile ConfReader::take() {
  if (terms_.empty()) return std::move(all_);
  const FileText read = read_text_file(terms_);
  if (read.error.empty()) {
    add_advanced_config(read.text, terms_, all_);
  } else {
    fail(terms_, read.error);
  }
  return std::move(all_);
}

}  // namespace coney
