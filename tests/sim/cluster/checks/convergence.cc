// What the nodes say of themselves when the clients have gone.

#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "tests/sim/cluster/checks/audit.h"
#include "tests/sim/cluster/checks/listing.h"

namespace coney::sim::cluster {
namespace {

namespace json = boost::json;

struct Complaint {
  int guarantee = 0;
  std::string text;
};
using Finding = std::optional<Complaint>;

Finding check_replicas(const World& world, const Queue& queue, const QueueRow& row) {
  if (queue.has_unknown_policy || world.nodes.size() == 1) return std::nullopt;
  const std::size_t wanted = queue.settings.replicas(world.nodes.size());
  const std::size_t actual = std::max<std::size_t>(row.members.size(), 1);
  if (row.online == row.members && (actual == wanted || world.has_changed_members(queue)))
    return std::nullopt;
  return Complaint{9, fmt::format("{} asks for {} replicas, has {}, and {} are online", queue.name,
                                  wanted, row.members, row.online)};
}

Finding check_queue(const World& world, const Queue& queue, const Listing& listing) {
  const auto found = listing.find(queue.name);
  if (found == listing.end()) {
    if (world.may_be_gone(queue)) return std::nullopt;
    return Complaint{4, queue.name + " was declared, and is gone"};
  }
  const QueueRow& row = found->second;
  if (queue.is_deleted) return Complaint{4, queue.name + " was deleted, and is still there"};
  // A later start imports the definitions file again, which brings back its expired queue.
  if (queue.was_not_found && queue.name != "q.loaded")
    return Complaint{4, queue.name + " is listed, but cannot be read"};
  if (queue.shovelled_to) return check_replicas(world, queue, row);
  if (queue.settings.limit("expires") && !queue.has_unknown_policy) {
    return Complaint{9, queue.name + " does not expire"};
  }
  if (row.consumers == 0 && row.unacknowledged == 0) return check_replicas(world, queue, row);
  return Complaint{8,
                   fmt::format("{} has {} consumers and {} unacknowledged messages, but no client",
                               queue.name, row.consumers, row.unacknowledged)};
}

Finding check_object(const Node& node, const std::string& path, bool is_wanted) {
  if (node.get(path).status == (is_wanted ? 200 : 404)) return std::nullopt;
  return Complaint{4, path + (is_wanted ? " was made, and is gone" : " is there, but must not be")};
}

// A log that never releases its oldest file fills the disk.
Finding check_log(const Node& node) {
  const HttpAnswer storage = node.get("/api/coney/storage");
  if (!storage) return Complaint{6, "the state of its storage cannot be read"};
  const json::value& log = storage.body.at("log");
  if (log.at("held_by_transaction").as_bool() || !log.at("waits_for_shards").as_array().empty())
    return Complaint{10, "its log keeps old files: " + json::serialize(log)};
  return std::nullopt;
}

Finding check_node(World& world, Node& node, std::optional<json::value>& common) {
  if (node.was_contradicted() && !world.has_restored_most_disks) {
    violate(1, "a leader has contradicted what a replica at {} had committed", node.name());
  }
  const std::optional<Listing> listing = list_queues(node);
  const HttpAnswer definitions = node.get("/api/definitions");
  if (!listing || !definitions) return Complaint{6, "its queues or definitions cannot be read"};
  if (!common) common = definitions.body;
  for (const auto& [section, objects] : definitions.body.as_object()) {
    if (objects == common->at(section) || !objects.is_array()) continue;
    return Complaint{9, fmt::format("it has {}, but another node has {}", json::serialize(objects),
                                    json::serialize(common->at(section)))};
  }
  for (const Queue& queue : world.queues) {
    if (Finding finding = check_queue(world, queue, *listing)) return finding;
  }
  for (const auto& [name, row] : *listing) {
    if (name.starts_with("crowd") && (row.consumers != 0 || row.unacknowledged != 0)) {
      return Complaint{8, name + " has consumers or unacknowledged messages, but no client"};
    }
  }
  for (const auto& [name, is_due] : world.temporary_queues) {
    if (listing->contains(name) && is_due()) return Complaint{9, name + " outlives its last user"};
  }
  for (const auto& [path, is_wanted] : world.definitions) {
    if (Finding finding = check_object(node, path, is_wanted)) return finding;
  }
  return check_log(node);
}

// A node that restarts forgets what its own clients did before.
Finding check_statistics(World& world) {
  if (world.has_restarted) return std::nullopt;
  std::set<std::string> sums;
  for (const Node& node : world.nodes) {
    const json::value overview = node.get("/api/overview").body;
    boost::system::error_code missing;
    const json::value* sum = overview.find_pointer("/message_stats/publish", missing);
    sums.insert(sum ? json::serialize(*sum) : "0");
  }
  if (sums.size() == 1) return std::nullopt;
  return Complaint{9, fmt::format("the nodes count {} publishes", sums)};
}

// A failing disk may cost a node its audit file, and a crash the entries of its last second.
Finding check_audit_logs(World& world) {
  if (world.has_failed_writes) return std::nullopt;
  std::set<std::string> logs;
  for (const Node& node : world.nodes) {
    logs.insert(json::serialize(
        node.get("/api/coney/audit?kind=queue&action=deleted&routine=false&limit=2000").body));
  }
  if (logs.size() != 1) return Complaint{9, "the nodes' audit logs differ"};
  for (const Queue& queue : world.queues) {
    const bool is_routine = queue.settings.has("expires") || !queue.is_durable;
    if (!queue.is_deleted || queue.may_expire || is_routine || world.has_restarted) continue;
    if (logs.begin()->find('"' + queue.name + '"') == std::string::npos)
      return Complaint{9, "the audit log lacks the deletion of " + queue.name};
  }
  return std::nullopt;
}

Finding check_all_nodes(World& world) {
  std::optional<json::value> common;
  for (Node& node : world.nodes) {
    Finding finding = check_node(world, node, common);
    if (!finding) continue;
    finding->text = "at " + node.name() + ": " + finding->text;
    return finding;
  }
  if (Finding finding = check_audit_logs(world)) return finding;
  return check_statistics(world);
}

}  // namespace

void check_convergence(World& world) {
  Finding finding;
  const auto has_converged = [&] { return !(finding = check_all_nodes(world)); };
  if (!becomes_true(40s, has_converged, 5s)) violate(finding->guarantee, "{}", finding->text);
  for (const std::function<void()>& check : world.lasting_checks) check();
}

// A thread that is run is taken to use 20 microseconds, so the limit is 4 % of a processor.
// The statistics do part of their work every five seconds, so a single second may be a peak.
void check_rest(World& world) {
  constexpr std::uint64_t kMostSlicesPerSecond = 2000, kSeconds = 5;
  std::vector<std::uint64_t> before;
  before.reserve(world.nodes.size());
  for (const Node& node : world.nodes) before.push_back(node.process()->slices());
  sleep(std::chrono::seconds(kSeconds));
  for (std::size_t n = 0; n != world.nodes.size(); ++n) {
    const std::uint64_t slices = (world.nodes[n].process()->slices() - before[n]) / kSeconds;
    if (slices <= kMostSlicesPerSecond) continue;
    violate(10, "the threads of {} wake {} times a second while idle", world.nodes[n].name(),
            slices);
  }
  for (Node& node : world.nodes) node.stop();
}

}  // namespace coney::sim::cluster
