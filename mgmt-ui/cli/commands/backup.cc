#include "persistence/backup/backup.h"

#include <fmt/format.h>
#include <sys/resource.h>

#include "mgmt-ui/cli/command/node_report.h"
#include "mgmt-ui/cli/commands/commands.h"

// This process copies the files, so the backup belongs to its user and can go where the broker may
// not write.

namespace coney::cli::backup {
namespace {

// A backup keeps every segment file open.
void allow_many_files() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

Outcome take(Context& context) {
  if (context.data_directory.empty()) {
    return error(ExitCode::kUsage, "backup has to run on the node's machine, without --url");
  }
  allow_many_files();
  std::optional<Failure> refusal;
  const auto keep_log_files = [&](std::chrono::seconds time) -> StorageResult<LogPosition> {
    auto synced = context.node.post("/api/coney/storage/keep-log",
                                    boost::json::object{{"seconds", time.count()}});
    if (!synced) {
      refusal = synced.error();
      return StorageError{};
    }
    const boost::json::object& position = synced->as_object();
    return LogPosition{LogFileNumber{number_at(position, "file")}, number_at(position, "offset")};
  };
  const auto now = std::chrono::system_clock::to_time_t(std::chrono::system_clock::now());
  const auto manifest = take_backup(DataDirectoryPaths(context.data_directory), context.argument(0),
                                    {node_name(context), now}, keep_log_files);
  if (!manifest) {
    const std::string& reason = manifest.error().message;
    return reason.empty() && refusal ? *refusal : error(ExitCode::kCannotCreate, reason);
  }
  return Document{
      boost::json::object{
          {"result", "ok"}, {"files", manifest->files.size()}, {"bytes", manifest->bytes()}},
      fmt::format("The backup has {} files with {} bytes", manifest->files.size(),
                  manifest->bytes())};
}

std::string announce(const Context& context) {
  return fmt::format("Backing up node {} to {} ...", node_name(context), context.argument(0));
}

constexpr Command kCommands[] = {
    {.name = "backup",
     .usage = "<directory>",
     .help = "Copies the running node's definitions and messages into an empty directory, for "
             "'coney --restore'",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = take,
     .announce = announce,
     .needs_own_connection = true},
};

}  // namespace
}  // namespace coney::cli::backup

std::span<const coney::cli::Command> coney::cli::backup_commands() {
  return backup::kCommands;
}
