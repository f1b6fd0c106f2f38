#pragma once
// The work of the reporter, for as long as this node is the reporter without a break: it loads the
// journal, inspects the cluster every five seconds, stores the incidents and sends their alerts.
// Made by make_shared, and used by the management's thread.

#include "mgmt-ui/features/alerts/outbox_core.h"
#include "mgmt-ui/features/alerts/reporter_choice.h"
#include "mgmt-ui/features/alerts/webhook_client.h"

namespace coney::management::alerts {

// The ticks within which the nodes agree on the reporter and copy each other's newest records.
inline constexpr std::uint64_t kTicksToSettle = 8;

class ReporterTerm : public std::enable_shared_from_this<ReporterTerm> {
 public:
  // All of these outlive the term.
  struct Parts {
    Services& services;
    const Catalog& catalog;
    const ReporterChoice& choice;
    WebhookClient& webhooks;
    std::uint64_t running_since = 0;  // The steady time of the node's start.
  };
  explicit ReporterTerm(const Parts& parts);

  // Is called once a second.
  void tick();

  bool is_ready() const { return has_observed_; }
  const IncidentsCore& incidents() const { return incidents_; }
  // The state of the deliveries, by the name of the target.
  boost::json::object deliveries() const;

 private:
  struct Delivery {
    OutboxCore outbox;
    std::int64_t succeeded_at = 0;
  };

  void load_journal();
  void inspect();
  void observe(const Answer& answer);
  bool is_hidden(const Incident& incident) const;
  void send_due_alerts();
  void send(const Target& target, const std::shared_ptr<Delivery>& delivery, Alerts alerts);
  void store_changes();

  const Parts parts_;
  IncidentsCore incidents_;
  std::map<std::string, std::shared_ptr<Delivery>> deliveries_;
  std::uint64_t ticks_ = 0, load_at_ = 0, inspect_at_ = 0, known_arrivals_;
  bool is_loading_ = false, is_inspecting_ = false, has_observed_ = false;
};

}  // namespace coney::management::alerts
