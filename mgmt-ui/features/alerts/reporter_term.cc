#include "mgmt-ui/features/alerts/reporter_term.h"

#include <random>

#include "broker/base/log/log.h"
#include "broker/base/steady_time.h"
#include "broker/topology/cluster_name.h"
#include "mgmt-ui/features/alerts/journal.h"
#include "mgmt-ui/features/alerts/payload.h"
#include "mgmt-ui/views/health/alert_views.h"

namespace coney::management::alerts {

namespace json = boost::json;

namespace {

constexpr std::uint64_t kTicksPerInspection = 5, kTicksPerLoad = 600;
// Some rules have to watch a queue for more than a minute.
constexpr std::uint64_t kFreshTime = 120'000;

std::string draw_id_prefix() {
  std::random_device device;
  return fmt::format("{:08x}{:08x}-", device(), device());
}

void log_change(const std::string& target, const std::string& before, const std::string& error) {
  if (error == before) return;
  if (error.empty()) return log::info(log::Category::kDefault, "alerts reach '{}' again", target);
  log::warning(log::Category::kDefault, "cannot send alerts to '{}', and will retry: {}", target,
               error);
}

}  // namespace

ReporterTerm::ReporterTerm(const Parts& parts)
    : parts_(parts), incidents_(draw_id_prefix()), known_arrivals_(parts.choice.arrivals()) {}

void ReporterTerm::tick() {
  ++ticks_;
  // A node that was cut off brings the incidents that it has begun meanwhile.
  if (std::exchange(known_arrivals_, parts_.choice.arrivals()) != parts_.choice.arrivals())
    load_at_ = std::min(load_at_, ticks_ + kTicksToSettle);
  if (ticks_ >= load_at_ && !is_loading_) load_journal();
  // A disk that hangs must not keep the alerts back.
  const bool awaits_journal = is_loading_ && ticks_ < kTicksToSettle;
  if (ticks_ >= inspect_at_ && !is_inspecting_ && !awaits_journal) inspect();
  if (has_observed_) send_due_alerts();
}

void ReporterTerm::load_journal() {
  is_loading_ = true;
  load_at_ = ticks_ + kTicksPerLoad;
  const auto take = [weak = weak_from_this()](const std::optional<Records>& records) {
    const auto self = weak.lock();
    if (!self) return;
    self->is_loading_ = false;
    if (records)
      self->incidents_.load(records->incidents, self->parts_.services.wall_milliseconds());
  };
  load_newest_records(parts_.services, IncidentsCore::kRecordsToLoad, take);
}

void ReporterTerm::inspect() {
  is_inspecting_ = true;
  NodeRequest request = own_request({"findings"});
  request.request.query = {{"local", "true"}};
  request.request.headers = {{std::string(kNodeHeader), parts_.services.config().node_name}};
  parts_.services.answer_here(request, [weak = weak_from_this()](const Answer& answer) {
    if (const auto self = weak.lock()) self->observe(answer);
  });
}

void ReporterTerm::observe(const Answer& answer) {
  is_inspecting_ = false;
  inspect_at_ = ticks_ + kTicksPerInspection;
  if (answer.status != 200) return;
  boost::system::error_code ignored;
  const json::value body = json::parse(answer.body, ignored);
  const bool had_room = incidents_.left_out() == 0;
  incidents_.observe({.answer = Row(body),
                      .wall_time = parts_.services.wall_milliseconds(),
                      .steady_time = steady_time(),
                      .has_majority = parts_.choice.has_majority(),
                      .is_fresh = steady_time() - parts_.running_since < kFreshTime,
                      .is_hidden = std::bind_front(&ReporterTerm::is_hidden, this)},
                     targets_in(parts_.catalog));
  if (had_room && incidents_.left_out() != 0) {
    log::warning(log::Category::kDefault,
                 "more than {} findings are open, so further ones raise no alerts",
                 IncidentsCore::kMostOpen);
  }
  has_observed_ = true;
  store_changes();
}

bool ReporterTerm::is_hidden(const Incident& incident) const {
  if (const Vhost* vhost = parts_.catalog.find_vhost(incident.vhost)) {
    const CatalogQueue* queue = vhost->find_queue(incident.name);
    return queue && !queue->id.valid();
  }
  // The other nodes know the state of a node's replicas.
  if (!incident.vhost.empty() || incident.kind.starts_with("replicas_")) return false;
  return std::ranges::any_of(parts_.catalog.nodes(), [&](const auto& node) {
    return node.second->name == incident.name && !parts_.services.is_connected(node.first);
  });
}

void ReporterTerm::send_due_alerts() {
  const std::vector<Target> targets = targets_in(parts_.catalog);
  std::erase_if(deliveries_, [&targets](const auto& each) {
    return std::ranges::count(targets, each.first, &Target::name) == 0;
  });
  for (const Target& target : targets) {
    std::shared_ptr<Delivery>& delivery = deliveries_[target.name];
    if (!delivery) delivery = std::make_shared<Delivery>();
    Alerts alerts = delivery->outbox.take_request(target, incidents_, steady_time());
    if (!alerts.empty()) send(target, delivery, std::move(alerts));
  }
}

// The answer is stored even if the term has ended meanwhile, so that the next does not repeat it.
void ReporterTerm::send(const Target& target, const std::shared_ptr<Delivery>& delivery,
                        Alerts alerts) {
  std::string body = payload_of(target, cluster_name(parts_.catalog, parts_.services.config()),
                                alerts, parts_.services.wall_milliseconds());
  auto take = [self = shared_from_this(), name = target.name, delivery,
               alerts = std::move(alerts)](const Posted& posted) {
    const std::string before = delivery->outbox.error();
    delivery->outbox.finish(posted, steady_time());
    log_change(name, before, delivery->outbox.error());
    if (!posted.error.empty()) return;
    delivery->succeeded_at = self->parts_.services.wall_milliseconds();
    self->incidents_.mark_sent(name, alerts);
    self->store_changes();
  };
  parts_.webhooks.post(target, std::move(body), std::move(take));
}

void ReporterTerm::store_changes() {
  store_records(parts_.services, incidents_.take_records());
}

json::object ReporterTerm::deliveries() const {
  json::object all;
  for (const auto& [name, delivery] : deliveries_) {
    all[name] = view_row(AlertDeliveryView{.waiting = incidents_.count_due(name),
                                           .failures = delivery->outbox.failures(),
                                           .succeeded_at = delivery->succeeded_at,
                                           .error = delivery->outbox.error()});
  }
  return all;
}

}  // namespace coney::management::alerts
