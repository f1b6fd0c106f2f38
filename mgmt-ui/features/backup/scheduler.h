#pragma once
// Starts the schedule's backups, once per cluster. When a backup is due, each node that has a
// majority asks the others, and the first of them by number starts. A backup whose node is lost
// leaves no record, so it is still due. Used by the management's thread.

#include "mgmt-ui/features/backup/runner.h"
#include "mgmt-ui/views/cluster/node_call.h"

namespace coney::management::backup {

Answer backup_is_running();  // 409

class Scheduler final : public Component {
 public:
  // The arguments are those of Runner.
  Scheduler(Services& services, const Catalog& catalog, Mailbox& mailbox,
            std::function<std::uint64_t()> disk_free_limit)
      : services_(services),
        catalog_(catalog),
        runner_(services, catalog, mailbox, std::move(disk_free_limit)) {}
  void tick() override;

  // Answers GET /api/coney/backups with what this node knows.
  void report(const std::function<void(boost::json::object)>& then);
  // Starts a backup on this node, out of turn. Answers 202 or 409.
  Answer start_now(const ActorPtr& actor);

 private:
  struct Poll {
    bool yields = false;
    std::vector<Run> runs{};
  };

  std::string stored_schedule() const;
  std::optional<Schedule> schedule(Faults& faults) const;
  bool may_run() const;
  boost::json::object status(std::vector<Run> runs) const;
  void poll_nodes();
  void hear(NodeNumber self, const AnswersByNode& answers);
  void decide(const Poll& poll);

  Services& services_;
  const Catalog& catalog_;
  std::string known_schedule_;
  std::int64_t ticks_ = 0, next_poll_ = 0;
  bool is_polling_ = false;
  Runner runner_;
};

}  // namespace coney::management::backup
