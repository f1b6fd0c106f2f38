#include <fmt/chrono.h>

#include <algorithm>
#include <cmath>
#include <map>

#include "mgmt-ui/features/findings/finding.h"

namespace coney::management::findings {
namespace {

constexpr double kNearLimit = 0.85;
constexpr double kDay = 86'400'000;  // Milliseconds.

Finding of_node(std::string_view kind, const std::string& node, int weight, std::string title,
                std::string reason, std::string fix) {
  return {kind,           "", node, weight, std::move(title), std::move(reason), std::move(fix),
          {"nodes", node}};
}

void check_disk(const NodeView& node, const TrendView& trend, Findings& found) {
  const std::string& name = node.process.name;
  const double free = static_cast<double>(node.usage.disk_free),
               limit = static_cast<double>(node.usage.disk_free_limit);
  if (node.usage.disk_free_alarm || free == 0) return;
  const std::string consequence = "Below " + bytes(limit) + ", publishers are blocked.";
  const double lost = static_cast<double>(trend.change),
               span = static_cast<double>(trend.seconds) * 1000;
  if (lost > 0 && span > 0 && (free - limit) / lost * span < 14 * kDay) {
    const double left = (free - limit) / lost * span;
    found.push_back(of_node(
        "disk_low", name, left < kDay ? 650 : 430,
        "The disk of " + name + " will be full in about " + duration(left),
        fmt::format("Free disk space is {} and is falling by {} per day, based on the last {}. {}",
                    bytes(free), bytes(lost / span * kDay), duration(span), consequence),
        "Find the queues that are growing and limit them with a policy, or free up disk space."));
  } else if (free < 3 * limit) {
    found.push_back(of_node("disk_low", name, 450, name + " is low on disk space",
                            "Free disk space is " + bytes(free) + ". " + consequence,
                            "Free up disk space."));
  }
}

Finding of_certificate(const std::string& node, const std::vector<ListenerView>& ports,
                       double expiry, double now) {
  std::vector<std::string> names;
  std::string_view users = "clients";
  for (const ListenerView& port : ports) {
    names.push_back(fmt::format("{} on port {}", port.protocol, port.port));
    if (port.protocol == "clustering") users = "other nodes and clients";
  }
  const bool has_expired = expiry < now;
  Finding finding =
      of_node("certificate_expiring", node,
              has_expired               ? 870
              : expiry - now < 7 * kDay ? 750
                                        : 500,
              "The certificate of " + joined(names, " and ") +
                  (has_expired ? " has expired" : " expires in " + duration(expiry - now)),
              fmt::format("From {:%F %T} UTC on, {} that verify the certificate cannot connect.",
                          fmt::gmtime(static_cast<std::time_t>(expiry / 1000)), users),
              "Replace the certificate and key files. The server reloads them automatically.");
  finding.name += fmt::format(":{}", ports.front().port);
  return finding;
}

std::string names_of(const AffectedView& affected) {
  constexpr std::size_t kNamed = 5;
  std::vector<std::string> names;
  for (const AffectedView::Queue& queue : affected.first) {
    if (names.size() < kNamed) names.push_back(queue.name + " (" + queue.vhost + ")");
  }
  const double more = static_cast<double>(affected.count) - static_cast<double>(names.size());
  return joined(names, ", ") + (more > 0 ? " and " + count(more) + " more" : "");
}

std::string queues_that(const AffectedView& affected, const char* one_does, const char* many_do) {
  const double amount = static_cast<double>(affected.count);
  return plural(amount, "queue") + " " + (amount == 1 ? one_does : many_do);
}

void check_lagging_node(const LaggingNodeView& node, Findings& found) {
  const std::string& name = node.name;
  if (const AffectedView& down = node.down; down.count > 0) {
    found.push_back(of_node(
        "replicas_down", name, 500,
        queues_that(down, "lacks", "lack") + " a replica: " + name + " is down",
        joined({node.being_drained ? "The node is in maintenance mode." : "",
                "This affects " + names_of(down) + "."}),
        "Start the node; its replicas catch up automatically. If the node is permanently "
        "lost, remove it with forget_cluster_node --if-safe, and another node takes its place."));
  }
  if (const AffectedView& behind = node.behind; behind.count > 0) {
    found.push_back(of_node(
        "replicas_lagging", name, 490,
        name + " is lagging on " + plural(static_cast<double>(behind.count), "queue"),
        "The node is running, but its replicas of " + names_of(behind) + " have not caught up yet.",
        "Do not stop another node until this one has caught up. If that takes long, check its disk "
        "load."));
  }
}

}  // namespace

void check_node(const NodeView& node, const TrendView& trend, Findings& found) {
  const std::string& name = node.process.name;
  if (!node.process.running) {
    found.push_back(of_node("node_down", name, 1000, "Node " + name + " is down",
                            "The node does not respond.",
                            "Start the node and check the end of its log."));
  }
  const double memory = static_cast<double>(node.usage.mem_used),
               most_memory = static_cast<double>(node.usage.mem_limit);
  if (!node.usage.mem_alarm && most_memory > 0 && memory > kNearLimit * most_memory) {
    found.push_back(of_node(
        "memory_low", name, 400, name + " is close to its memory limit",
        fmt::format("The node uses {:.0f} % of its {} limit. At the limit, publishers are blocked.",
                    100 * memory / most_memory, bytes(most_memory)),
        "Look for long queues and for many unacked messages."));
  }
  const double files = static_cast<double>(node.usage.fd_used),
               most_files = static_cast<double>(node.usage.fd_total);
  if (most_files > 0 && files > kNearLimit * most_files) {
    found.push_back(of_node(
        "descriptors_low", name, 420, name + " is running out of file descriptors",
        fmt::format(
            "{} of {} file descriptors are in use. At the limit, no new client can connect.",
            count(files), count(most_files)),
        "Raise the open file limit of the service, or find out which clients open so many "
        "connections."));
  }
  check_disk(node, trend, found);
}

// The node with the median time is taken to be right.
void check_clocks(const std::vector<NodeView>& nodes, double uncertainty, Findings& found) {
  constexpr double kTolerance = 2000;  // Milliseconds.
  const auto time_of = [](const NodeView& node) {
    return static_cast<double>(*node.usage.system_time);
  };
  std::vector<NodeView> known = nodes;
  std::erase_if(known, [](const NodeView& node) { return !node.usage.system_time; });
  std::ranges::stable_sort(known, {}, time_of);
  for (const NodeView& node : known) {
    const NodeView& median = known[(known.size() - 1) / 2];
    const double ahead = time_of(node) - time_of(median);
    if (std::abs(ahead) <= kTolerance + uncertainty) continue;
    const std::string& name = node.process.name;
    found.push_back(
        of_node("clock_differs", name, 520,
                fmt::format("The clock of {} is {} {} the clock of {}", name,
                            duration(std::round(std::abs(ahead) / 1000) * 1000),
                            ahead > 0 ? "ahead of" : "behind", median.process.name),
                "Expiry, delays and stream retention follow the clock of a queue's leader. "
                "Messages may leave too early when a node with a wrong clock leads.",
                "Synchronize the clocks of all nodes, for example with NTP."));
  }
}

void check_storage(const StorageHealthView& health, Findings& found) {
  const std::string& name = health.node;
  if (health.log.failing) {
    found.push_back(
        of_node("log_failing", name, 940, name + " cannot write to its disk",
                "The node stores no persistent messages, so publishers may get nacks. The last "
                "error was: " +
                    health.log.error,
                "Free up disk space or repair the disk. The node tries again every second."));
  }
  if (!health.rabbitmq_data.empty()) {
    found.push_back(of_node(
        "rabbitmq_data", name, 400, name + " does not serve the data that RabbitMQ has left",
        "RabbitMQ's users, queues and messages are in " + joined(health.rabbitmq_data, " and ") +
            ". Coney does not read these files.",
        "Start RabbitMQ on that folder and use the page Move in. Then remove the folder, or set "
        "ignore_rabbitmq_data, and restart the node."));
  }
  std::vector<std::string> parts;
  for (const auto& [amount, noun] :
       {std::pair{health.damage.incomplete_files, "missing or truncated file"},
        {health.damage.log_blocks, "damaged log block"},
        {health.damage.chunks, "damaged segment chunk"}}) {
    if (amount > 0) parts.push_back(plural(static_cast<double>(amount), noun));
  }
  if (parts.empty()) return;
  found.push_back(
      of_node("storage_damaged", name, 700, name + " has found damage in its data directory",
              "Since its start, the node has found " + joined(parts, " and ") +
                  ". Messages that no other replica has may be lost.",
              "The node's log names the files. Check the disk, and any job that deletes files "
              "there. Then mute this finding, which stays until the node restarts."));
}

// Ports of a node whose certificates expire at the same time share a certificate.
void check_certificates(const std::vector<ListenerView>& listeners, double now, Findings& found) {
  std::map<std::pair<std::string, double>, std::vector<ListenerView>> certificates;
  for (const ListenerView& port : listeners) {
    if (!port.certificate_expires_at) continue;
    const auto expiry = static_cast<double>(*port.certificate_expires_at);
    if (expiry - now <= 28 * kDay) certificates[{port.node, expiry}].push_back(port);
  }
  for (const auto& [key, ports] : certificates)
    found.push_back(of_certificate(key.first, ports, key.second, now));
}

void check_replicas(const ReplicationView& replication, Findings& found) {
  if (const AffectedView& lost = replication.without_majority; lost.count > 0) {
    found.push_back(
        {.kind = "no_majority",
         .weight = 950,
         .title = queues_that(lost, "has", "have") + " no majority",
         .reason = "Messages published to " + names_of(lost) +
                   " wait until a majority of replicas is online.",
         .fix = "Start the nodes that are down, and end any disk alarm. A node that is down may "
                "have the only copy, so use forget_cluster_node only if its disk is lost for good.",
         .page = {"nodes"}});
  }
  if (const AffectedView& lost = replication.majority_lost; lost.count > 0) {
    found.push_back({.kind = "majority_lost",
                     .weight = 700,
                     .title = queues_that(lost, "may", "may") + " have lost messages",
                     .reason = "At least half the replicas of " + names_of(lost) +
                               " were lost for good. The newest remaining replica took over, and "
                               "lacks any messages that were confirmed without it.",
                     .fix = "Publish the messages from just before the failure again, if you can. "
                            "Then mute this finding, which stays for a day.",
                     .page = {"queues"}});
  }
  if (const AffectedView& few = replication.too_few_replicas; few.count > 0) {
    found.push_back(
        {.kind = "too_few_replicas",
         .weight = 510,
         .title = queues_that(few, "has", "have") + " fewer replicas than configured",
         .reason = "Losing one node may make " + names_of(few) + " unavailable.",
         .fix = "Start or join more nodes, and the queues add replicas automatically. Use grow to "
                "restore a replica that was removed with delete_member or shrink.",
         .page = {"nodes"}});
  }
  for (const LaggingNodeView& node : replication.lagging_nodes) check_lagging_node(node, found);
}

}  // namespace coney::management::findings
