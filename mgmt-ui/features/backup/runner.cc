#include "mgmt-ui/features/backup/runner.h"

#include <sys/stat.h>

#include "broker/base/log/log.h"
#include "broker/topology/own_parameters.h"
#include "mgmt-ui/features/audit/shared_records.h"
#include "mgmt-ui/views/cluster/node_call.h"
#include "persistence/backup/file_copy.h"
#include "persistence/file/crc32c.h"
#include "persistence/groups/stored_identity.h"

namespace coney::management::backup {
namespace {

StepReply step_reply(std::optional<Answer> answer) {
  if (!answer) return {0, "the node does not answer"};
  if (answer->status / 100 == 2) return {answer->status, std::move(answer->body)};
  boost::system::error_code ignored;
  const boost::json::value refusal = boost::json::parse(answer->body, ignored);
  return {0, findings::Row(refusal)["reason"].text()};
}

// A restore changes the mark, so that a trial restore never deletes the backups of the original.
StorageResult<std::uint32_t> series_mark(const DataDirectoryPaths& data,
                                         const std::string& cluster_id) {
  const auto identity = read_identity(data);
  if (!identity) return identity.error();
  if (identity->cluster != 0) return crc32c(std::to_string(identity->cluster));
  const auto restored = read_whole(data.restored_path());
  return crc32c(cluster_id + data.path().string() + (restored ? *restored : ""));
}

bool share_file_system(const std::string& one, const std::string& other) {
  struct stat first{}, second{};
  return ::stat(one.c_str(), &first) == 0 && ::stat(other.c_str(), &second) == 0 &&
         first.st_dev == second.st_dev;
}

}  // namespace

void ask_about_backups(Services& services, const Catalog& catalog, const std::string& node,
                       Request request, const ThenNode& then) {
  request.target.insert(0, "/api/coney/backups/");
  if (!parse_target(request)) return then(std::nullopt);
  NodeCall(services, catalog).ask(node, {std::move(request), "", {"administrator"}}, then);
}

Runner::~Runner() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_all();
  worker_.stop();
}

void Runner::start(const Schedule& schedule, const ActorPtr& actor) {
  assert(!running_);
  running_ = Run{.directory = schedule.directory,
                 .node = services_.config().node_name,
                 .is_scheduled = true,
                 .started = services_.wall_milliseconds(),
                 .schedule_since = schedule.since};
  const auto id = catalog_.global_parameters().find(kClusterIdParameter);
  Job job{schedule, actor, id == catalog_.global_parameters().end() ? "" : id->second->value,
          *running_};
  worker_.add([this, job = std::move(job)]() mutable {
    StorageResult<void> done = StorageError{StorageErrorCode::kIo, "see the node's log"};
    attempt([&] { done = work(job); });
    if (!done) job.run.error = done.error().message;
    mailbox_.post([this, ended = job]() mutable { finish(ended); });
  });
}

void Runner::finish(Job& job) {
  job.run.finished = services_.wall_milliseconds();
  const AuditEvent event = run_event(job.run, job.actor);
  std::vector<AuditEvent> events{event};
  for (const auto& path : job.deleted)
    events.push_back(
        {.kind = "backup", .action = "deleted", .name = path.string(), .reason = "retention"});
  if (SharedRecords* records = services_.shared_records()) records->add(std::move(events));
  if (job.run.is_complete()) {
    log::info(log::Category::kStorage, "backed up the cluster to {}", event.name);
  } else {
    log::warning(log::Category::kStorage, "backup {} ({}): {}", event.name, event.action,
                 event.reason);
  }
  running_.reset();
  last_ = std::move(job.run);
}

StorageResult<void> Runner::work(Job& job) {
  const std::string& directory = job.schedule.directory;
  const auto mark = series_mark(DataDirectoryPaths(data_dir_), job.cluster_id);
  if (!mark) return mark.error();
  const BackupSeries series(directory, *mark);
  const std::filesystem::path path = series.free_path_from(job.run.started / 1000);
  job.run.directory = path.string();
  auto done = real_file_system().make_directory(directory);
  if (done) done = series.delete_unfinished(path);
  if (done)
    done = collect_backup(
        {std::bind_front(&Runner::ask, this), [&] { return may_go_on(directory); }}, job.run);
  const auto tidied =
      done ? series.retain(path, static_cast<std::size_t>(job.schedule.keep), job.deleted)
           : series.delete_unfinished(path);
  if (!tidied)
    log::warning(log::Category::kStorage, "cannot delete an old backup: {}",
                 tidied.error().message);
  return done;
}

StepReply Runner::ask(const std::string& node, const std::string& path,
                      const boost::json::object& body) {
  const Request request{
      .method = Method::kPost, .target = path, .body = boost::json::serialize(body)};
  mailbox_.post([this, node, request] {
    ask_about_backups(services_, catalog_, node, request, [this](std::optional<Answer> answer) {
      const std::lock_guard handover(mutex_);
      reply_ = step_reply(std::move(answer));
      changed_.notify_all();
    });
  });
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return reply_ || is_stopping_; });
  return std::exchange(reply_, std::nullopt).value_or(StepReply{0, "the node is stopping"});
}

// A backup on the broker's own disk must not be the reason why publishers are blocked.
StorageResult<void> Runner::may_go_on(const std::string& directory) {
  if (const std::lock_guard lock(mutex_); is_stopping_)
    return StorageError{StorageErrorCode::kIo, "the node is stopping"};
  if (!share_file_system(directory, data_dir_)) return {};
  const auto free = real_file_system().free_bytes(directory);
  if (!free || *free / 2 >= disk_free_limit_()) return {};
  return StorageError{
      StorageErrorCode::kNoSpace,
      "the backup would leave less than twice disk_free_limit for the data directory"};
}

}  // namespace coney::management::backup
