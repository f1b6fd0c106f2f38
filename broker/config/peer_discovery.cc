#include "broker/config/peer_discovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace coney {
namespace {

// The name of a node in a StatefulSet, such as rabbit@orders-server-2.orders-nodes.shop.
struct PodName {
  std::string before, after;  // The ordinal stands between them.

  std::string with(std::uint64_t ordinal) const { return before + std::to_string(ordinal) + after; }
};

std::optional<PodName> pod_name_of(const std::string& node) {
  const std::size_t at = node.find('@');
  if (at == node.npos) return std::nullopt;
  const std::size_t end = std::min(node.find('.', at), node.size());
  const std::size_t dash = node.find_last_not_of("0123456789", end - 1);
  if (node[dash] != '-' || dash + 1 == end) return std::nullopt;
  return PodName{node.substr(0, dash + 1), node.substr(end)};
}

// Every pod also asks the other pods. A seed that has lost its volume thereby finds its cluster
// again, and a new pod can join while the seed is down.
void discover_pods(const std::string& node_name, std::uint32_t first_ordinal,
                   ClusterConfig& cluster) {
  constexpr std::size_t kUsualSize = 3;
  if (const auto pod = pod_name_of(node_name)) {
    const std::size_t size = cluster.size_hint != 0 ? cluster.size_hint : kUsualSize;
    for (std::size_t n = 0; n != size; ++n) cluster.nodes.push_back(pod->with(first_ordinal + n));
    if (cluster.seed_node.empty()) cluster.seed_node = cluster.nodes.front();
  }
  if (cluster.seed_node.empty()) {
    cluster.discovery_fault = fmt::format(
        "the backend k8s needs cluster_formation.k8s.seed_node, because the host of {} does not "
        "end "
        "with the ordinal of a pod",
        node_name);
  } else if (std::ranges::find(cluster.nodes, cluster.seed_node) == cluster.nodes.end()) {
    cluster.nodes.push_back(cluster.seed_node);
  }
}

}  // namespace

void choose_peer_discovery(std::string_view backend, const std::string& node_name,
                           std::uint32_t first_ordinal, ClusterConfig& cluster) {
  const bool by_list =
      backend.empty() || backend.ends_with("classic_config") || backend == "classic";
  const bool by_dns = backend.ends_with("dns");
  const bool by_seed = backend.ends_with("k8s") || backend == "kubernetes";
  if (!by_list) cluster.nodes.clear();
  if (!by_dns) cluster.dns_host.clear();
  if (!by_seed) cluster.seed_node.clear();
  if (by_seed) return discover_pods(node_name, first_ordinal, cluster);
  if (by_dns && cluster.dns_host.empty()) {
    cluster.discovery_fault = "the backend dns needs cluster_formation.dns.hostname";
  } else if (!by_list && !by_dns) {
    cluster.discovery_fault = fmt::format(
        "the peer discovery backend {} is not supported; use classic_config, dns or k8s", backend);
  }
}

bool seeks_other_nodes(const ClusterConfig& cluster, const std::string& node_name) {
  return !cluster.dns_host.empty() ||
         std::ranges::any_of(cluster.nodes, [&](const auto& node) { return node != node_name; });
}

}  // namespace coney
