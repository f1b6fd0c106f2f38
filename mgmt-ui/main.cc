// The broker's program: where its parts are put together.

#include <openssl/crypto.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <iostream>

#include "broker/base/log/log.h"
#include "broker/config/loader/command_line.h"
#include "broker/server/restore.h"
#include "broker/server/server.h"
#include "broker/server/start_check.h"
#include "broker/topology/definitions/offline_export.h"
#include "mgmt-ui/features/audit/audit_log.h"
#include "mgmt-ui/node/node_process.h"
#include "persistence/directory/data_directory.h"
#include "persistence/file/file.h"
#include "persistence/recovery/check.h"

namespace {

int export_definitions(const std::string& directory, const coney::Config& config) {
  auto json = coney::export_data_directory(directory, {config.server_version, config.cluster_name});
  if (!json) {
    std::cerr << "coney: " << json.error().message << '\n';
    return 1;
  }
  std::cout << *json << std::flush;
  return std::cout ? 0 : 1;
}

void print(const coney::CommandLine& command) {
  if (command.output.empty()) return;
  (command.exit_code == 0 ? std::cout : std::cerr) << command.output << std::flush;
}

int check_config(coney::LoadedConfig loaded) {
  coney::check_start(loaded);
  const coney::CommandLine report = coney::report_of(loaded);
  print(report);
  return report.exit_code;
}

int check_data(const std::string& directory) {
  auto report = coney::check_data_directory(coney::real_file_system(), directory);
  if (!report) {
    std::cerr << "coney: " << report.error().message << '\n';
    return 1;
  }
  std::cout << report->text << std::flush;
  return report->sound && std::cout ? 0 : 1;
}

bool has_definitions(const coney::Config& config) {
  std::error_code ignored;
  return std::filesystem::exists(coney::DataDirectoryPaths(config.data_dir).definitions_path(),
                                 ignored);
}

void audit_restore(const std::string& backup, const coney::Config& config) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const coney::AuditEvent event{.kind = "backup", .action = "restored", .name = backup};
  const auto written =
      coney::management::audit_while_stopped(config, {event}, now / std::chrono::milliseconds(1));
  if (!written) std::cerr << "coney: " << written.error().message << '\n';
}

bool restore(const std::string& backup, const coney::Config& config) {
  ::umask(077);
  const bool was_empty = !has_definitions(config);
  // The first process of a container ignores a signal for which it has no handler.
  const auto usual = std::signal(SIGTERM, [](int) { std::_Exit(1); });
  const auto report = coney::restore_backup(backup, config, [](const std::string& line) {
    std::cout << line << '\n' << std::flush;
  });
  std::signal(SIGTERM, usual);
  if (report) {
    std::cout << *report << std::flush;
    if (was_empty && has_definitions(config)) audit_restore(backup, config);
  } else {
    std::cerr << "coney: cannot restore: " << report.error().message << '\n';
  }
  return bool(report);
}

int run_broker(const coney::LoadedConfig& loaded) {
  using coney::log::Category;
  ::umask(027);  // password hashes and messages are not for everyone
  coney::block_signals();
  if (auto problem = coney::log::start(loaded.config.log))
    std::cerr << "coney: " << *problem << '\n';
  for (const std::string& file : loaded.config.files) {
    coney::log::info(Category::kDefault, "configuration from {}", file);
  }
  for (const coney::Diagnostic& warning : loaded.warnings) {
    coney::log::warning(Category::kDefault, "{}", to_string(warning));
  }
  const std::optional<std::string> failure = coney::management::run_node(loaded);
  coney::log::stop();
  if (failure) std::cerr << "coney: cannot start: " << *failure << '\n';
  return failure ? 1 : 0;
}

}  // namespace

int main(int argc, char** argv) {
  // A shovel's thread may still be loading certificates when the process exits.
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
  const coney::Environment environment = coney::read_environment(environ);
  coney::CommandLine command = coney::parse_command_line(argc, argv, environment);
  if (command.restored) {
    if (!restore(*command.restored, command.loaded.config)) return 1;
    command = coney::parse_command_line(argc, argv, environment);  // There may be a new cookie.
  }
  print(command);
  if (command.check) return check_config(command.loaded);
  if (command.run && command.detached && ::daemon(1, 0) != 0) {
    std::cerr << "coney: cannot run in the background: " << std::strerror(errno) << '\n';
    return 1;
  }
  if (command.run) return run_broker(command.loaded);
  if (command.exported) return export_definitions(*command.exported, command.loaded.config);
  if (command.checked) return check_data(*command.checked);
  return command.exit_code;
}
