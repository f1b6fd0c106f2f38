#include "mgmt-ui/features/findings/inspection.h"

#include <fmt/format.h>

#include "broker/base/steady_time.h"
#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/features/findings/finding.h"
#include "mgmt-ui/features/findings/of_backups.h"
#include "mgmt-ui/features/findings/of_queues.h"
#include "mgmt-ui/features/findings/of_streams.h"
#include "mgmt-ui/features/findings/of_zones.h"
#include "mgmt-ui/features/findings/queue_watch.h"
#include "mgmt-ui/features/findings/stream_watch.h"
#include "mgmt-ui/features/findings/unroutable_routes.h"
#include "mgmt-ui/features/operations/replication.h"
#include "mgmt-ui/rabbitmq/resources/client_rows.h"
#include "mgmt-ui/rabbitmq/resources/object_statistics.h"

namespace coney::management::findings {
namespace {

namespace json = boost::json;

constexpr std::chrono::seconds kPatience{4};
// The queues whose unacknowledged messages are read, whose rows are read, that are listed as down,
// and that are listed for their thresholds and dead letters.
constexpr std::size_t kMostHolders = 5, kMostSuspects = 400, kMostDown = 100, kMostWaiting = 2000;
constexpr std::size_t kMostBlocked = 100;  // Connections that the finding of an alarm counts.

std::string path_of(const std::string& vhost, const std::string& name) {
  return percent_encode(vhost) + "/" + percent_encode(name);
}
std::string path_of(const QueueRecord& queue) {
  return path_of(queue.vhost, queue.name);
}

// The query and the headers of the request for findings must not change what the views show.
Call without_options(const Call& call) {
  return {{.peer = call.request.peer},
          call.caller,
          call.directory,
          call.services,
          call.gate,
          call.snapshots,
          {}};
}

json::object finding_row(const Finding& finding, const MuteView* mute) {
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
  if (mute) row["muted"] = {{"until", mute->until}, {"user", mute->user}, {"reason", mute->reason}};
  return row;
}

class Inspection : public std::enable_shared_from_this<Inspection> {
 public:
  Inspection(const Call& call, Respond respond) : call_(call), respond_(std::move(respond)) {}

  void start() {
    call_.services.run_after(kPatience, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->finish();
    });
    read("/api/nodes", [this](const json::value& answer) { take_nodes(Row(answer)); });
    read_blocked();
    if (call_.caller.is_monitoring()) replication_ = replication_view(view_call_);
    read_into(logins_, "/api/coney/login/backends");
    read_into(storage_, "/api/coney/storage/health");
    read("/api/coney/backups",
         [this](const json::value& answer) { backups_ = backup::read_status(answer); });
    read_into(targets_, "/api/coney/alert-targets");
    read_into(alarms_, "/api/coney/alarms");
    read_unroutable();
    read_into(mutes_, "/api/coney/mutes");
    if (call_.caller.is_monitoring())
      read_into(listeners_, fmt::format("/api/overview?columns={}", ListenerView::kList),
                ListenerView::kList);
    read_suspects();
    read_holders();
    read("/api/coney/trends", [this](const json::value& answer) { take_trends(Row(answer)); });
    read_streams();
    count_answer();
  }

 private:
  struct Suspect {
    std::string vhost, name;
    QueueHealthView health;
  };

  // The router checks the caller's tags and asks the other nodes. `take` gets null after a failure.
  void read(const std::string& target, const std::function<void(const json::value&)>& take) {
    ++awaited_;
    call_.get_other(call_, target, [self = shared_from_this(), take](Answer answer) {
      if (!self->respond_) return;
      complete(answer);
      boost::system::error_code ignored;
      if (answer.status >= 500) self->has_all_sources_ = false;
      take(answer.status == 200 ? json::parse(answer.body, ignored) : json::value());
      self->count_answer();
    });
  }
  // The list is the whole answer, or its `field`. REQUIRES: `views` lives as long as this object.
  template <typename Views>
  void read_into(Views& views, const std::string& target, std::string_view field = {}) {
    read(target, [&views, field](const json::value& answer) {
      views = read_fields<Views>(field.empty() ? Row(answer) : Row(answer)[field]);
    });
  }
  void count_answer() {
    if (--awaited_ == 0) finish();
  }

  void read_blocked() {
    ++awaited_;
    call_.services.refresh_statistics([self = shared_from_this()] {
      if (!self->respond_) return;
      self->blocked_ = blocked_connection_names(self->view_call_, kMostBlocked);
      self->count_answer();
    });
  }
  void read_unroutable() {
    ++awaited_;
    view_call_.decide([this] { unroutable_ = reported_unroutable(view_call_); },
                      [self = shared_from_this()] { self->count_answer(); });
  }
  void read_queue(const std::string& vhost, const std::string& name) {
    const std::string path = path_of(vhost, name);
    const CatalogQueue* queue = find_queue(vhost, name);
    if (!queue || queues_.contains(path)) return;
    const QueueEntry entry{call_.directory.find_vhost(vhost), queue};
    queues_[path] = {vhost, name, queue_health_view(view_call_, entry)};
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
    for (const QueueMemory* memory : suspects)
      read_queue(memory->record->vhost, memory->record->name);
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
      read_queue(memory->record->vhost, memory->record->name);
      read_into(unacked_[path], "/api/coney/queues/" + path + "/unacked?limit=1000",
                UnackedView::kList);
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
  void take_nodes(Row answer) {
    nodes_took_ = steady_time() - began_at_;
    nodes_ = read_fields<std::vector<NodeView>>(answer);
    for (const NodeView& node : nodes_) {
      if (node.process.running && !node.process.os_pid) has_all_sources_ = false;
    }
  }
  void take_trends(Row answer) {
    for (const TrendView& trend : read_fields<std::vector<TrendView>>(answer)) {
      trends_[path_of(trend.vhost, trend.name)] = trend;
      if (trend.kind == TrendView::kQueue && trend.change > 0) read_queue(trend.vhost, trend.name);
    }
  }

  void drop_passing_outages(Findings& found) {
    if (!outages_) return;
    if (!replication_) return outages_->drop_undue(found);
    are_outages_certain_ = outages_->drop_passing(found);
  }
  void add_down_queues(Findings& found) const {
    const auto is_down = [this](const auto& node) { return outages_->is_down(node.first); };
    if (!outages_ || std::ranges::none_of(call_.catalog().nodes(), is_down)) return;
    std::size_t left = kMostDown;
    for (const auto& [vhost, queue, destination] : call_.directory.queues()) {
      if (queue->id.valid() || !outages_->is_down(queue->home) || !call_.sees(vhost->record->name))
        continue;
      found.push_back(of_down_queue(*queue->record, call_.catalog().node_name(queue->home)));
      if (--left == 0) return;
    }
  }
  void add_waiting_messages(Findings& found) {
    const auto queues = memories_that([](const QueueMemory& memory) {
      return exceeds_threshold(memory) || has_waiting_dead_letters(memory, {});
    });
    for (const QueueMemory* memory : std::span(queues).first(std::min(queues.size(), kMostWaiting)))
      check_waiting_messages(*memory, trends_[path_of(*memory->record)], found);
    if (queues.size() > kMostWaiting)
      found.push_back(of_unlisted_queues(queues.size() - kMostWaiting));
  }
  void add_findings_of_suspects(Findings& found) {
    for (const auto& [path, suspect] : queues_) {
      const CatalogQueue* queue = find_queue(suspect.vhost, suspect.name);
      const QueueMemory* memory = queue && watch_ ? watch_->find(*queue) : nullptr;
      if (!memory) continue;
      const std::vector<UnackedView>& held = unacked_[path];
      std::optional<UnackedView> oldest;
      if (!held.empty()) oldest = *std::ranges::max_element(held, {}, &UnackedView::age);
      check_queue(*memory, suspect.health, trends_[path], oldest, found);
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
    for (const AlarmView& alarm : alarms_) check_alarm(alarm, blocked_, found);
    for (const NodeView& node : nodes_)
      check_node(node, trends_[path_of("", node.process.name)], found);
    for (const StorageHealthView& health : storage_) check_storage(health, found);
    check_clocks(nodes_, static_cast<double>(nodes_took_), found);
    check_alert_targets(targets_, found);
    check_login_backends(logins_, now, found);
    check_backups(backups_, now, found);
    if (replication_) {
      check_replicas(*replication_, found);
      check_zones(call_.catalog(), found);
    }
    check_unroutable(unroutable_, now, found);
    for (const Vhost* vhost : call_.directory.vhosts()) {
      const std::string& name = vhost->record->name;
      if (call_.sees(name)) check_vhost(name, *call_.services.meter_of(name), found);
    }
    check_certificates(listeners_, now, found);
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
    std::map<std::pair<std::string, std::string>, const MuteView*> mutes;
    for (const MuteView& mute : mutes_) mutes[{mute.kind, path_of(mute.vhost, mute.name)}] = &mute;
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
  const Call view_call_ = without_options(call_);
  Respond respond_;
  Outages* const outages_ = call_.services.component<Outages>();
  const QueueWatch* const watch_ = call_.services.component<QueueWatch>();
  const std::uint64_t began_at_ = steady_time();
  std::uint64_t nodes_took_ = 0;  // Milliseconds.
  std::size_t awaited_ = 1;       // start() counts as one.
  bool has_all_sources_ = true, are_outages_certain_ = true;

  // A source stays empty if it is late, fails, or is closed to the caller.
  std::vector<NodeView> nodes_;
  std::vector<std::string> blocked_;
  std::optional<ReplicationView> replication_;
  std::vector<LoginBackendView> logins_;
  std::vector<StorageHealthView> storage_;
  backup::StatusView backups_;
  std::vector<AlertTargetView> targets_;
  std::vector<AlarmView> alarms_;
  std::vector<UnroutableView> unroutable_;
  std::vector<MuteView> mutes_;
  std::vector<ListenerView> listeners_;
  // The keys are made by path_of().
  std::map<std::string, Suspect> queues_;
  std::map<std::string, TrendView> trends_;
  std::map<std::string, std::vector<UnackedView>> unacked_;
};

}  // namespace

void inspect(const Call& call, const Respond& respond) {
  std::make_shared<Inspection>(call, respond)->start();
}

}  // namespace coney::management::findings
