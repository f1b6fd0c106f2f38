#include "mgmt-ui/features/alerts/reporter.h"

#include "broker/base/steady_time.h"
#include "broker/topology/cluster_name.h"
#include "mgmt-ui/features/alerts/payload.h"
#include "mgmt-ui/views/health/alert_views.h"

namespace coney::management::alerts {

namespace json = boost::json;

Reporter::Reporter(Services& services, const Catalog& catalog, Mailbox& mailbox)
    : choice_(services, catalog),
      webhooks_(mailbox),
      parts_{services, catalog, choice_, webhooks_, steady_time()},
      ticked_at_(parts_.running_since) {}

// Another node may have reported while this one was paused or cut off. A new term then begins from
// the journal, once that has the other node's records.
void Reporter::tick() {
  choice_.tick();
  const std::uint64_t now = steady_time();
  const bool was_paused = now - std::exchange(ticked_at_, now) > 1000 * kTicksToSettle;
  const bool has_rejoined = !std::exchange(had_majority_, choice_.has_majority()) && had_majority_;
  const bool is_alone = parts_.catalog.nodes().size() <= 1;
  if (!is_alone && (choice_.other_reporter() || was_paused || has_rejoined)) {
    term_.reset();
    ticks_chosen_ = 0;
    return;
  }
  if (!term_ && ++ticks_chosen_ > (is_alone ? 1 : kTicksToSettle))
    term_ = std::make_shared<ReporterTerm>(parts_);
  if (term_) term_->tick();
}

json::object Reporter::state(bool with_incidents) const {
  json::object state{{"node", parts_.services.config().node_name},
                     {"started_at", choice_.started_at()},
                     {"reports", term() != nullptr}};
  if (!term()) return state;
  state[AlertDeliveryView::kByTarget] = term_->deliveries();
  if (!with_incidents) return state;
  json::array& open = state["open"].emplace_array();
  for (const Incident* incident : term_->incidents().open())
    open.push_back(incident_row(*incident));
  return state;
}

void Reporter::test(const Target& target, const std::string& user, ThenPosted then) {
  const Config& config = parts_.services.config();
  const std::int64_t now = parts_.services.wall_milliseconds();
  const Incident incident{.id = "test-" + std::to_string(now),
                          .kind = "test",
                          .vhost = target.vhost,
                          .name = target.name,
                          .began_at = now,
                          .severity = target.least_severity,
                          .title = "This is a test of the alert target " + target.name,
                          .reason = user + " has sent it from " + config.node_name + ".",
                          .fix = "Nothing needs to be done.",
                          .link = "#/alerts"};
  const Alerts alerts{{incident, incident.severity}};
  webhooks_.post(target,
                 payload_of(target, cluster_name(parts_.catalog, config), alerts,
                            parts_.services.wall_milliseconds()),
                 std::move(then));
}

void ask_reporter(Services& services, bool with_incidents, const std::function<void(Row)>& then) {
  const auto* reporter = services.component<Reporter>();
  if (!reporter) return then({});
  const auto node = reporter->other_reporter();
  if (!node) return then(Row(json::value(reporter->state(with_incidents))));
  const Query query{{"open", with_incidents ? "true" : "false"}};
  services.ask_node(*node, own_request({"findings", "reporter"}, query),
                    [then](const std::optional<Answer>& answer) {
                      boost::system::error_code ignored;
                      then(Row(json::parse(answer ? answer->body : "", ignored)));
                    });
}

}  // namespace coney::management::alerts
