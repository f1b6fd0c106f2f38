#pragma once
// Takes one backup of the schedule at a time on a thread of its own, applies the retention, and
// records both in the audit log. Used by the management's thread.

#include <condition_variable>
#include <mutex>

#include "mgmt-ui/base/work/mailbox.h"
#include "mgmt-ui/base/work/worker.h"
#include "mgmt-ui/features/backup/collector.h"
#include "mgmt-ui/features/backup/schedule.h"
#include "mgmt-ui/views/services/services.h"
#include "persistence/backup/backup_series.h"

namespace coney::management::backup {

// Has a node, which may be this one, answer a request below /api/coney/backups as the broker's own.
void ask_about_backups(Services& services, const Catalog& catalog, const std::string& node,
                       Request request, const ThenNode& then);

class Runner {
 public:
  // `disk_free_limit` returns bytes, and may be called by any thread.
  Runner(Services& services, const Catalog& catalog, Mailbox& mailbox,
         std::function<std::uint64_t()> disk_free_limit)
      : services_(services),
        catalog_(catalog),
        mailbox_(mailbox),
        disk_free_limit_(std::move(disk_free_limit)) {}
  Runner(const Runner&) = delete;
  Runner& operator=(const Runner&) = delete;
  // Gives up the running backup.
  ~Runner();

  // REQUIRES: no backup is running.
  void start(const Schedule& schedule, const ActorPtr& actor);
  const std::optional<Run>& running() const { return running_; }
  const std::optional<Run>& last() const { return last_; }

 private:
  struct Job {
    Schedule schedule;
    ActorPtr actor;
    std::string cluster_id;
    Run run;
    BackupSeries::Paths deleted{};
  };

  void finish(Job& job);
  // These run on the backup's thread.
  StorageResult<void> work(Job& job);
  StepReply ask(const std::string& node, const std::string& path, const boost::json::object& body);
  StorageResult<void> may_go_on(const std::string& directory);

  Services& services_;
  const Catalog& catalog_;
  Mailbox& mailbox_;
  const std::function<std::uint64_t()> disk_free_limit_;
  const std::string data_dir_ = services_.config().data_dir;
  std::optional<Run> running_, last_;

  std::mutex mutex_;  // Guards the handover of a reply, and `is_stopping_`.
  std::condition_variable changed_;
  std::optional<StepReply> reply_;
  bool is_stopping_ = false;
  Worker worker_{"backup"};
};

}  // namespace coney::management::backup
