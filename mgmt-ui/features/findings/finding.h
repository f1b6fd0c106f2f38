#pragma once
// Something that is wrong, why, and what helps. The rules are pure, and read the API's own views,
// so a user is told only of what that user may see. More rules are in of_queues.h and of_streams.h.

#include <array>

#include "broker/model/stats/vhost_meter.h"
#include "mgmt-ui/features/findings/words.h"
#include "mgmt-ui/views/health/alert_views.h"
#include "mgmt-ui/views/health/client_views.h"
#include "mgmt-ui/views/health/node_views.h"
#include "mgmt-ui/views/health/queue_views.h"

namespace coney::management::findings {

// The object of a finding. The cluster has no name, and only objects in a vhost have a vhost.
enum class Scope : std::uint8_t { kCluster, kNamed, kVhost };
struct Kind {
  std::string_view name;
  Scope scope = Scope::kVhost;
};
// packaging/alerts.yml has a rule for each kind.
inline constexpr Kind kKinds[] = {{"node_down", Scope::kNamed},
                                  {"memory_alarm", Scope::kNamed},
                                  {"disk_alarm", Scope::kNamed},
                                  {"memory_low", Scope::kNamed},
                                  {"disk_low", Scope::kNamed},
                                  {"log_failing", Scope::kNamed},
                                  {"storage_damaged", Scope::kNamed},
                                  {"rabbitmq_data", Scope::kNamed},
                                  {"backup_failed", Scope::kCluster},
                                  {"backup_old", Scope::kCluster},
                                  {"descriptors_low", Scope::kNamed},
                                  {"clock_differs", Scope::kNamed},
                                  {"certificate_expiring", Scope::kNamed},
                                  {"login_backend_failing", Scope::kNamed},
                                  {"alerts_failing", Scope::kNamed},
                                  {"no_majority", Scope::kCluster},
                                  {"majority_lost", Scope::kCluster},
                                  {"too_few_replicas", Scope::kCluster},
                                  {"zone_vital", Scope::kNamed},
                                  {"replicas_down", Scope::kNamed},
                                  {"replicas_lagging", Scope::kNamed},
                                  {"vhost_limit"},
                                  {"unroutable"},
                                  {"queue_down"},
                                  {"queue_paused"},
                                  {"no_consumers"},
                                  {"consumer_timeout"},
                                  {"not_acknowledging"},
                                  {"message_held"},
                                  {"group_stuck"},
                                  {"delivery_index_full"},
                                  {"consumers_slow"},
                                  {"dead_lettering"},
                                  {"dead_letters"},
                                  {"queue_too_long"},
                                  {"message_too_old"},
                                  {"too_few_consumers"},
                                  {"more_queues", Scope::kCluster},
                                  {"retention_near"},
                                  {"retention_loss"}};

struct Finding {
  // Kind, vhost and name identify a finding.
  std::string_view kind;
  std::string vhost{}, name{};
  int weight = 0;  // The higher, the earlier.
  std::string title{}, reason{}, fix{};
  std::vector<std::string> page{};  // The dashboard's path.
  std::string_view tab{};
  std::vector<std::string> details{};
  // The title for several queues with this finding; "{}" stands for their number.
  std::string_view shared_title{};

  bool is_critical() const { return weight >= 550; }
};
using Findings = std::vector<Finding>;

// `trend` is that of the node's disk, or empty. `now` is in milliseconds since 1970.
void check_node(const NodeView& node, const TrendView& trend, Findings& found);
// The nodes have read their clocks at some moments within a span of `uncertainty` milliseconds.
void check_clocks(const std::vector<NodeView>& nodes, double uncertainty, Findings& found);
void check_storage(const StorageHealthView& health, Findings& found);
void check_certificates(const std::vector<ListenerView>& listeners, double now, Findings& found);
void check_replicas(const ReplicationView& replication, Findings& found);
// `blocked` has the names of the blocked connections.
void check_alarm(const AlarmView& alarm, const std::vector<std::string>& blocked, Findings& found);
void check_vhost(const std::string& vhost, const VhostMeter& meter, Findings& found);
void check_unroutable(const std::vector<UnroutableView>& rows, double now, Findings& found);
void check_alert_targets(const std::vector<AlertTargetView>& targets, Findings& found);
void check_login_backends(const std::vector<LoginBackendView>& backends, double now,
                          Findings& found);

}  // namespace coney::management::findings
