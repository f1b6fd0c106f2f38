#pragma once
// What a seed stands for: the cluster, and the steps that begin at their times. Each step has dice
// of its own, so that leaving one out changes the others as little as possible.

#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "broker/model/arguments/queue_type.h"
#include "broker/queue/storage/storage_options.h"
#include "tests/sim/cluster/shortages/shortage.h"
#include "tests/sim/cluster/trace.h"

namespace coney::sim::cluster {

struct World;

// A kind of step. It runs on a simulated thread of its own.
struct Activity {
  enum Trait : unsigned {
    kNeedsCluster = 1,
    // A plan has at most one step that loses a disk, and then at most one that removes replicas, so
    // that every confirmed message of a queue with three replicas stays on some disk.
    kLosesDisk = 2,
    kRemovesReplicas = 4,
    kChangesReplicas = 8,  // The audit also does this while a minority is down.
    kLingers = 16,         // It goes on after the faults, until the audit ends it.
    kIsFault = 32,
  };

  std::string_view name;
  unsigned weight;
  unsigned traits;
  void (*run)(World& world, Dice& dice);
};

// The tables of activities/.
std::span<const Activity> traffic_activities();
std::span<const Activity> session_activities();
std::span<const Activity> operator_activities();
std::span<const Activity> message_activities();
std::span<const Activity> definition_activities();
std::span<const Activity> fault_activities();
std::span<const Activity> scarcity_activities();
std::span<const Activity> backup_activities();
std::span<const Activity> incident_activities();
std::span<const Activity> transfer_activities();
std::span<const Activity> watch_activities();
std::span<const Activity> login_activities();
std::span<const Activity> mqtt_login_activities();
std::string login_configuration(Dice& dice);  // The lines of rabbitmq.conf that those need.
std::span<const Activity> mqtt_activities();  // Those are in protocols/.
std::span<const Activity> amqp10_activities();
std::span<const Activity> stream_activities();  // Those are in streams/.
// Only for a plan without faults and operator.
std::span<const Activity> comparison_activities();

struct Step {
  std::size_t number = 0;
  const Activity* activity = nullptr;
  Time start{};  // after the cluster was set up
  std::uint64_t seed = 0;
};

struct Plan {
  // With `shortages`, the run has no steps, and stages one scenario instead; see shortage_of().
  // With `with_streams`, the seed stands for another run, in which stream clients do most work.
  explicit Plan(std::uint64_t seed, std::string_view shortages = {}, bool with_streams = false,
                bool always_mixes = false, bool with_rules = false);

  const Shortage* shortage = nullptr;

  std::size_t nodes = 3;
  // The first node is no cluster while the queues are declared. The others join it later.
  bool begins_alone = false;
  os::SystemOptions system;
  StorageOptions storage;
  std::string configuration;  // lines of rabbitmq.conf that all nodes have
  // Most faults need several things to happen to the same node and queue, so these shares of all
  // choices fall on one of each.
  unsigned node_focus_percent = 0, queue_focus_percent = 0;
  std::size_t focused_node = 0;
  std::string_view common_key;  // Most queues have this argument or policy key.
  std::optional<QueueType> common_type;
  unsigned mirrored_percent = 0;  // of classic queues
  bool repeats_faults = false;    // Each fault comes again and again while clients are busy.
  Time distance{};                // between the last node and the others
  Time duration{};                // within which the steps begin
  Time longest_fault{};           // how long one fault may last
  bool is_mixed = false;          // The nodes and the clients also speak the other protocols.
  bool has_streams = false;       // There are clients of the stream protocol, too.
  bool favours_streams = false;   // They do most of the work.
  unsigned rule_percent = 0;  // See Odds. Unless it is 0, messages have groups and delivery times.
  QueueType session_queue_type = QueueType::kClassic;  // of MQTT's persistent sessions
  std::uint64_t system_seed = 0, setup_seed = 0, audit_seed = 0;
  std::vector<Step> steps;
};

}  // namespace coney::sim::cluster
