#pragma once
// Something that is wrong, why, and what helps. The rules are pure, and read the API's own answers,
// so a user is told only of what that user may see. More rules are in of_queues.h and of_streams.h.

#include <array>

#include "mgmt-ui/base/body/row.h"
#include "mgmt-ui/features/findings/words.h"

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
                                  {"replicas_down", Scope::kNamed},
                                  {"replicas_lagging", Scope::kNamed},
                                  {"unroutable"},
                                  {"queue_down"},
                                  {"queue_paused"},
                                  {"no_consumers"},
                                  {"consumer_timeout"},
                                  {"not_acknowledging"},
                                  {"message_held"},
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

// `trend` is a row of /api/coney/trends, and may be missing. `now` is in milliseconds since 1970.
void check_node(Row node, Row trend, Findings& found);
// The nodes have read their clocks at some moments within a span of `uncertainty` milliseconds.
void check_clocks(Row nodes, double uncertainty, Findings& found);
void check_storage(Row health, Findings& found);
void check_certificates(Row listeners, double now, Findings& found);
void check_replicas(Row replication, Findings& found);
void check_alarm(Row alarm, Row connections, Findings& found);
void check_unroutable(Row rows, double now, Findings& found);
void check_alert_targets(Row targets, Findings& found);
void check_login_backends(Row backends, double now, Findings& found);

}  // namespace coney::management::findings
