#include "broker/config/loader/rabbitmq_environment.h"

#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <filesystem>

#include "broker/config/advanced/erlang_arguments.h"
#include "broker/config/config_places.h"
#include "broker/config/plain_text.h"
#include "broker/config/shell_script.h"
#include "broker/config/text_encoding.h"
#include "broker/config/text_file.h"

namespace coney {
namespace {

// Other programs use the second kind of names, too, and Coney would move or be renamed by accident.
void add_unprefixed(Environment& environment, ConfFile& report) {
  for (const std::string name :
       {"ADVANCED_CONFIG_FILE", "CONF_ENV_FILE", "DEFAULT_PASS", "DEFAULT_USER", "DEFAULT_VHOST",
        "ENABLED_PLUGINS_FILE", "NODE_IP_ADDRESS", "SERVER_ADDITIONAL_ERL_ARGS", "SERVER_ERL_ARGS",
        "SERVER_START_ARGS"}) {
    if (environment.contains(name)) environment.try_emplace("RABBITMQ_" + name, environment[name]);
  }
  for (const std::string name :
       {"CONFIG_FILE", "CONFIG_FILES", "DIST_PORT", "ENABLED_PLUGINS", "ERLANG_COOKIE", "LOGS",
        "LOG_BASE", "MNESIA_BASE", "MNESIA_DIR", "NODENAME", "NODE_PORT", "USE_LONGNAME"}) {
    if (environment.contains(name))
      report.warnings.push_back({name, "Coney ignores this variable without the prefix RABBITMQ_"});
  }
}

// Anybody can put a file into a directory like /tmp, and the broker would run it.
bool may_be_planted(const std::string& path) {
  struct stat file {
  }, directory{};
  const auto parent = std::filesystem::path(path).replace_filename(".");
  return ::lstat(path.c_str(), &file) == 0 && ::stat(parent.c_str(), &directory) == 0 &&
         (directory.st_mode & S_ISVTX) != 0 && file.st_uid != ::geteuid() && file.st_uid != 0 &&
         file.st_uid != directory.st_uid;
}

SetupResult<ScriptOutcome> run_env_file(const std::string& path, const Environment& environment) {
  constexpr std::size_t kLongestScript = 100'000;
  const FileText read = read_text_file(path, kLongestScript);
  if (!read.error.empty()) return SetupError{"the file cannot be read: " + read.error};
  std::string buffer;
  const std::string script = with_line_feeds(without_mark(read.text, buffer));
  if (after_comments(script, '#').empty()) return ScriptOutcome{};
  if (may_be_planted(path))
    return SetupError{"the file belongs to another user, and lies in a shared directory"};
  return run_shell_script(script, environment);
}

// The image states in variables what RabbitMQ has as defaults, and the file may change defaults.
bool is_image_default(const Environment& environment, const std::string& name) {
  const std::string directory = variable_in(environment, "RABBITMQ_CONFIG_FILE");
  const std::string value = variable_in(environment, name);
  std::error_code error;
  return std::filesystem::is_directory(directory, error) &&
         (value == directory || value == directory + "/conf.d" ||
          value == directory + "/enabled_plugins");
}

// Returns why the file's assignment does not count, or an empty text if it does.
std::string why_ignored(const Environment& process, const std::string& name,
                        const std::string& full_name, const std::string& value) {
  // Templates name these files whether or not they exist.
  if (full_name.ends_with("_CONFIG_FILE") && !is_present(value) && !is_present(value + ".conf") &&
      !is_present(value + ".config"))
    return value + " does not exist";
  const std::string before = variable_in(process, full_name);
  const bool counts = before.empty() || before == value || advanced::holds_erlang_arguments(name) ||
                      is_image_default(process, full_name);
  return counts ? "" : "the environment sets " + full_name;
}

Environment with_assignments(const Environment& process, const Environment& assigned,
                             const std::string& path, ConfFile& report) {
  Environment merged = process;
  for (const auto& [name, value] : assigned) {
    const bool is_full = name.starts_with("RABBITMQ_") || name.starts_with("CONEY_") ||
                         advanced::holds_erlang_arguments(name);
    const std::string full_name = is_full ? name : "RABBITMQ_" + name;
    if (!is_full) merged.try_emplace(name, value);  // For $(NAME) in a configuration file.
    // SSL_CERT_FILE and its like are not the old image's RABBITMQ_SSL_* variables.
    if (!is_full && (assigned.contains(full_name) || name.starts_with("SSL_"))) continue;
    if (const std::string why = why_ignored(process, name, full_name, value); !why.empty()) {
      report.warnings.push_back(
          {path, std::string(name).append(" is ignored, because ").append(why)});
    } else {
      merged[full_name] = value;
    }
  }
  return merged;
}

}  // namespace

Environment rabbitmq_environment(const std::string& named, Environment environment,
                                 ConfFile& report) {
  add_unprefixed(environment, report);
  std::string path = variable_in(environment, "RABBITMQ_CONF_ENV_FILE");
  if (path.empty()) path = ConfigPlaces(named, environment).find("rabbitmq-env.conf");
  if (!is_present(path)) {
    if (!path.empty())
      report.warnings.push_back({"RABBITMQ_CONF_ENV_FILE", path + " does not exist"});
    return environment;
  }
  const auto outcome = run_env_file(path, environment);
  if (!outcome) {
    report.errors.push_back({path, outcome.error().reason});
    return environment;
  }
  report.paths.push_back(path);
  if (outcome->has_complained)
    report.warnings.push_back({path, "a line of the script has failed; run it with sh to see why"});
  return with_assignments(environment, outcome->assigned, path, report);
}

}  // namespace coney
