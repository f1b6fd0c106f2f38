#include "mgmt-ui/features/findings/of_zones.h"

#include <fmt/format.h>

#include "broker/topology/placement.h"
#include "mgmt-ui/features/findings/words.h"

namespace coney::management::findings {

namespace {

class ZoneRisks {
 public:
  explicit ZoneRisks(const Catalog& catalog) : catalog_(catalog) {}

  // `queue` is null for the definitions. Whoever has asked for one replica knows the risk.
  void add(const std::string& tag, const std::vector<MemberId>& members, const QueueRecord* queue) {
    constexpr std::size_t kMostNamed = 10;
    if (tag.empty() || members.size() < 2) return;
    Zones& zones = zones_by_tag_[tag];
    if (zones.empty()) zones = zones_by(catalog_, tag);
    for (const std::string& zone : vital_zones(zones, members)) {
      Risk& risk = risks_[{tag, zone}];
      if (!queue) {
        risk.has_definitions = true;
      } else if (++risk.queues <= kMostNamed) {
        risk.names.push_back(fmt::format("{} in vhost {}", queue->name, queue->vhost));
      }
    }
  }

  void report(Findings& found) const {
    for (const auto& [place, risk] : risks_) {
      const auto& [tag, zone] = place;
      found.push_back(
          {.kind = "zone_vital",
           .name = fmt::format("{}={}", tag, zone),
           .weight = 300,
           .title = zone.empty()
                        ? fmt::format("Too much depends on the nodes without the tag {}", tag)
                        : fmt::format("Too much depends on the {} {}", tag, zone),
           .reason = fmt::format("Without these nodes, {}{} would have no majority.",
                                 risk.has_definitions ? "the definitions and " : "",
                                 plural(static_cast<double>(risk.queues), "queue")),
           .fix = risk.has_definitions ? "Set node_tags on every node, and spread the nodes evenly "
                                         "over at least three zones."
                                       : "Move a replica of each queue to another zone, with "
                                         "coneyctl add_member and delete_member.",
           .page = {"nodes"},
           .details = risk.names});
    }
  }

 private:
  struct Risk {
    bool has_definitions = false;
    std::size_t queues = 0;
    std::vector<std::string> names;
  };

  const Catalog& catalog_;
  std::map<std::string, Zones> zones_by_tag_;
  std::map<std::pair<std::string, std::string>, Risk> risks_;  // By tag and zone.
};

}  // namespace

void check_zones(const Catalog& catalog, Findings& found) {
  if (catalog.nodes().size() < 2) return;
  const std::string usual = configured_zone_tag(catalog);
  ZoneRisks risks(catalog);
  std::vector<MemberId> nodes;
  for (const auto& [number, node] : catalog.nodes()) nodes.push_back(node->member);
  risks.add(usual, nodes, nullptr);
  for (const auto& [vhost_name, vhost] : catalog.vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      if (queue->members.empty()) continue;
      const std::string own = own_zone_tag(catalog, *queue->record, queue->settings->type);
      risks.add(own.empty() ? usual : own, queue->members, queue->record.get());
    }
  }
  risks.report(found);
}

}  // namespace coney::management::findings
