#include "mgmt-ui/features/backup/scheduler.h"

#include <algorithm>

#include "broker/services/duty.h"
#include "broker/topology/definitions/secret_parameters.h"
#include "mgmt-ui/features/audit/shared_records.h"
#include "mgmt-ui/features/backup/status.h"

namespace coney::management::backup {
namespace {

namespace json = boost::json;
using findings::Row;

constexpr std::int64_t kShownRuns = 20;

// A run from the future was dated by a wrong clock, and must not hold up the backups until then.
std::optional<Run> latest_run(const std::vector<Run>& runs, std::int64_t now,
                              bool (*suits)(const Run&)) {
  constexpr std::int64_t kUsualSkew = 60'000;
  std::optional<Run> latest;
  for (const Run& run : runs) {
    if (suits(run) && run.started <= now + kUsualSkew && (!latest || run.started > latest->started))
      latest = run;
  }
  return latest;
}

bool is_of_schedule(const Run& run) {
  return run.is_scheduled;
}
bool has_whole_cluster(const Run& run) {
  return run.is_of_cluster && run.is_complete();
}

// Frequent backups of single nodes must not hide those of the cluster.
std::vector<AuditQuery> queries_of_runs() {
  std::vector<AuditQuery> queries;
  for (const char* result : {"completed", "incomplete", "failed", "deleted"})
    queries.push_back({.limit = kShownRuns, .kinds = R"(["backup"])", .action = result});
  queries.push_back(
      {.limit = kShownRuns, .kinds = R"(["backup"])", .name = "cluster", .action = "completed"});
  return queries;
}

std::vector<Run> runs_in(const AuditEntries& entries) {
  std::vector<Run> runs;
  for (const AuditEntry& entry : entries) {
    if (entry.action == "deleted") continue;
    boost::system::error_code ignored;
    runs.push_back(run_of(Row(json::parse(entry.details, ignored))));
    runs.back().is_deleted = std::ranges::any_of(entries, [&entry](const AuditEntry& other) {
      return other.action == "deleted" && other.name == entry.name;
    });
  }
  return runs;
}

}  // namespace

std::string Scheduler::stored_schedule() const {
  const auto found = catalog_.global_parameters().find(kBackupScheduleParameter);
  return found == catalog_.global_parameters().end() ? "" : found->second->value;
}

// Imported definitions may have any value.
std::optional<Schedule> Scheduler::schedule(Faults& faults) const {
  const std::string text = stored_schedule();
  if (text.empty()) return std::nullopt;
  boost::system::error_code ignored;
  Schedule found = read_schedule(json::parse(text, ignored), faults);
  return faults.any() ? std::nullopt : std::optional(std::move(found));
}

// A node that has just started may not reach the node that is taking a backup yet.
bool Scheduler::may_run() const {
  constexpr std::int64_t kUntilLinked = 3;
  return services_.has_current_definitions() &&
         (catalog_.nodes().size() < 2 || ticks_ > kUntilLinked);
}

void Scheduler::report(const std::function<void(json::object)>& then) {
  if (!services_.shared_records()) return then(status({}));
  services_.shared_records()->find(queries_of_runs(),
                                   [this, then](const StorageResult<AuditEntries>& found) {
                                     then(status(runs_in(found ? *found : AuditEntries())));
                                   });
}

json::object Scheduler::status(std::vector<Run> runs) const {
  if (runner_.last()) runs.push_back(*runner_.last());  // The file may not have it yet.
  const auto key = [](const Run& run) { return std::tie(run.finished, run.started, run.node); };
  std::ranges::stable_sort(runs, std::greater(), key);
  runs.erase(std::unique(runs.begin(), runs.end(),
                         [key](const Run& a, const Run& b) { return key(a) == key(b); }),
             runs.end());
  Faults faults;
  const auto plan = schedule(faults);
  const std::int64_t now = services_.wall_milliseconds();
  const auto last = latest_run(runs, now, is_of_schedule);
  StatusView view{.schedule = plan,
                  .may_run = may_run(),
                  .running = runner_.running(),
                  .last_scheduled = last,
                  .last_complete = latest_run(runs, now, has_whole_cluster)};
  if (faults.any()) view.schedule_error = Row(faults.reason()).text();
  if (plan) view.next = plan->next_start(last, now);
  runs.resize(std::min<std::size_t>(runs.size(), kShownRuns));
  view.runs = std::move(runs);
  return status_row(view);
}

Answer Scheduler::start_now(const ActorPtr& actor) {
  Faults faults;
  const auto plan = schedule(faults);
  if (!plan)
    return error_answer(409, "conflict", "There is no backup schedule to name a directory.");
  if (runner_.running()) return backup_is_running();
  runner_.start(*plan, actor);
  return json_answer(json::object{{"node", services_.config().node_name}}, 202);
}

Answer backup_is_running() {
  return error_answer(409, "conflict", "A backup is running.");
}

void Scheduler::tick() {
  ++ticks_;
  if (is_polling_ || runner_.running() || !may_run()) return;
  const std::string stored = stored_schedule();
  const bool has_changed = std::exchange(known_schedule_, stored) != stored;
  if (!stored.empty() && (has_changed || ticks_ >= next_poll_)) poll_nodes();
}

void Scheduler::poll_nodes() {
  const NodeCall nodes(services_, catalog_);
  const NodeRequest request{{.path = {"api", "coney", "backups"}}, "", {"administrator"}};
  is_polling_ = true;
  nodes.gather(nodes.all(), request, std::bind_front(&Scheduler::hear, this, nodes.self()));
}

// A node that is down, or that runs an older version, has no say.
void Scheduler::hear(NodeNumber self, const AnswersByNode& answers) {
  is_polling_ = false;
  Poll poll;
  Duty duty = Duty::by_number();
  for (const auto& [node, answer] : answers) {
    const StatusView told = read_status(body_of(answer));
    if (told.may_run) duty.add({node});
    poll.yields |= told.running.has_value();
    if (told.last_scheduled) poll.runs.push_back(*told.last_scheduled);
  }
  poll.yields |= duty.place_of({self}) != 0;
  decide(poll);
}

void Scheduler::decide(const Poll& poll) {
  constexpr std::int64_t kLongestRest = 60;  // Ticks. The clock may be corrected meanwhile.
  Faults faults;
  const auto plan = schedule(faults);
  const std::int64_t now = services_.wall_milliseconds();
  const std::int64_t wait =
      plan ? plan->next_start(latest_run(poll.runs, now, is_of_schedule), now) - now : INT64_MAX;
  next_poll_ = ticks_ + std::min(wait / 1000, kLongestRest);
  if (wait == 0 && !poll.yields && !runner_.running() && may_run())
    runner_.start(*plan, broker_actor());
}

}  // namespace coney::management::backup
