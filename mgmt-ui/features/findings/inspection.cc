#include "mgmt-ui/features/findings/inspection.h"

#include <fmt/format.h>

#include "broker/base/steady_time.h"
#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/features/findings/finding.h"
#include "mgmt-ui/features/findings/of_backups.h"
#include "mgmt-ui/features/findings/of_queues.h"
#include "mgmt-ui/features/findings/of_streams.h"
#include "mgmt-ui/features/findings/queue_watch.h"
#include "mgmt-ui/features/findings/stream_watch.h"

namespace coney::management::findings {
namespace {

namespace json = boost::json;

constexpr std::chrono::seconds kPatience{4};
// The queues whose unacknowledged messages are read, whose rows are read, that are listed as down,
// and that are listed for their thresholds and dead letters.
constexpr std::size_t kMostHolders = 5, kMostSuspects = 400, kMostDown = 100, kMostWaiting = 2000;
constexpr std::string_view kQueueColumns =
    "columns=name,vhost,state,paused,consumer_capacity,message_stats,dead_letters,arguments,"
    "effective_policy_definition,link_consumers,link_consumers_without_credit";
constexpr std::pair<const char*, const char*> kSources[] = {
    {"connections",
     "/api/connections?page=1&page_size=100&sort=state&columns=name,state,user_provided_name"},
    {"replication", "/api/coney/replication"},
    {"logins", "/api/coney/login/backends"},
    {"storage", "/api/coney/storage/health"},
    {"backups", "/api/coney/backups"},
    {"alert targets", "/api/coney/alert-targets"},
    {"alarms", "/api/coney/alarms"},
    {"unroutable", "/api/coney/unroutable?stage=reported"},
    {"mutes", "/api/coney/mutes"}};

std::string path_of(const std::string& vhost, const std::string& name) {
  return percent_encode(vhost) + "/" + percent_encode(name);
}
std::string path_of(const QueueRecord& queue) {
  return path_of(queue.vhost, queue.name);
}
std::string path_of(Row object) {
  return path_of(object["vhost"].text(), object["name"].text());
}

json::object finding_row(const Finding& finding, Row mute) {
  assert(std::ranges::count(kKinds, finding.kind, &Kind::name) == 1);
  json::object row{{"kind", finding.kind},
                   {"vhost", finding.vhost},
                   {"name", json_text(finding.name)},
                   {"severity", finding.is_critical() ? "critical" : "warning"},
                   {"weight", finding.weight},
                   {"title", json_text(finding.title)},
                   {"reason", json_text(finding.reason)},
                   {"fix", finding.fix},
                   {"tab", finding.tab},
                   {"shared_title", finding.shared_title}};
  row["details"] = json::array(finding.details.begin(), finding.details.end());
  json::array& page = row["page"].emplace_array();
  for (const std::string& part : finding.page) page.emplace_back(json_text(part));
  if (mute.exists())
    row["muted"] = {{"until", static_cast<std::int64_t>(mute["until"].number())},
                    {"user", mute["user"].text()},
                    {"reason", mute["reason"].text()}};
  return row;
}

class Inspection : public std::enable_shared_from_this<Inspection> {
 public:
  Inspection(const Call& call, Respond respond) : call_(call), respond_(std::move(respond)) {}

  void start() {
    call_.services.run_after(kPatience, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->finish();
    });
    read("nodes", "/api/nodes", &Inspection::take_nodes);
    for (const auto& [key, target] : kSources) read(key, target);
    if (call_.caller.is_monitoring()) read("overview", "/api/overview?columns=listeners");
    read_suspects();
    read_holders();
    read("trends", "/api/coney/trends", &Inspection::take_trends);
    read_streams();
    count_answer();
  }

 private:
  void read(const std::string& key, const std::string& target,
            void (Inspection::*take)(Row) = nullptr) {
    if (!answers_.try_emplace(key).second) return;
    ++awaited_;
    call_.get_other(call_, target, [self = shared_from_this(), key, take](Answer answer) {
      if (!self->respond_) return;
      complete(answer);
      boost::system::error_code ignored;
      if (answer.status == 200) self->answers_[key] = json::parse(answer.body, ignored);
      if (answer.status >= 500) self->has_all_sources_ = false;
      if (take) (*self.*take)(self->source(key));
      self->count_answer();
    });
  }
  void count_answer() {
    if (--awaited_ == 0) finish();
  }
  Row source(const std::string& key) { return Row(answers_[key]); }

  void read_queue(const std::string& path) {
    if (!queues_.contains(path))
      read("queue " + path, fmt::format("/api/queues/{}?{}", path, kQueueColumns),
           &Inspection::take_queue);
  }
  const CatalogQueue* find_queue(const std::string& vhost_name, const std::string& name) const {
    const Vhost* vhost = call_.directory.find_vhost(vhost_name);
    return vhost && call_.sees(vhost_name) ? vhost->find_queue(name) : nullptr;
  }
  // The memories of the queues that exist and that the caller sees, the oldest queue first.
  std::vector<const QueueMemory*> memories_that(bool (*is_wanted)(const QueueMemory&)) const {
    std::vector<const QueueMemory*> wanted;
    if (!watch_) return wanted;
    for (const auto& [id, memory] : watch_->memories()) {
      if (is_wanted(memory) && find_queue(memory.record->vhost, memory.record->name))
        wanted.push_back(&memory);
    }
    return wanted;
  }
  void read_suspects() {
    auto suspects = memories_that(is_suspect);
    std::ranges::stable_sort(suspects, std::greater(), [](const QueueMemory* memory) {
      return std::tuple(memory->is_stuck(), memory->growing.is_due(), memory->last.ready);
    });
    suspects.resize(std::min(suspects.size(), kMostSuspects));
    for (const QueueMemory* memory : suspects) read_queue(path_of(*memory->record));
  }
  void read_holders() {
    auto holders = memories_that([](const QueueMemory& one) { return one.holding.is_due(); });
    std::ranges::stable_sort(holders, std::greater(), [](const QueueMemory* memory) {
      return std::tuple(memory->is_stuck(), memory->silent.is_due(),
                        memory->holding.age(memory->observed_at));
    });
    holders.resize(std::min(holders.size(), kMostHolders));
    for (const QueueMemory* memory : holders) {
      const std::string path = path_of(*memory->record);
      read_queue(path);
      read("unacked " + path, "/api/coney/queues/" + path + "/unacked?limit=1000");
    }
  }
  void read_streams() {
    StreamWatch* watch = call_.services.stream_watch();
    if (!watch) return;
    ++awaited_;
    watch->refresh(StreamWatch::Wanted::kNearRetention, [self = shared_from_this()](bool is_done) {
      if (!is_done) self->has_all_sources_ = false;
      self->count_answer();
    });
  }
  void add_findings_of_streams(Findings& found) const {
    const StreamWatch* watch = call_.services.stream_watch();
    if (!watch) return;
    for (Finding& finding : watch->findings()) {
      if (!call_.sees(finding.vhost)) continue;
      const bool sees_names = call_.caller.is_monitoring() ||
                              call_.may_use_queue(finding.vhost, Access::kRead, finding.name);
      found.push_back(sees_names ? std::move(finding) : without_consumer_names(std::move(finding)));
    }
  }
  // A node that is connected and has not answered has a row without its process id.
  void take_nodes(Row nodes) {
    nodes_took_ = steady_time() - began_at_;
    for (const Row& node : nodes.items()) {
      if (node["running"].is(true) && !node["os_pid"].exists()) has_all_sources_ = false;
    }
  }
  void take_queue(Row queue) {
    if (queue.exists()) queues_.try_emplace(path_of(queue), queue);
  }
  void take_trends(Row trends) {
    for (const Row& trend : trends.items()) {
      trends_[path_of(trend)] = trend;
      if (trend["kind"].text() == "queue" && trend["change"].number() > 0)
        read_queue(path_of(trend));
    }
  }

  void drop_passing_outages(Findings& found) {
    if (!outages_) return;
    if (!source("replication").exists()) return outages_->drop_undue(found);
    are_outages_certain_ = outages_->drop_passing(found);
  }
  void add_down_queues(Findings& found) const {
    const auto is_down = [this](const auto& node) { return outages_->is_down(node.first); };
    if (!outages_ || std::ranges::none_of(call_.catalog().nodes(), is_down)) return;
    std::size_t left = kMostDown;
    for (const auto& [vhost, queue] : call_.directory.queues()) {
      if (queue->id.valid() || !outages_->is_down(queue->home) || !call_.sees(vhost->record->name))
        continue;
      found.push_back(of_down_queue(*queue->record, call_.catalog().node_name(queue->home)));
      if (--left == 0) return;
    }
  }
  void add_waiting_messages(Findings& found) {
    const auto queues = memories_that([](const QueueMemory& memory) {
      return exceeds_threshold(memory) || has_waiting_dead_letters(memory, Row());
    });
    for (const QueueMemory* memory : std::span(queues).first(std::min(queues.size(), kMostWaiting)))
      check_waiting_messages(*memory, trends_[path_of(*memory->record)], found);
    if (queues.size() > kMostWaiting)
      found.push_back(of_unlisted_queues(queues.size() - kMostWaiting));
  }
  void add_findings_of_suspects(Findings& found) {
    for (const auto& [path, row] : queues_) {
      const CatalogQueue* queue = find_queue(row["vhost"].text(), row["name"].text());
      const QueueMemory* memory = queue && watch_ ? watch_->find(*queue) : nullptr;
      if (!memory) continue;
      const std::vector<Row> held = source("unacked " + path)["messages"].items();
      const auto oldest =
          std::ranges::max_element(held, {}, [](Row one) { return one["age"].number(); });
      check_queue(*memory, row, trends_[path], oldest == held.end() ? Row() : *oldest, found);
    }
  }
  std::size_t visible_queues() const {
    std::size_t queues = 0;
    for (const Vhost* vhost : call_.directory.vhosts()) {
      if (call_.sees(vhost->record->name)) queues += call_.directory.queues(*vhost).size();
    }
    return queues;
  }
  bool is_settling() const {
    return !are_outages_certain_ || (watch_ && watch_->is_undecided()) ||
           (outages_ && outages_->are_statistics_partial());
  }

  Findings apply_rules() {
    const auto now = static_cast<double>(call_.services.wall_milliseconds());
    Findings found;
    for (const Row& alarm : source("alarms").items())
      check_alarm(alarm, source("connections")["items"], found);
    for (const Row& node : source("nodes").items()) check_node(node, trends_[path_of(node)], found);
    for (const Row& health : source("storage").items()) check_storage(health, found);
    check_clocks(source("nodes"), static_cast<double>(nodes_took_), found);
    check_alert_targets(source("alert targets"), found);
    check_login_backends(source("logins"), now, found);
    check_backups(source("backups"), now, found);
    check_replicas(source("replication"), found);
    check_unroutable(source("unroutable"), now, found);
    check_certificates(source("overview")["listeners"], now, found);
    drop_passing_outages(found);
    add_down_queues(found);
    add_waiting_messages(found);
    add_findings_of_suspects(found);
    add_findings_of_streams(found);
    std::ranges::stable_sort(found, std::greater(), &Finding::weight);
    return found;
  }

  // The call may be gone afterwards.
  void finish() {
    if (!respond_) return;
    std::map<std::pair<std::string, std::string>, Row> mutes;
    for (const Row& mute : source("mutes").items())
      mutes[{mute["kind"].text(), path_of(mute)}] = mute;
    json::array rows;
    for (const Finding& finding : apply_rules()) {
      rows.push_back(finding_row(
          finding, mutes[{std::string(finding.kind), path_of(finding.vhost, finding.name)}]));
    }
    std::exchange(respond_, nullptr)(
        json_answer(json::object{{"findings", std::move(rows)},
                                 {"queues", visible_queues()},
                                 {"complete", awaited_ == 0 && has_all_sources_ && !is_settling()},
                                 {"settling", is_settling()}}));
  }

  const Call& call_;
  Respond respond_;
  Outages* const outages_ = call_.services.component<Outages>();
  const QueueWatch* const watch_ = call_.services.component<QueueWatch>();
  const std::uint64_t began_at_ = steady_time();
  std::uint64_t nodes_took_ = 0;  // Milliseconds.
  std::size_t awaited_ = 1;       // start() counts as one.
  bool has_all_sources_ = true, are_outages_certain_ = true;
  std::map<std::string, json::value> answers_;
  std::map<std::string, Row> queues_, trends_;  // By path_of().
};

}  // namespace

void inspect(const Call& call, const Respond& respond) {
  std::make_shared<Inspection>(call, respond)->start();
}

}  // namespace coney::management::findings
