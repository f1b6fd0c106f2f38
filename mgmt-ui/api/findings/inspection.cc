#include "mgmt-ui/api/findings/inspection.h"

#include <fmt/format.h>

#include "broker/steady_time.h"
#include "mgmt-ui/api/findings/finding.h"
#include "mgmt-ui/api/findings/of_backups.h"
#include "mgmt-ui/api/findings/of_streams.h"
#include "mgmt-ui/api/findings/stream_watch.h"

namespace coney::management::findings {
namespace {

namespace json = boost::json;

constexpr std::chrono::seconds kPatience{4};
constexpr std::size_t kMostHolders = 3;
constexpr std::string_view kQueueColumns =
    "columns=name,vhost,type,state,paused,consumers,consumer_capacity,messages_ready,messages_"
    "unacknowledged,messages_details,oldest_ready_age_ms,message_stats,dead_letters,dead_letters_"
    "details,arguments,effective_policy_definition,link_consumers,link_consumers_without_credit";
// The queues that may be in trouble are among the first of these orders, or have a trend.
constexpr std::array kQueueOrders{"messages", "messages_details.rate",
                                  "message_stats.dead_letter_details.rate",
                                  "messages_unacknowledged"};
constexpr std::pair<const char*, const char*> kSources[] = {
    {"connections",
     "/api/connections?page=1&page_size=100&sort=state&columns=name,state,user_provided_name"},
    {"replication", "/api/coney/replication"},
    {"logins", "/api/coney/login/backends"},
    {"storage", "/api/coney/storage/health"},
    {"backups", "/api/coney/backups"},
    {"alarms", "/api/coney/alarms"},
    {"unroutable", "/api/coney/unroutable?page=1&page_size=100"},
    {"mutes", "/api/coney/mutes"}};

std::string path_of(const std::string& vhost, const std::string& name) {
  return percent_encode(vhost) + "/" + percent_encode(name);
}
std::string path_of(Row object) {
  return path_of(object["vhost"].text(), object["name"].text());
}

json::object finding_row(const Finding& finding, Row mute) {
  assert(std::ranges::count(kKinds, finding.kind, &Kind::name) == 1);
  json::object row{
      {"kind", finding.kind},     {"vhost", finding.vhost},
      {"name", finding.name},     {"severity", finding.is_critical() ? "critical" : "warning"},
      {"weight", finding.weight}, {"title", finding.title},
      {"reason", finding.reason}, {"fix", finding.fix},
      {"tab", finding.tab},       {"shared_title", finding.shared_title}};
  row["details"] = json::array(finding.details.begin(), finding.details.end());
  row["page"] = json::array(finding.page.begin(), finding.page.end());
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
    for (const char* order : kQueueOrders) {
      // Offline MQTT sessions would crowd out other queues. They hold nothing unacknowledged.
      const bool is_last = order == kQueueOrders.back();
      const auto take = is_last ? &Inspection::take_holders : &Inspection::take_page;
      read(order,
           fmt::format(
               "/api/queues?page=1&page_size=100&sort={}&sort_reverse=true&offline_sessions={}&{}",
               order, is_last, kQueueColumns),
           take);
    }
    read_down_queues();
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
  void read_down_queues() {
    std::size_t left = 100;
    const auto is_down = [this](const auto& node) {
      return !call_.services.is_connected(node.first);
    };
    if (std::ranges::none_of(call_.catalog().nodes(), is_down)) return;
    for (const auto& [vhost, queue] : call_.directory.queues()) {
      if (queue->id.valid() || !call_.sees(vhost->record->name)) continue;
      read_queue(path_of(vhost->record->name, queue->record->name));
      if (--left == 0) return;
    }
  }
  void read_streams() {
    StreamWatch* watch = call_.services.stream_watch();
    if (!watch) return;
    ++awaited_;
    watch->refresh(StreamWatch::Wanted::kNearRetention, [self = shared_from_this()](bool is_done) {
      self->has_all_streams_ = is_done;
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
  void take_nodes(Row /*nodes*/) { nodes_took_ = steady_time() - began_at_; }
  void take_queue(Row queue) {
    if (queue.exists()) queues_.try_emplace(path_of(queue), queue);
  }
  void take_page(Row page) {
    for (const Row& queue : page["items"].items()) take_queue(queue);
  }
  void take_holders(Row page) {
    take_page(page);
    for (std::size_t n = 0; const Row& queue : page["items"].items()) {
      if (n++ == kMostHolders || queue["messages_unacknowledged"].number() == 0) return;
      read("unacked " + path_of(queue),
           "/api/coney/queues/" + path_of(queue) + "/unacked?limit=1000");
    }
  }
  void take_trends(Row trends) {
    for (const Row& trend : trends.items()) {
      trends_[path_of(trend)] = trend;
      if (trend["kind"].text() == "queue" && trend["change"].number() > 0)
        read_queue(path_of(trend));
    }
  }

  Findings apply_rules() {
    const auto now = static_cast<double>(call_.services.wall_milliseconds());
    Findings found;
    for (const Row& alarm : source("alarms").items())
      check_alarm(alarm, source("connections")["items"], found);
    for (const Row& node : source("nodes").items()) check_node(node, trends_[path_of(node)], found);
    for (const Row& health : source("storage").items()) check_storage(health, found);
    check_clocks(source("nodes"), static_cast<double>(nodes_took_), found);
    check_login_backends(source("logins"), now, found);
    check_backups(source("backups"), now, found);
    check_replicas(source("replication"), found);
    check_unroutable(source("unroutable")["items"], now, found);
    check_certificates(source("overview")["listeners"], now, found);
    for (const auto& [path, queue] : queues_) {
      const std::vector<Row> held = source("unacked " + path)["messages"].items();
      const auto oldest =
          std::ranges::max_element(held, {}, [](Row one) { return one["age"].number(); });
      check_queue(queue, trends_[path], oldest == held.end() ? Row() : *oldest, found);
    }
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
    const auto queues =
        static_cast<std::int64_t>(source(kQueueOrders.back())["total_count"].number());
    std::exchange(respond_, nullptr)(
        json_answer(json::object{{"findings", std::move(rows)},
                                 {"queues", queues},
                                 {"complete", awaited_ == 0 && has_all_streams_}}));
  }

  const Call& call_;
  Respond respond_;
  const std::uint64_t began_at_ = steady_time();
  std::uint64_t nodes_took_ = 0;  // Milliseconds.
  std::size_t awaited_ = 1;       // start() counts as one.
  bool has_all_streams_ = true;
  std::map<std::string, json::value> answers_;
  std::map<std::string, Row> queues_, trends_;  // By path_of().
};

}  // namespace

void inspect(const Call& call, const Respond& respond) {
  std::make_shared<Inspection>(call, respond)->start();
}

}  // namespace coney::management::findings
