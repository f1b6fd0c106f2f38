#include "persistence/backup/backup.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/resource.h>

#include <algorithm>
#include <ostream>
#include <set>
#include <thread>

#include "broker/model/arguments/resource_text.h"
#include "broker/model/stats/replica_state.h"
#include "mgmt-ui/cli/command/node_replicas.h"
#include "mgmt-ui/cli/command/node_report.h"
#include "mgmt-ui/cli/commands/commands.h"
#include "mgmt-ui/features/backup/collector.h"
#include "mgmt-ui/views/services/node_request.h"

// This process copies the files, so the backup belongs to its user and can go where the broker may
// not write.

namespace coney::cli::backup {
namespace {

using management::backup::Run;
using management::backup::StepReply;

// A backup keeps every segment file open.
void allow_many_files() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

struct Gaps {
  std::set<QueueName> checked;
  QueueTroubles missing, unverified;
};

// Waits a few seconds for the node's disk to have the definitions that were changed before this
// call.
Result<bool> await_definitions(Context& context) {
  using namespace std::chrono_literals;
  const auto until = std::chrono::steady_clock::now() + 3s;
  for (;; std::this_thread::sleep_for(200ms)) {
    const auto answer = context.node.find("/api/coney/storage/catch-up");
    if (!answer) return answer.error();
    if (!answer->is_object() || answer->at("current").as_bool()) return true;  // 0.4.0 cannot tell.
    if (std::chrono::steady_clock::now() > until) return false;
  }
}

// Waits a few seconds for each replica to have the messages that were confirmed before this call.
Result<Gaps> await_replicas(Context& context) {
  constexpr std::chrono::milliseconds kLongestLag(ReplicaState::kLongestLag);
  const auto began = std::chrono::steady_clock::now();
  Gaps gaps;
  const auto have_caught_up = [&](const NodeReplicas& replicas) {
    const auto waited = std::chrono::steady_clock::now() - began;
    for (const auto& [queue, replica] : replicas) {
      const bool has_all =
          replica.state == "complete" || (replica.is_current() && waited > kLongestLag);
      if (has_all && replica.is_wanted && replica.has_confirmed_leader) gaps.checked.insert(queue);
    }
    return waited > 2 * kLongestLag || std::ranges::all_of(replicas, [&](const auto& each) {
             return gaps.checked.contains(each.first);
           });
  };
  const auto replicas = watch_replicas(context, node_name(context), {}, have_caught_up);
  if (!replicas) return replicas.error();
  for (const auto& [queue, replica] : *replicas) {
    if (gaps.checked.contains(queue)) continue;
    if (!replica.is_wanted) {
      gaps.missing[queue] =
          "the replica is being removed from this node, and would not be restored";
    } else if (!replica.is_current()) {
      gaps.missing[queue] = "this node's replica has not caught up";
    } else {
      gaps.checked.insert(queue);
      gaps.unverified[queue] = "there is no leader to tell whether this node's replica is current";
    }
  }
  return gaps;
}

// A replica may have begun a new copy while its files were read.
std::optional<Failure> report_gaps(Context& context, Gaps gaps, Run& run) {
  const auto replicas =
      watch_replicas(context, node_name(context), {}, [](const auto&) { return true; });
  if (!replicas) return replicas.error();
  for (const auto& [queue, replica] : *replicas) {
    if (replica.state == "copying" && gaps.checked.contains(queue))
      gaps.missing[queue] = "this node's replica began a new copy during the backup";
  }
  warn_of(context, "The backup may be incomplete:", gaps.unverified);
  for (const QueueTroubles* troubles : {&gaps.missing, &gaps.unverified}) {
    for (const auto& [queue, trouble] : *troubles)
      run.gaps.push_back(queue_text(queue.second, queue.first) + ": " + trouble);
  }
  if (gaps.missing.empty()) return std::nullopt;
  return error(
      ExitCode::kTemporary,
      troubles_text(
          "The backup was written, but is incomplete. Take another one later, or on another node.",
          gaps.missing));
}

Outcome take_of_node(Context& context, Run& run) {
  const auto has_definitions = await_definitions(context);
  if (!has_definitions) return has_definitions.error();
  if (!*has_definitions) {
    run.gaps.push_back("the definitions: " + run.node +
                       " has not caught up with a majority, so they may be outdated");
    context.progress << "The backup may lack the latest changes of the definitions, because the "
                        "node has not caught up with a majority.\n"
                     << std::flush;
  }
  auto gaps = await_replicas(context);
  if (!gaps) return gaps.error();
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
  const auto manifest = take_backup(DataDirectoryPaths(context.data_directory), context.argument(0),
                                    {run.node, run.started / 1000}, keep_log_files);
  if (!manifest) {
    const std::string& reason = manifest.error().message;
    return reason.empty() && refusal ? *refusal : error(ExitCode::kCannotCreate, reason);
  }
  run.files = manifest->files.size();
  run.bytes = manifest->bytes();
  if (auto failure = report_gaps(context, std::move(*gaps), run)) return *failure;
  return Document{
      boost::json::object{
          {"result", "ok"}, {"files", manifest->files.size()}, {"bytes", manifest->bytes()}},
      fmt::format("The backup has {} files with {} bytes", manifest->files.size(),
                  manifest->bytes())};
}

std::string reason_in(const Failure& failure) {
  const std::string heading = error(failure.code, "").text;
  return failure.text.substr(failure.text.starts_with(heading) ? heading.size() : 0);
}

// Every request names its node, because a load balancer may be in between.
Outcome take_of_cluster(Context& context, Run& run) {
  std::optional<Failure> refusal;
  const auto ask = [&](const std::string& node, const std::string& path,
                       const boost::json::object& body) -> StepReply {
    auto reply = context.node.send({"POST",
                                    "/api/coney/backups/" + path,
                                    boost::json::serialize(body),
                                    {{std::string(management::kNodeHeader), node}}});
    if (reply) return {reply->status, std::move(reply->body)};
    if (node == run.node) refusal = reply.error();
    return {0, reason_in(reply.error())};
  };
  if (const auto done = management::backup::collect_backup({ask}, run); !done)
    return error(refusal ? refusal->code : ExitCode::kCannotCreate, done.error().message);
  if (!run.gaps.empty()) {
    return error(
        ExitCode::kTemporary,
        fmt::format("The backup was written, but is incomplete. Take another one later.\n  {}",
                    fmt::join(run.gaps, "\n  ")));
  }
  return Document{boost::json::object{{"result", "ok"},
                                      {"files", run.files},
                                      {"bytes", run.bytes},
                                      {"queues", run.queues},
                                      {"messages", run.messages}},
                  fmt::format("The backup has {} messages of {} queues, in {} files with {} bytes",
                              run.messages, run.queues, run.files, run.bytes)};
}

Outcome take(Context& context) {
  const auto now = [] {
    return std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
  };
  std::error_code ignored;
  Run run{.directory = std::filesystem::absolute(context.argument(0), ignored).string(),
          .node = node_name(context),
          .is_of_cluster = context.arguments.has("cluster"),
          .started = now()};
  if (!run.is_of_cluster && context.data_directory.empty()) {
    return error(ExitCode::kUsage, "backup has to run on the node's machine, without --url");
  }
  Outcome outcome = run.is_of_cluster ? take_of_cluster(context, run) : take_of_node(context, run);
  const auto* failure = std::get_if<Failure>(&outcome);
  if (failure && (run.gaps.empty() || failure->code != ExitCode::kTemporary))
    run.error = reason_in(*failure);
  run.finished = std::max<std::int64_t>(now(), run.started);
  // The backup is as good without this record, which a node of 0.3.0 does not take.
  (void)context.node.post("/api/coney/backups/runs", management::backup::run_row(run));
  return outcome;
}

std::string announce(const Context& context) {
  if (context.arguments.has("cluster"))
    return fmt::format("Backing up the cluster of node {} to {} ...", node_name(context),
                       context.argument(0));
  return fmt::format("Backing up node {} to {} ...", node_name(context), context.argument(0));
}

constexpr Option kBackupOptions[] = {{"cluster", 0, Option::Kind::kFlag}};

constexpr Command kCommands[] = {
    {.name = "backup",
     .usage = "<directory> [--cluster]",
     .help = "Copies the definitions and messages of the running node, or of its whole cluster, "
             "into an empty directory, for "
             "'coney --restore'",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = take,
     .announce = announce,
     .options = kBackupOptions,
     .needs_own_connection = true},
};

}  // namespace
}  // namespace coney::cli::backup

std::span<const coney::cli::Command> coney::cli::backup_commands() {
  return backup::kCommands;
}
